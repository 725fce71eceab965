package compose

import (
	"context"
	"fmt"

	"pestle/faults"
	"pestle/faults/control"
	"pestle/faults/disk"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/scenarios"
)

// injector is an inject.Injector that also checks its prerequisites.
type injector interface {
	inject.Injector

	// unavailable returns the reason why f cannot be injected in this run, or "" if it can.
	unavailable(f faults.Fault) string
}

// injectorOf returns the injector for a kind of fault, or nil if there is none for
// containers.
func (g *podGroup) injectorOf(k faults.Kind) injector {
	switch spec, _ := faults.Find(k); {
	case !spec.In(scenarios.WorldDocker):
		return nil
	case k == faults.CPUSlow:
		return cpuInjector{g}
	case k == faults.OutOfMemory:
		return memoryInjector{group: g}
	case spec.CutsPower:
		return g.powerLoss
	case spec.NewContainer:
		return newContainerInjector{g.replacer}
	case spec.Class == faults.OfNetwork:
		return g.network()
	case spec.Class == faults.OfClock && !scenarios.Own(g.layout.Plan.Target):
		return clockInjector{inject.Clock{Find: g.clocksOf}, g}
	case disk.Does(k) && !g.hasOwnDisks():
		return diskFaultInjector{g.disks}
	case control.Carries(k):
		return controlInjector{g}
	}
	return nil
}

// Can returns the reason why f cannot be injected on this engine, or "" if it can.
func (g *podGroup) Can(f faults.Fault) string {
	by := g.injectorOf(f.Kind)
	if by == nil {
		return unsupported(f).Error()
	}
	return by.unavailable(f)
}

// hasOwnDisks reports whether the brokers are Pestle's own, which simulate their disks themselves.
func (g *podGroup) hasOwnDisks() bool {
	return g.layout.Plan.Compose == nil && scenarios.Own(g.layout.Plan.Target)
}

// UndoesDirectories implements driver.DirectoryUndoer. The disk inside Pestle's own broker always models
// directories. A real disk needs the FUSE file system for that.
func (g *podGroup) UndoesDirectories(f faults.Fault) bool {
	role, _ := faults.TargetRole(f.Target)
	return g.hasOwnDisks() || f.Model != "" && role == faults.Broker && g.disks.whyNoFaults(f) == ""
}

// StartsSlowly reports that the engine may take seconds to start a process.
func (*podGroup) StartsSlowly() bool { return true }

func unsupported(f faults.Fault) error {
	return fmt.Errorf("--world docker does not support %s faults", f.Kind)
}

// Impose injects a fault in the background.
func (g *podGroup) Impose(f faults.Fault) {
	if f.Kind.Spec().CutsPower {
		g.powerless[f.Target] = f.Ref
	}
	g.dispatch(f, driver.Imposed, func(by inject.Injector) { g.dispatcher.Inject(by, f, g.layout.Plan.SeedOf(f)) })
}

// Lift heals a fault in the background.
func (g *podGroup) Lift(f faults.Fault) {
	g.dispatch(f, driver.Lifted, func(by inject.Injector) { g.dispatcher.Heal(by, f) })
}

// dispatch calls the callback in the background with the injector for f. If there is no
// injector, it reports that injecting or healing the fault (as edge says) has failed.
func (g *podGroup) dispatch(f faults.Fault, edge driver.Edge, do func(inject.Injector)) {
	by := g.injectorOf(f.Kind)
	g.background.Go(func() {
		switch {
		case by == nil:
			g.dispatcher.Report(driver.Actuation{Ref: f.Ref, Edge: edge, Err: unsupported(f)})
		case g.options.Idle:
			do(sampleOnly{by})
		default:
			do(heldInjector{by})
		}
	})
}

// sampleOnly implements Options.Idle: it samples a fault's effects without injecting it.
type sampleOnly struct{ inject.Injector }

func (sampleOnly) Inject(context.Context, faults.Fault, uint64) (inject.Effect, error) {
	return inject.Effect{}, nil
}

func (s sampleOnly) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	return s.Sample(ctx, f)
}
