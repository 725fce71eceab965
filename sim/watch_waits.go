package sim

import (
	"fmt"
	"slices"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/faults"
	"pestle/sim/internal/simdir"
	"pestle/sim/invariant"
)

// This file checks that a broker never waits in vain. Each wait must get on within its bound, counted
// from the end of the last fault that can explain it.

// waitWatch holds the waits of one broker.
type waitWatch struct {
	requests       []*step.Request // those that the core has not answered
	seen, previous []sighting      // the latest two samples
	next           int             // position in previous at which the next search starts

	// The last times at which a fault was seen to affect the broker's process or disk, and to keep its
	// disk full.
	impairedAt, fullAt int64

	fetchedAt int64 // the last time at which a snapshot was seen to get on
}

// sighting says since when a wait has had its present progress.
type sighting struct {
	core.Wait
	since int64
}

// since returns the time from which a wait has been seen with its present progress. Waits mostly keep
// their order from one sample to the next, so the search starts after the last match.
func (w *waitWatch) since(now int64, x core.Wait) int64 {
	for n := range w.previous {
		i := (w.next + n) % len(w.previous)
		if s := &w.previous[i]; s.Progress == x.Progress && s.Owner == x.Owner && s.Reason == x.Reason {
			w.next = i + 1
			return s.since
		}
	}
	return now
}

// noteDisturbances records what faults affect now. It is called periodically, and at both ends of a fault.
func (w *world) noteDisturbances(now int64) {
	for _, b := range w.brokers {
		if !b.ready || b.stopping || b.mediaFaulted || !w.healthyExcept(faults.DiskFull, b, b) {
			b.waits.impairedAt = now
		}
		if !w.healthyWith(b, b) {
			b.waits.fullAt = now
		}
		isCutOff := func(o *broker) bool { return o.inCluster() && !w.healthyWith(o, b) }
		if b.inCluster() && (b.waits.impairedAt == now || slices.ContainsFunc(w.brokers, isCutOff)) {
			w.watch.disturbedAt = now
		}
	}
	for group := range w.groups() {
		if w.leaderOf(group) == "" {
			w.watch.disturbedAt = now
		}
	}
}

// excusedUntil returns the last time at which the broker lacked something that a wait needs.
func (b *broker) excusedUntil(x core.Wait) int64 {
	at := max(b.readySince, b.waits.impairedAt)
	if x.NeedsRoom {
		at = max(at, b.waits.fullAt)
	}
	if x.NeedsCluster {
		at = max(at, b.watch.disturbedAt)
	}
	if x.NeedsState {
		at = max(at, b.waits.fetchedAt)
	}
	if x.IsCreation { // the core does not see the blocks that are written meanwhile
		at = max(at, b.dir.LastCall(simdir.Maker))
	}
	return at
}

// mustGetOn reports whether the broker's waits are checked. A broker that joins or leaves the cluster
// depends on its operator, and the epilogue skips time.
func (b *broker) mustGetOn() bool {
	return b.ready && !b.leaving && b.epilogue == nil && !b.watch.over() && b.core.TakesPart() && slices.Contains(b.core.Voters(0), b.number)
}

// checkWaits samples the broker's waits.
func (b *broker) checkWaits(now int64) {
	w := &b.waits
	w.seen, w.previous, w.next = w.previous[:0], w.seen, 0
	if !b.mustGetOn() {
		return
	}
	b.core.ReportWaits(func(x core.Wait) { b.checkWait(now, x) })
	for _, r := range w.requests {
		b.checkWait(now, core.RequestWait(r))
	}
}

func (b *broker) checkWait(now int64, x core.Wait) {
	since := b.waits.since(now, x)
	b.waits.seen = append(b.waits.seen, sighting{x, since})
	if x.IsSnapshot {
		b.waits.fetchedAt = max(b.waits.fetchedAt, since)
	}
	if waited := now - max(since, b.excusedUntil(x)); waited > x.Bound {
		b.reportViolation(now, &invariant.Breach{Name: invariant.BoundedWaits, Detail: fmt.Sprintf(
			"%s has waited for %s for %d ms without progress, and no fault explains that", b.name, describeWait(x), waited/millisecond)})
	}
}

func describeWait(x core.Wait) string {
	if r, ok := x.Owner.(*step.Request); ok {
		return fmt.Sprintf("%s (%s)", x.Reason, describeEvent(&step.Event{Kind: step.EvRequest, Request: r}))
	}
	if x.Where != "" {
		return x.Reason + " (topic " + x.Where + ")"
	}
	return x.Reason
}

// noteRequest starts the wait of a request that the core is about to get. A pull waits for as long as
// its client wants.
func (b *broker) noteRequest(r *step.Request) {
	if r.Kind != step.ReqPull {
		b.waits.requests = append(b.waits.requests, r)
	}
}

// checkReply ends the wait of a request. A cluster that has long been undisturbed must know the outcome.
func (b *broker) checkReply(now int64, id step.RequestID, reply *step.Reply) {
	i := slices.IndexFunc(b.waits.requests, func(r *step.Request) bool { return r.ID == id })
	if i < 0 {
		return
	}
	x := core.RequestWait(b.waits.requests[i])
	b.waits.requests = slices.Delete(b.waits.requests, i, i+1)
	if calm := now - b.excusedUntil(x); reply.Code == "QUORUM_LOST" && calm > x.Bound && b.mustGetOn() && !b.stopping {
		b.reportViolation(now, &invariant.Breach{Name: invariant.BoundedWaits, Detail: fmt.Sprintf(
			"%s has given up waiting for %s, although it has had no fault for %d ms: %s", b.name, describeWait(x), calm/millisecond, reply.Text)})
	}
}
