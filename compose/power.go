package compose

import (
	"context"
	"fmt"

	"pestle/faults"
)

// cutPower simulates a power loss. It freezes the broker's disk at its synced state, cuts
// the pod off the network, and kills the process, so that peers see no connection close.
//
// Disk and network are cut as close to simultaneously as possible. If the network went
// first, a broker that acknowledges too early would have time to persist the messages it
// had acknowledged.
func (h *Host) cutPower(ctx context.Context, f faults.Fault) (outcome, error) {
	pod, err := h.pod(f.Target)
	if err != nil {
		return outcome{}, err
	}
	var lost string
	var silence outcome
	err = parallel([]func() error{
		func() (err error) { lost, err = h.loseUnsynced(ctx, pod, f); return err },
		func() (err error) { silence, err = h.injectNetwork(ctx, f); return err },
	}, func(step func() error) error { return step() })
	if err != nil {
		return outcome{}, err
	}
	if err := h.kill(ctx, pod); err != nil {
		return outcome{}, err
	}
	return outcome{evidence: fmt.Sprintf("%s; %s; docker: kill signal=9", lost, silence.evidence)}, nil
}

func (h *Host) canCutPower(f faults.Fault) string {
	if why := h.onlyOwn(f); why != "" {
		return why
	}
	return h.canInjectNetwork(f)
}

// power returns a function that reconnects a pod's network before its process restarts
// after a power loss. The function does nothing if there was no power loss.
func (h *Host) power(p *pod) func(context.Context) error {
	ref, lost := h.powerless[p.Name]
	if !lost {
		return func(context.Context) error { return nil }
	}
	delete(h.powerless, p.Name)
	return func(ctx context.Context) error {
		if _, err := h.healNetwork(ctx, faults.Fault{Ref: ref, Kind: faults.PowerLoss, Target: p.Name}); err != nil {
			return fmt.Errorf("end the silence after the power loss of %s: %w", p.Name, err)
		}
		return nil
	}
}
