package compose

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"pestle/compose/internal/placement"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/faults/control"
	"pestle/internal/secret"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/services/learn"
)

// This file runs a plan with the harness in a container. The harness then shares the clock, the
// networks and the run directory of the other containers, wherever the engine is.

// Launch describes a run whose harness is in a container.
type Launch struct {
	Options
	Plan    scenarios.Plan
	Dir     string                // absolute path of the run directory, which gets the run's files at its end
	Version string                // the release that the program in the containers must have
	Phase   func(driver.Progress) // receives the run's progress; may be nil
	Learned func([]secret.Known)  // receives the secrets of the plan and the project at the end; may be nil

	lesson *learn.Task // if it is set, the harness follows an example instead of running the plan
}

// Launchable reports whether a plan needs nothing of this machine. Any other plan starts programs
// that are installed here, and runs on a Host.
func Launchable(plan scenarios.Plan) bool {
	return plan.Compose != nil || scenarios.Own(plan.Target) && plan.Target.Program == ""
}

// needsControlPort reports whether a plan has faults that Pestle's broker injects into itself.
func needsControlPort(plan scenarios.Plan) bool {
	return plan.Compose == nil && scenarios.Own(plan.Target) && (plan.Target.Disk != "" ||
		slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return control.Carries(f.Kind) || f.Kind.Spec().CutsPower }))
}

// assignment is what the harness learns on its standard input, where the engine stores none of it.
type assignment struct {
	Version    string
	Plan       []byte
	Run, Image string
	Labels     map[string]string
	Subnet     netip.Prefix // of a run without a project

	Units   []stack.Unit
	Prepare []stack.Preparation
	Outside *stack.Outside    // nil if the harness does not stand in for outside hosts
	Routes  map[string]string // where clients reach each address of a broker, by "BROKER ADDRESS"
	Env     []string          // the variables of target.auth
	Files   map[string][]byte // the files of target.auth, by their path in the containers
	Secrets []secret.Known    // what must not be stored
	Public  string            // see secret.NewHider

	NoDiskFaults string // see heldDisks.noFaults

	Networks []string    // those of a project
	Lesson   *learn.Task // see Launch

	OnClock   bool   // the containers start under the tracers of a clock that skips idle time
	Unskipped string // a clause that says why they do not, although the plan asks for it
}

// launcher holds the state of Launch.Run. It creates and removes the run's objects, and the harness
// in its container does the rest.
type launcher struct {
	Launch
	connection
	objects  runObjects
	task     assignment
	copy     *stack.Copy // nil without a project
	networks []string

	runMountpoint string // where the engine keeps the volume of the run directory
}

// Run executes the plan, and removes its objects from the engine. It uses only the engine's API. If
// complete is false, the history in the run directory ends abruptly, and must not be judged.
func (l Launch) Run(ctx context.Context) (out driver.Outcome, complete bool, err error) {
	l.Progress = l.progress()
	l.Plan, err = l.Plan.Revealed()
	if err != nil {
		return out, false, err
	}
	out, complete, err = l.attempt(ctx, "")
	var refusal clockRefusal
	if errors.As(err, &refusal) {
		l.Progress("note: starting again in real time, because " + refusal.why)
		return l.attempt(ctx, refusal.why)
	}
	return out, complete, err
}

// attempt is Run in real time if unskipped says why, and otherwise as the plan asks.
func (l Launch) attempt(ctx context.Context, unskipped string) (out driver.Outcome, complete bool, err error) {
	r := &launcher{Launch: l}
	r.task = assignment{Version: l.Version, Plan: l.Plan.Canonical(), Unskipped: unskipped, Lesson: l.lesson}
	r.task.Secrets, r.task.Public = l.Plan.KnownSecrets(), l.Plan.PublicText()
	r.task.OnClock = l.Plan.Compose != nil && l.Plan.Demands().SkipsTime && unskipped == ""
	if err = r.create(ctx); err == nil {
		out, complete, err = r.attend(ctx)
	} else if ctx.Err() != nil {
		out.Interrupted, err = true, nil
	}
	err = errors.Join(err, r.close())
	if err != nil {
		err = rewordedError{err, strings.ReplaceAll(err.Error(), runPath+"/", l.Dir+"/")}
	}
	if l.Learned != nil {
		l.Learned(r.task.Secrets)
	}
	return out, complete, secret.NewHider(r.task.Secrets, r.task.Public).Error(err)
}

// close removes every Docker object of the run, and disconnects from the engine.
func (r *launcher) close() error {
	if r.engine == nil {
		return nil
	}
	return errors.Join(r.removeRun(r.objects), r.engine.Close())
}

// rewordedError is an error with another text.
type rewordedError struct {
	cause error
	text  string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.cause }

// create creates all that the harness finds when it starts.
func (r *launcher) create(ctx context.Context) error {
	if err := r.useImageRelease(ctx); err != nil {
		return err
	}
	if r.Plan.Compose != nil {
		if err := r.readProject(ctx); err != nil {
			return projectError(r.Plan, err)
		}
	}
	if err := r.open(ctx, r.Options); err != nil {
		return err
	}
	if err := r.createShared(ctx); err != nil {
		return err
	}
	r.task.Run, r.task.Image, r.task.Labels = r.objects.run, r.objects.image, r.objects.labels
	if r.copy != nil {
		if err := r.createProject(ctx); err != nil {
			return projectError(r.Plan, err)
		}
		r.task.Networks = r.networks
	}
	return r.createHarness(ctx)
}

func (r *launcher) volumes() []mount.Mount {
	if r.copy == nil {
		return []mount.Mount{r.objects.runVolume()}
	}
	return []mount.Mount{r.objects.runVolume(), r.objects.programVolume()}
}

// createShared creates Pestle's image and volumes, and the network of a run without a project.
func (r *launcher) createShared(ctx context.Context) error {
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	// Machines that share an engine may use the same directory.
	run := runID(filepath.Join(fmt.Sprint(r.owner), r.Dir))
	r.objects = runObjects{engine: r.engine, run: run, labels: r.owner.labels(run)}
	o := &r.objects
	return parallel([]func() error{
		func() (err error) {
			o.image, err = r.engine.provideImage(ctx, r.program, o.run, o.labels)
			return err
		},
		func() error { return r.createNetwork(ctx) },
		func() error { return r.createVolumes(ctx) },
	}, func(step func() error) error { return step() })
}

// createNetwork creates the network of a run without a project.
func (r *launcher) createNetwork(ctx context.Context) (err error) {
	if r.copy != nil {
		return nil
	}
	o := &r.objects
	o.subnet, err = r.engine.makeNetwork(ctx, o.name("net"), o.run, o.labels)
	r.networks, r.task.Subnet = []string{o.name("net")}, o.subnet.Prefix
	return err
}

func (r *launcher) createVolumes(ctx context.Context) error {
	for _, v := range r.volumes() {
		made, err := r.engine.api.VolumeCreate(ctx, volume.CreateOptions{Name: v.Source, Labels: r.objects.labels})
		if err != nil {
			return fmt.Errorf("create the volume %s: %w", v.Source, err)
		}
		if v.Target == runPath {
			r.runMountpoint = made.Mountpoint
		}
	}
	return nil
}

func (r *launcher) createHarness(ctx context.Context) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	o := &r.objects
	host := o.hardened(container.HostConfig{NetworkMode: container.NetworkMode(r.networks[0]), Mounts: r.volumes(), CapAdd: r.harnessCapabilities()})
	host.LogConfig = container.LogConfig{Type: "none"} // its output is the traffic to the engine
	host.CPUShares = r.engine.sharesFor(1 + placement.CountShared(r.Plan))
	command := []string{programPath, InsideCommand, harnessTask}
	if r.task.OnClock {
		command = leading(command)
	}
	made, err := r.engine.api.ContainerCreate(ctx, &container.Config{
		Image: o.image, Cmd: command[1:], Labels: o.labels,
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, host, nil, nil, o.name(scenarios.Harness))
	for _, network := range r.networks[1:] {
		if err == nil {
			err = r.engine.api.NetworkConnect(ctx, network, made.ID, nil)
		}
	}
	if err != nil {
		return fmt.Errorf("create the container of the harness: %w", err)
	}
	return nil
}
