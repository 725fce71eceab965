package compose

import (
	"context"
	"fmt"

	"pestle/faults"
	"pestle/run/inject"
)

// powerInjector injects power-loss faults into Pestle's own broker, or an installed one.
type powerInjector struct {
	inject.OneShot
	group *podGroup
}

// Inject simulates a power loss. It freezes the broker's disk at its synced state, cuts its
// container off the network, and kills the process, so that peers see no connection close.
//
// Disk and network are cut as close to simultaneously as possible. If the network went
// first, a broker that acknowledges too early would have time to persist the messages it
// had acknowledged. A broker with a real disk is frozen instead, so it has no such time.
func (p powerInjector) Inject(ctx context.Context, f faults.Fault, seed uint64) (inject.Effect, error) {
	pod, err := p.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	var lost string
	var silence inject.Effect
	disconnect := func() (err error) { silence, err = p.group.network().Inject(ctx, f, seed); return err }
	if len(pod.disks) > 0 {
		lost, err = p.group.disks.cutPower(ctx, pod, f, disconnect)
	} else {
		loseUnsynced := func() (err error) { lost, err = pod.loseUnsynced(ctx, seed); return err }
		err = parallel([]func() error{loseUnsynced, disconnect}, func(step func() error) error { return step() })
		if err == nil {
			err = p.group.kill(ctx, pod)
		}
	}
	if err != nil {
		return inject.Effect{}, err
	}
	return inject.Effect{Evidence: fmt.Sprintf("%s; %s; docker: kill signal=9", lost, silence.Evidence)}, nil
}

func (p powerInjector) unavailable(f faults.Fault) string {
	if why := p.group.onlyOwn(f); why != "" && !p.group.layout.Plan.PrivilegedDisks {
		return why
	}
	return p.group.network().unavailable(f)
}

// power returns a function that reconnects a pod's network before its process restarts
// after a power loss. The function does nothing if there was no power loss.
func (g *podGroup) power(p *pod) func(context.Context) error {
	ref, lost := g.powerless[p.Name]
	if !lost {
		return func(context.Context) error { return nil }
	}
	delete(g.powerless, p.Name)
	return func(ctx context.Context) error {
		if err := g.disks.checkPower(ctx, p); err != nil {
			return err
		}
		if _, err := g.network().Heal(ctx, faults.Fault{Ref: ref, Kind: faults.PowerLoss, Target: p.Name}); err != nil {
			return fmt.Errorf("reconnect %s to the network after its power loss: %w", p.Name, err)
		}
		return nil
	}
}
