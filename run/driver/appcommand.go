package driver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"pestle/internal/platform"
	"pestle/scenarios"
	"pestle/systems"
)

// This file finds and runs the commands of an application under test.

// maxListing is the most that a command may print, in bytes.
const maxListing = 256 << 20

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
	if err := checkNoContainerCommand(a); err != nil {
		return err
	}
	site := systems.Site{Dir: "/", Nodes: []systems.Node{{Endpoints: systems.Endpoints{TCP: "127.0.0.1:1"}}}}
	commands := map[string][]string{"effects.command": a.List, "prepare": a.Prepare}
	if a.OwnInputs() {
		commands["send.command"] = a.Send.Command
	}
	for _, s := range a.Services() {
		at := ""
		if s.Name != "" {
			at = "processes." + s.Name + "."
			commands[at+"prepare"] = s.Prepare
		}
		if len(s.Prepare) == 0 { // otherwise the program may yet be built
			commands[at+"command"] = s.Command
		}
		if s.Ready != nil {
			commands[at+"ready.command"] = s.Ready.Command
		}
	}
	for _, key := range slices.Sorted(maps.Keys(commands)) {
		if len(commands[key]) == 0 {
			continue
		}
		name := scopeOf(plan, site, nil, scenarios.Process{}).expand(commands[key][0])
		if strings.Contains(name, "/") && len(a.Prepare) > 0 && key != "prepare" { // which may build it
			continue
		}
		if strings.Contains(name, "/") && !filepath.IsAbs(name) {
			name = filepath.Join(a.Dir, name)
		}
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("find the program of application.%s: %w; name a program on PATH or write ./NAME, and make each argument an item of the list", key, err)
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
	return l.runToEnd(ctx, scenarios.ServiceProcess(l.Plan.Workload.Application.ListIn), l.scope(scenarios.Process{}).command(words), limit)
}

// execHere runs a command on this machine, with the signature of Project.Exec.
func execHere(ctx context.Context, _ string, c systems.Command, stdout, stderr io.Writer) error {
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = c.Dir, append(os.Environ(), c.Env...), stdout, stderr, time.Second
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setsid: true, Credential: c.User})
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd.Run()
}

// runToEnd returns a command's standard output. In a project, it runs in the container of a process.
func (l *runner) runToEnd(ctx context.Context, process string, c systems.Command, limit time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("still running after %v", limit))
	defer cancel()
	var stdout, stderr cappedBuffer
	run := execHere
	if p := l.project(); p != nil {
		run = p.Exec
	}
	err := run(ctx, process, c, &stdout, &stderr)
	if err == nil {
		return stdout.data, nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if len(stderr.data) == 0 && l.project() != nil { // where the engine says that there is no such program
		stderr = stdout
	}
	stderr.data = []byte(l.redact(string(stderr.data)))
	if said := bytes.Fields(stderr.data[max(0, len(stderr.data)-quotedOutput):]); len(said) > 0 {
		err = errors.New(err.Error() + ": " + strings.ToValidUTF8(string(bytes.Join(said, []byte(" "))), ""))
	}
	return nil, fmt.Errorf("%.200q failed: %w", strings.Join(c.Args, " "), err)
}
