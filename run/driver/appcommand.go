package driver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/internal/platform"
	"pestle/internal/rundir"
	"pestle/scenarios"
	"pestle/systems"
)

// This file builds and runs the commands of an application under test.

// maxListing is the most that a command may print, in bytes.
const maxListing = 256 << 20

// applicationCommand replaces the placeholders in one of the application's commands, for an
// instance that is numbered from 1. The values are also in the command's environment.
func applicationCommand(plan scenarios.Plan, site systems.Site, instance int, words []string) systems.Command {
	a := plan.Workload.Application
	nodes := slices.DeleteFunc(slices.Clone(site.Nodes), func(n systems.Node) bool { return n.Spare })
	first := (instance - 1) % len(nodes) // so that the instances do not all start with one broker
	var addresses []string
	for _, n := range slices.Concat(nodes[first:], nodes[:first]) {
		addresses = append(addresses, n.TCP)
	}
	host, port, _ := net.SplitHostPort(addresses[0]) // the plan's addresses are valid
	release, _ := systems.Installed(plan.Target.Kind, plan.Target.Version)
	command := systems.Command{Dir: a.Dir}
	var pairs []string
	for _, v := range [][2]string{
		{"addresses", strings.Join(addresses, ",")}, {"address", addresses[0]}, {"host", host}, {"port", port}, {"http", nodes[first].HTTP},
		{"topic", plan.Workload.Topic}, {"channel", a.Channel}, {"output", plan.OutputTopic()}, {"instance", strconv.Itoa(instance)},
		{"data", filepath.Clean(rundir.Data(site.Dir, string(faults.Application)))}, {"here", a.Dir}, {"release", release},
	} {
		variable := "${" + v[0] + "}" // belongs to a shell script
		pairs = append(pairs, variable, variable, "{"+v[0]+"}", v[1])
		command.Env = append(command.Env, "PESTLE_APP_"+strings.ToUpper(v[0])+"="+v[1])
	}
	replacer := strings.NewReplacer(pairs...)
	for _, word := range words {
		command.Args = append(command.Args, replacer.Replace(word))
	}
	for _, name := range slices.Sorted(maps.Keys(a.Env)) {
		command.Env = append(command.Env, name+"="+replacer.Replace(a.Env[name]))
	}
	return command
}

// checkApplicationPrograms returns an error if a command of the plan's application cannot be
// started.
func checkApplicationPrograms(plan scenarios.Plan) error {
	a := plan.Workload.Application
	if a == nil || a.Builtin != "" {
		return nil
	}
	if _, err := os.Stat(a.Dir); err != nil {
		return fmt.Errorf("find the application's directory: %w; if the files have moved, correct workload.application.dir in plan.json", err)
	}
	site := systems.Site{Dir: "/", Nodes: []systems.Node{{Endpoints: systems.Endpoints{TCP: "127.0.0.1:1"}}}}
	for _, c := range []struct {
		key   string
		words []string
	}{{"command", a.Command}, {"effects.command", a.List}, {"prepare", a.Prepare}} {
		if len(c.words) == 0 {
			continue
		}
		name := applicationCommand(plan, site, 1, c.words).Args[0]
		if strings.Contains(name, "/") && !filepath.IsAbs(name) {
			name = filepath.Join(a.Dir, name)
		}
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("find the program of application.%s: %w; name a program on PATH or write ./NAME, and make each argument an item of the list", c.key, err)
		}
	}
	return nil
}

// cappedBuffer is a buffer that fails instead of growing beyond maxListing.
type cappedBuffer struct{ data []byte }

func (b *cappedBuffer) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > maxListing {
		return 0, fmt.Errorf("it printed more than %d MiB", maxListing>>20)
	}
	b.data = append(b.data, p...)
	return len(p), nil
}

// outputOf runs one of the application's commands to its end, and returns its standard output.
func (l *runner) outputOf(ctx context.Context, words []string, limit time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("still running after %v", limit))
	defer cancel()
	c := applicationCommand(l.Plan, l.cluster.site, 1, words)
	var stdout, stderr cappedBuffer
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = c.Dir, append(os.Environ(), c.Env...), &stdout, &stderr, time.Second
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setsid: true})
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err := cmd.Run()
	if err == nil {
		return stdout.data, nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if said := bytes.Fields(stderr.data[max(0, len(stderr.data)-quotedOutput):]); len(said) > 0 {
		err = errors.New(err.Error() + ": " + strings.ToValidUTF8(string(bytes.Join(said, []byte(" "))), ""))
	}
	return nil, fmt.Errorf("%.200q failed: %w", strings.Join(c.Args, " "), err)
}
