package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/checker"
	"pestle/internal/secret"
	"pestle/internal/setup"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/external"
	"pestle/workload"
)

// This file connects a workload process through the user's own program (the scenario key
// workload.client.command).

// CheckProgram returns an error if the plan has a client program that cannot be started. It
// lets a run fail before it starts any broker.
func CheckProgram(plan scenarios.Plan) error {
	if plan.Workload.Program == nil {
		return nil
	}
	for _, role := range []string{external.RoleProducer, external.RoleConsumer} {
		program, err := programOf(plan, role)
		if err != nil {
			return err
		}
		name, advice := program.Command[0], "; install it, or correct workload.client.command"
		local := filepath.Join(program.Dir, name)
		if _, err := os.Stat(program.Dir); err != nil {
			return external.NotStarted(program.Command, fmt.Errorf("its working directory: %w; if the files have moved, correct workload.program.dir in plan.json", err))
		}
		if !strings.Contains(name, "/") {
			if _, err := os.Stat(local); err == nil {
				advice = "; write ./" + name + " for the file in " + program.Dir
			}
		} else if !filepath.IsAbs(name) {
			name = local
		}
		if _, err := exec.LookPath(name); err != nil {
			if len(program.Command) == 1 && strings.Contains(name, " ") {
				advice = "; no shell reads the command, so make each argument an item of the list"
			}
			return external.NotStarted(program.Command, fmt.Errorf("%w%s", err, advice))
		}
	}
	return nil
}

// programOf returns the plan's client program for a role, with its placeholders replaced.
func programOf(plan scenarios.Plan, role string) (external.Program, error) {
	const releaseMark = "{release}"
	p := plan.Workload.Program
	program := external.Program{Command: slices.Clone(p.Command), Dir: p.Dir, Stderr: os.Stderr, HelloWithin: time.Duration(p.StartWithin)}
	for _, name := range slices.Sorted(maps.Keys(p.Env)) {
		program.Env = append(program.Env, name+"="+p.Env[name])
	}
	release, installed := systems.Installed(plan.Target.Kind, plan.Target.Version)
	if p.Image != "" { // this process is in the image's working directory
		program.Dir, release, installed = ".", ".", true
	}
	placeholders := strings.NewReplacer("{here}", program.Dir, "{role}", role, releaseMark, release)
	for _, list := range [][]string{program.Command, program.Env} {
		for i, text := range list {
			if !installed && strings.Contains(text, releaseMark) {
				return program, fmt.Errorf("workload.client uses %s: %w", releaseMark, systems.Missing(plan.Target))
			}
			list[i] = placeholders.Replace(text)
		}
	}
	login, err := external.AuthVariables(plan.Target)
	program.Env = append(program.Env, login...)
	return program, setup.Error(setup.Target, err, "Provide it, or correct target.auth.")
}

// connectProgram starts the plan's client program, and waits until it has answered hello.
func connectProgram(ctx context.Context, plan scenarios.Plan, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	role := external.RoleProducer
	if config.Channel != "" {
		role = external.RoleConsumer
	}
	program, err := programOf(plan, role)
	if err != nil {
		return nil, err
	}
	system, err := catalog.Open(plan.Target)
	if err != nil {
		return nil, err
	}
	settings := map[string]string{}
	maps.Copy(settings, plan.Target.Settled().Settings)
	maps.Copy(settings, plan.Workload.Program.Settings)
	return external.Connect(ctx, program, external.Options{
		System: plan.Target.Kind, Topic: plan.Workload.Topic, Settings: settings,
		CountsAttempts: system.Promises().Not[checker.AttemptsTruthful] == "",
	}, config, report)
}

// connect creates the process's client: the user's program if the plan has one, and otherwise
// the system's client. If a program fails to start, connect records that for the harness.
func (o Options) connect(ctx context.Context, config workload.ClientConfig, report func(workload.Event)) (c workload.Client, err error) {
	if o.Plan.Demands().OwnInputs {
		return connectService(o.Plan.Service(), report)
	}
	if o.Plan.Workload.Program != nil {
		c, err = connectProgram(ctx, o.Plan, config, report)
	} else {
		c, err = o.Connect(o.Plan.Workload.Client, config, report)
	}
	if status, broken := external.StatusOf(err); broken {
		err = errors.Join(err, o.writeStatus(status))
	}
	return c, err
}

// superviseProgram calls work, which uses the program, and stops the program afterwards. It
// records the program's version and any protocol error for the harness.
func (o Options) superviseProgram(program *external.Client, work func() error) error {
	err := o.writeStatus(program.Status())
	if err == nil {
		err = work()
	}
	broken := program.Close()
	if broken == nil {
		return err
	}
	return errors.Join(cmp.Or(err, broken), o.writeStatus(program.Status()))
}

// writeStatus stores a status without the secrets in its command and in the lines that it quotes.
func (o Options) writeStatus(status external.Status) error {
	hider := o.Plan.Hider()
	status = secret.Rewrite(status, func(_ secret.Place, text string) string { return hider.Quoted(text) })
	return status.Write(o.Dir, o.Name)
}
