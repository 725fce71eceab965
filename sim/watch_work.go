package sim

import (
	"fmt"
	"slices"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// Virtual time stands still during a step, so a step that would take ten real seconds does
// no harm in a simulation. This file bounds the work that the broker counts instead.

// recountAfter is the work of a step after which the broker's totals are recounted at once.
// The state that such a step builds up may be gone by the next periodic recount.
const recountAfter = 200

// fewFrameBytes is the size of a step's frames up to which they are not worth decoding.
const fewFrameBytes = 2 << 10

// stepMeter holds the sizes that bound a broker's next step.
type stepMeter struct {
	of     *core.Core // the incarnation that was measured
	load   core.Load  // its sizes after the previous step
	ticket uint64     // ID of the newest proposal so far

	first                 step.Event // the first event of the step
	events, input, sweeps int64
}

// meterOf returns the meter of a broker's process.
func (w *watch) meterOf(p *process) *stepMeter {
	for int(p.host) >= len(w.meters) {
		w.meters = append(w.meters, stepMeter{})
	}
	return &w.meters[p.host]
}

// meterEvent counts an event of the broker's next step.
func (b *broker) meterEvent(e *step.Event) {
	m := b.watch.meterOf(b.process)
	if m.events++; m.events == 1 {
		m.first = *e
	}
	m.input += 1 + int64(len(e.Data))/invariant.BytesPerUnit
	if r := e.Request; r != nil && r.Kind == step.ReqPublish {
		m.input += int64(len(r.Bodies))
	} else if r != nil {
		m.sweeps++
	}
}

// discardWork forgets the work that the broker has counted while the simulator inspected it.
func (b *broker) discardWork() { b.core.TakeWork() }

// checkWork checks the cost of the step that has just ended.
func (b *broker) checkWork(now int64) {
	meter := b.watch.meterOf(b.process)
	before, after := *meter, b.core.Load()
	*meter = stepMeter{of: b.core, load: after, ticket: after.Ticket}
	work, applied := b.core.TakeWork(), b.core.TakeApplied()
	if before.of != b.core || !b.ready {
		return // recovery has no bound, and neither has the step that completes it
	}
	meter.ticket = max(after.Ticket, before.ticket)
	shared, each := b.core.StepQuota()
	s := invariant.Step{
		Work: work, Proposed: b.core.ProposedAfter(before.ticket),
		Input:   before.input + before.load.Buffered/invariant.BytesPerUnit,
		Applied: applied.Units, Sweeps: before.sweeps + applied.Sweeps,
		Objects: max(before.load.Objects, after.Objects), Backlog: max(before.load.Backlog, after.Backlog),
		Quota: shared + each*max(before.load.Channels, after.Channels),
	}
	if len(b.fx.Frames) > fewFrameBytes {
		s.Repeats, s.RepeatedBytes = core.RepeatedAppends(b.fx.List)
	}
	for _, p := range b.fx.Points {
		if p == step.PointCheckpointWritten || p == step.PointSnapshotInstalled {
			s.Sweeps++
		}
		if p == step.PointDeadLetterProposed {
			s.Moved++
		}
	}
	if why := s.Excess(); why != "" {
		b.reportViolation(now, &invariant.Breach{Name: invariant.BoundedWork, Detail: fmt.Sprintf(
			"%s %s; the step began with the event %q (events: %d, applied entries: %d, points reached: %v)", b.name, why,
			brokerEventMoment(&before.first).What, before.events, applied.Entries, slices.Compact(slices.Sorted(slices.Values(b.fx.Points))))})
	} else if work > recountAfter {
		b.recount(now)
	}
}
