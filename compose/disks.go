package compose

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/internal/runclock"
	"pestle/run/inject"
	"pestle/scenarios"
)

// This file cuts the power of the volumes of a project's service, or of an installed broker.

// attachDisks gives a disk to each volume that can lose power.
func (r *launcher) attachDisks(ctx context.Context, model *stack.Model) error {
	for _, p := range scenarios.Cast(r.Plan) {
		if stack.LosesPower(r.Plan, p) && !slices.ContainsFunc(model.Units, func(u stack.Unit) bool { return u.Process == p.Name && len(u.Disks) > 0 }) {
			return fmt.Errorf("the service %s cannot lose power, because it has no writable volume to itself; name its data directory, as in compose.data: {%[1]s: /var/lib/data}", r.Plan.ServiceOf(p))
		}
	}
	if len(model.Disks) == 0 {
		return nil
	}
	devices, err := r.objects.startDisks(ctx, len(model.Disks), "")
	if err != nil {
		return errNoDisks(err)
	}
	for i, device := range devices {
		model.SetDisk(i, device)
	}
	return nil
}

func errNoDisks(cause error) error {
	return fmt.Errorf("this engine cannot inject a power loss: %w; it needs loop devices and must not be rootless, so use another engine or remove power-loss from compose.allow", cause)
}

// diskSet is the harness's side of the container that holds the disks.
type diskSet struct {
	group  *podGroup
	losses ondisk.Losses
	dark   sync.Map // the pods that have not been started since they lost power

	mu     sync.Mutex
	holder *dialogue // nil until it is needed
}

// ask sends a line to that container; see serveDisks.
func (d *diskSet) ask(ctx context.Context, words ...any) (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.holder == nil {
		streams, err := d.group.engine.attach(ctx, d.group.objects.name(disksName))
		if err != nil {
			return "", fmt.Errorf("attach to the container of the disks: %w", err)
		}
		d.holder = newDialogue(streams)
	}
	return d.holder.ask(ctx, words...)
}

// apply does one of the verbs of serveDisks to each disk of some pods.
func (d *diskSet) apply(ctx context.Context, verb string, pods ...*pod) error {
	defer runclock.Hold()()
	for _, p := range pods {
		for _, number := range p.disks {
			if _, err := d.ask(ctx, verb, number, p.Name); err != nil {
				return fmt.Errorf("%s a disk of %s: %w", verb, p.Name, err)
			}
		}
	}
	return nil
}

// cutPower freezes a process, so that it sees no failed write, and drops its unsynced data. The caller
// must kill it.
func (d *diskSet) cutPower(ctx context.Context, p *pod) (evidence string, err error) {
	if err := p.process.freeze(ctx, true); err != nil {
		return "", err
	}
	p.process.powerless.Store(true)
	if err := d.survey(ctx, p); err != nil {
		return "", err
	}
	d.dark.Store(p, true)
	return "unsynced data dropped in " + p.diskPaths(), d.apply(ctx, "cut", p)
}

// survey records what a process has written to its disks, until enough has been found there.
func (d *diskSet) survey(ctx context.Context, p *pod) error {
	enough := ondisk.OtherFiles
	if p.Role == faults.Broker {
		enough = ondisk.Messages
	}
	for _, number := range p.disks {
		if found, _ := d.losses.Of(p.Name); found >= enough {
			break
		}
		answer, err := d.ask(ctx, "survey", number)
		if err != nil {
			return err
		}
		found, err := strconv.Atoi(answer)
		if err != nil {
			return err
		}
		d.losses.Add(p.Name, ondisk.Content(found))
	}
	return nil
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

// DiskGaps returns a note if some of the brokers lost power without messages on their disks.
func (g *podGroup) DiskGaps(brokers []string) []gap.Gap {
	if g.layout.Plan.Compose == nil {
		return g.disks.losses.Gaps(brokers, "let the broker store its messages in the data directory that Pestle gives it")
	}
	return g.disks.losses.Gaps(brokers, "name the directory of the broker's messages in compose.data")
}

// diskInjector injects power-loss faults into the services of a project.
type diskInjector struct {
	inject.OneShot
	group *podGroup
}

// Inject drops the unsynced data of a service, and kills it.
func (d diskInjector) Inject(ctx context.Context, f faults.Fault, _ uint64) (inject.Effect, error) {
	p := d.group.byName[f.Target]
	evidence, err := d.group.disks.cutPower(ctx, p)
	if err != nil {
		return inject.Effect{}, err
	}
	return inject.Effect{Evidence: evidence}, d.group.kill(ctx, p)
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
