package compose

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"pestle/compose/internal/holder"
	"pestle/faults"
	"pestle/history/stream"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/scenarios"
)

// This file applies the FUSE file system of the process world to the disks of an installed broker, an image
// or the broker of a project.

// layersOf describes a disk of a process. In the test of a service, it is always a plain disk.
func layersOf(plan scenarios.Plan, p scenarios.Process, number int) holder.Layers {
	layers := holder.Layers{Disk: number}
	if p.Role == faults.Broker && plan.FailsContainerDisks() {
		layers.Faults, layers.POSIX = inject.FUSENeeds(plan.Faults, p.Name)
	}
	return layers
}

func lacksLoopDevices(cause error) string {
	return fmt.Sprintf("the engine needs loop devices, and must not be rootless (%v)", cause)
}

// hasFaults reports whether a pod's disks have the FUSE file system.
func (d *diskSet) hasFaults(p *pod) bool {
	return len(p.disks) > 0 && d.noFaults == "" && layersOf(d.group.layout.Plan, p.Process, 0).Faults
}

// whyNoFaults returns a clause that says why a fault that needs the FUSE file system may not find it, or "".
func (d *diskSet) whyNoFaults(f faults.Fault) string {
	lacksDisk := func(p *pod) bool {
		return p.Role == faults.Broker && faults.MayMeet(f.Target, p.Name) && len(p.disks) == 0
	}
	switch at := slices.IndexFunc(d.group.pods, lacksDisk); {
	case !d.group.layout.Plan.FailsContainerDisks():
		return "only a test of a broker gets them, and only with power-loss in compose.allow"
	case d.noFaults != "":
		return d.noFaults
	case at >= 0:
		return d.group.pods[at].Name + " has no writable volume to itself; name its data directory in compose.data"
	}
	return ""
}

// faultGaps returns a note if the plan has faults for a FUSE file system that this run lacks.
func (d *diskSet) faultGaps() []gap.Gap {
	plan := d.group.layout.Plan
	for _, f := range plan.Faults {
		if why := d.whyNoFaults(f); why != "" && inject.NeedsFUSE(f) && plan.FailsContainerDisks() {
			return []gap.Gap{gap.New(gap.Partial, ondisk.GapNoFaults, "the brokers' disks could not fail, because "+why)}
		}
	}
	return nil
}

// wake applies the disk faults again to a broker that is about to start.
func (d *diskSet) wake(ctx context.Context, p *pod) error {
	if !d.hasFaults(p) {
		return nil
	}
	p.waking.Lock()
	defer p.waking.Unlock()
	return d.apply(ctx, "wake", p, (*holder.Client).Wake)
}

var _ driver.DiskServer = (*podGroup)(nil)

// MeterDisk implements driver.DiskServer.
func (g *podGroup) MeterDisk(ctx context.Context, process string) (ran, waited time.Duration) {
	p := g.byName[process]
	if p == nil || !g.disks.hasFaults(p) {
		return 0, 0
	}
	// watchHolder reports a holder that has failed.
	_ = g.disks.apply(ctx, "measure", p, func(c *holder.Client, ctx context.Context, number int) error {
		t, err := c.Meter(ctx, number)
		ran += t.Ran
		waited += t.Waited
		return err
	})
	return ran, waited
}

// unblockAfter is the time that a kill gets to reach a broker before its disk is suspected of keeping it alive.
const unblockAfter = 300 * time.Millisecond

// unblockDuring runs a step that kills a broker. If that takes long, it suspends the disk faults that block
// the broker's file operations.
func (d *diskSet) unblockDuring(ctx context.Context, p *pod, kill func() error) error {
	if !d.hasFaults(p) {
		return kill()
	}
	victim := p.process.life()
	killed := make(chan error, 1)
	go func() { killed <- kill() }()
	for {
		select {
		case err := <-killed:
			return err
		case <-time.After(unblockAfter):
			d.unblock(ctx, p, victim)
		}
	}
}

// unblock suspends the faults that block a killed broker, unless the broker has been started again since then.
func (d *diskSet) unblock(ctx context.Context, p *pod, life int) {
	p.waking.Lock()
	defer p.waking.Unlock()
	if p.process.life() == life {
		_ = d.apply(ctx, "unblock", p, (*holder.Client).Unblock) // watchHolder reports a holder that has failed
	}
}

// afterExit reports the disk faults that may have ended a broker, and completes its power loss.
func (d *diskSet) afterExit(ctx context.Context, p *pod, e driver.Exit) driver.Exit {
	if !d.hasFaults(p) || e.Err != nil || ctx.Err() != nil {
		return e
	}
	loss := p.powerLoss.Swap(nil)
	e.Err = d.apply(ctx, "suspend the faults of", p, func(c *holder.Client, ctx context.Context, number int) error {
		active, err := c.Idle(ctx, number)
		for _, f := range active {
			if f.Bites > 0 {
				d.group.dispatcher.Report(driver.Actuation{Ref: f.Ref, On: []driver.Link{{Process: p.Name}}, MetMessages: f.MetMessages, At: stream.Now()})
			}
		}
		return err
	})
	if loss == nil || e.Err != nil {
		return e
	}
	lost, err := d.dropUnsynced(ctx, p, *loss)
	if lost != "" {
		e.How += "; " + lost
	}
	e.Err = err
	return e
}

// killForPowerLoss kills a broker whose disks have the FUSE file system. They lose power once it has
// exited, because the file system can roll back only files that no process is using.
func (d *diskSet) killForPowerLoss(ctx context.Context, p *pod, f faults.Fault) error {
	p.powerLoss.Store(&f)
	err := d.group.signal(ctx, p, syscall.SIGKILL)
	if err == nil {
		return nil
	}
	pending := p.powerLoss.Swap(nil)
	if pending == nil && isGone(err) { // the broker has just exited by itself, and afterExit has cut the power
		return nil
	}
	return err
}

// diskFaultInjector injects a disk fault into each disk of a broker.
type diskFaultInjector struct{ disks *diskSet }

// unavailable lets a run pass without its optional faults. They have no effect then, and faultGaps says why.
func (i diskFaultInjector) unavailable(f faults.Fault) string {
	if f.Maybe && i.disks.group.layout.Plan.FailsContainerDisks() {
		return ""
	}
	return i.disks.whyNoFaults(f)
}

func (i diskFaultInjector) Inject(ctx context.Context, f faults.Fault, seed uint64) (inject.Effect, error) {
	return i.onEachDisk(ctx, f, func(c *holder.Client, ctx context.Context, number int, f faults.Fault) (inject.Effect, error) {
		return c.Inject(ctx, number, f, seed)
	})
}

func (i diskFaultInjector) Sample(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	return i.onEachDisk(ctx, f, (*holder.Client).Sample)
}

func (i diskFaultInjector) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	return i.onEachDisk(ctx, f, (*holder.Client).Heal)
}

// onEachDisk calls the holder for each disk of the fault's target. It returns the first effect that has met
// messages, or else the first effect of any kind.
func (i diskFaultInjector) onEachDisk(ctx context.Context, f faults.Fault, call func(*holder.Client, context.Context, int, faults.Fault) (inject.Effect, error)) (first inject.Effect, err error) {
	p, err := i.disks.group.pod(f.Target)
	if err != nil {
		return first, err
	}
	if !i.disks.hasFaults(p) {
		return first, fmt.Errorf("%w: %s", driver.ErrNoEffect, i.disks.whyNoFaults(f))
	}
	err = i.disks.apply(ctx, "reach", p, func(c *holder.Client, ctx context.Context, number int) error {
		e, err := call(c, ctx, number, f)
		if len(first.On) == 0 || e.MetMessages && !first.MetMessages {
			first = e
		}
		return err
	})
	return first, err
}
