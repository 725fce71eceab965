package compose

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"

	"pestle/compose/internal/holder"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/internal/runclock"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/scenarios"
)

// This file gives disks to the volumes of a project's service or of an installed broker, and cuts their power.

// attachDisks gives a disk to each volume that can fail or lose power.
func (r *launcher) attachDisks(ctx context.Context, model *stack.Model) error {
	disks := make([]holder.Layers, len(model.Disks))
	for number := range disks {
		disks[number].Disk = number
	}
	losesPower := false
	for _, p := range scenarios.Cast(r.Plan) {
		at := slices.IndexFunc(model.Units, func(u stack.Unit) bool { return u.Process == p.Name && len(u.Disks) > 0 })
		if at >= 0 {
			for _, number := range model.Units[at].Disks {
				disks[number] = layersOf(r.Plan, p, number)
			}
		} else if stack.LosesPower(r.Plan, p) {
			return fmt.Errorf("the service %s cannot lose power, because it has no writable volume to itself; name its data directory, as in compose.data: {%[1]s: /var/lib/data}", r.Plan.ServiceOf(p))
		}
		losesPower = losesPower || stack.LosesPower(r.Plan, p)
	}
	if len(disks) == 0 {
		return nil
	}
	held, err := r.objects.startDisks(ctx, disks, "")
	switch {
	case err != nil && losesPower:
		return errNoDisks(err)
	case err != nil:
		held.noFaults = lacksLoopDevices(err)
		for i := range r.task.Units {
			r.task.Units[i].Disks = nil
		}
	}
	r.task.NoDiskFaults = held.noFaults
	for number, options := range held.options {
		model.SetDisk(number, options)
	}
	return nil
}

func errNoDisks(cause error) error {
	return fmt.Errorf("this engine cannot inject a power loss: %w; it needs loop devices and must not be rootless, so use another engine or remove power-loss from compose.allow", cause)
}

// diskSet is the harness's side of the container that holds the disks.
type diskSet struct {
	group    *podGroup
	noFaults string // see heldDisks
	losses   ondisk.Losses
	dark     sync.Map // the pods that have not been started since they lost power

	mu     sync.Mutex
	holder *holder.Client // nil until it is needed
}

func (d *diskSet) dial(ctx context.Context) (_ *holder.Client, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.holder == nil {
		d.holder, err = d.group.objects.dialHolder(ctx)
	}
	return d.holder, err
}

// watchHolder fails the run if the container that holds the disks exits. A broker may outlive its disk, and
// would then be blamed for errors that no fault explains.
func (d *diskSet) watchHolder() {
	g := d.group
	at := slices.IndexFunc(g.pods, func(p *pod) bool { return len(p.disks) > 0 })
	if at < 0 {
		return
	}
	name := g.objects.name(disksName)
	ended, failed := g.engine.api.ContainerWait(g.ctx, name, container.WaitConditionNotRunning)
	select {
	case end := <-ended:
		how := exitOf(int(end.StatusCode), false).How
		g.report(driver.Exit{Process: g.pods[at].Name, Err: fmt.Errorf("the container %s, which holds its disk, exited unexpectedly (%s)", name, how)})
	case <-failed: // the run has ended, or the waits for its processes report the engine's failure
	}
}

// apply calls the holder for each disk of a pod. The verb is for an error.
func (d *diskSet) apply(ctx context.Context, verb string, p *pod, call func(*holder.Client, context.Context, int) error) error {
	defer runclock.Hold()()
	for _, number := range slices.Sorted(maps.Values(p.disks)) {
		client, err := d.dial(ctx)
		if err == nil {
			err = call(client, ctx, number)
		}
		if err != nil {
			return fmt.Errorf("%s a disk of %s in the container %s: %w", verb, p.Name, d.group.objects.name(disksName), err)
		}
	}
	return nil
}

// applyAt calls the holder for the disk at a path of a pod, and reports whether there is one.
func (d *diskSet) applyAt(ctx context.Context, p *pod, dir string, call func(*holder.Client, context.Context, int) error) (called bool, err error) {
	for target, number := range p.disks {
		if path.Clean(target) != dir {
			continue
		}
		client, err := d.dial(ctx)
		if err != nil {
			return true, err
		}
		return true, call(client, ctx, number)
	}
	return false, nil
}

// endSetup makes the files on all disks durable.
func (d *diskSet) endSetup(ctx context.Context) error {
	return parallel(d.group.pods, func(p *pod) error { return d.apply(ctx, "sync", p, (*holder.Client).EndSetup) })
}

// release ends all disk faults for good, so that the brokers can be killed.
func (d *diskSet) release(ctx context.Context) {
	if slices.ContainsFunc(d.group.pods, d.hasFaults) {
		d.group.engine.releaseDisks(ctx, d.group.objects.name(disksName))
	}
}

// cutPower drops the unsynced data of a process, and kills it. beforeKill runs while the process is frozen,
// and may be nil.
func (d *diskSet) cutPower(ctx context.Context, p *pod, f faults.Fault, beforeKill func() error) (evidence string, err error) {
	evidence = "unsynced data dropped in " + p.diskPaths()
	if !d.hasFaults(p) {
		err = d.freezeAndDrop(ctx, p, f)
	} else if beforeKill != nil {
		err = p.process.freezeIfAble(ctx)
	}
	if err == nil && beforeKill != nil {
		err = beforeKill()
	}
	switch {
	case err != nil:
		return "", err
	case d.hasFaults(p):
		return evidence, d.killForPowerLoss(ctx, p, f)
	}
	return evidence, d.group.kill(ctx, p)
}

// freezeAndDrop freezes a process, so that it sees no failed write, and drops the unsynced data of its plain disks.
func (d *diskSet) freezeAndDrop(ctx context.Context, p *pod, f faults.Fault) error {
	if err := p.process.freeze(ctx, true); err != nil {
		return err
	}
	p.process.powerless.Store(true)
	_, err := d.dropUnsynced(ctx, p, f)
	return err
}

// dropUnsynced records what a process has written to its disks, and cuts their power. It describes the loss
// if that is known.
func (d *diskSet) dropUnsynced(ctx context.Context, p *pod, f faults.Fault) (string, error) {
	if err := d.survey(ctx, p); err != nil {
		return "", err
	}
	d.dark.Store(p, true)
	var losses []string
	err := d.apply(ctx, "cut the power of", p, func(c *holder.Client, ctx context.Context, number int) error {
		lost, err := c.CutPower(ctx, number, f, d.group.layout.Plan.SeedOf(f))
		if lost != "" {
			losses = append(losses, lost)
		}
		return err
	})
	return strings.Join(losses, "; "), err
}

// survey records what a process has written to its disks, until enough has been found there.
func (d *diskSet) survey(ctx context.Context, p *pod) error {
	enough := ondisk.OtherFiles
	if p.Role == faults.Broker {
		enough = ondisk.Messages
	}
	return d.apply(ctx, "search", p, func(c *holder.Client, ctx context.Context, number int) error {
		if found, _ := d.losses.Of(p.Name); found >= enough {
			return nil
		}
		found, err := c.Survey(ctx, number)
		if err == nil {
			d.losses.Add(p.Name, found)
		}
		return err
	})
}

// checkPower returns an error unless the next start of a service would recover its disks. The engine
// mounts a volume anew only if no container is using it, and the service would be blamed for the
// I/O errors of the old mount.
func (d *diskSet) checkPower(ctx context.Context, p *pod) error {
	if _, lostPower := d.dark.LoadAndDelete(p); !lostPower {
		return ctx.Err()
	}
	defer runclock.Hold()()
	api := d.group.engine.api
	seen, err := api.ContainerInspect(ctx, p.process.id)
	if err != nil {
		return err
	}
	for _, m := range seen.Mounts {
		if _, isDisk := p.disks[m.Destination]; !isDisk {
			continue
		}
		users, err := api.ContainerList(ctx, container.ListOptions{Filters: filters.NewArgs(filters.Arg("volume", m.Name))})
		if err != nil {
			return err
		}
		for _, user := range users {
			if user.ID != seen.ID {
				return fmt.Errorf("the volume %s cannot get its power back, because the container %.12s is using it; start no container on the volumes of a run", m.Name, user.ID)
			}
		}
	}
	return nil
}

func (p *pod) diskPaths() string { return strings.Join(slices.Sorted(maps.Keys(p.disks)), ", ") }

// DiskGaps returns notes if some of the brokers lost power without messages on their disks, or if the disks
// could not fail.
func (g *podGroup) DiskGaps(brokers []string) []gap.Gap {
	advice := "name the directory of the broker's messages in compose.data"
	if g.layout.Plan.Compose == nil {
		advice = "let the broker store its messages in the data directory that Pestle gives it"
	}
	return append(g.disks.losses.Gaps(brokers, advice), g.disks.faultGaps()...)
}

// diskInjector injects power-loss faults into the services of a project.
type diskInjector struct {
	inject.OneShot
	group *podGroup
}

// Inject drops the unsynced data of a service, and kills it.
func (d diskInjector) Inject(ctx context.Context, f faults.Fault, _ uint64) (inject.Effect, error) {
	evidence, err := d.group.disks.cutPower(ctx, d.group.byName[f.Target], f, nil)
	return inject.Effect{Evidence: evidence}, err
}

// unavailable returns "", because the launcher refuses a run whose disks it cannot provide.
func (diskInjector) unavailable(faults.Fault) string { return "" }

// unwrittenDisks returns a clause for each service whose power losses were no more than kills.
func (h *projectHost) unwrittenDisks() (list []string) {
	for _, s := range h.services {
		if found, lostPower := h.disks.losses.Of(s.Process); lostPower && found == ondisk.Nothing {
			list = append(list, fmt.Sprintf("the power loss of %s was only a kill, because it had written nothing to %s; name its data directory in compose.data", s.Service, s.pod.diskPaths()))
		}
	}
	return list
}
