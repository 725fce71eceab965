package checker

import (
	"math/bits"
	"slices"

	"pestle/faults"
	"pestle/history"
)

// This file and fault_log.go track disruptions, such as faults, exits and lost connections,
// that can justify an anomaly like a redelivery. A disruption applies only to the affected
// process or link, and only for as long as it can have an effect. Each redelivery needs a
// disruption after the previous delivery, so that one cause cannot explain two.

// noticeLag is the longest time, in nanoseconds, by which a cause may be recorded after its
// effect. For example, a broker may redeliver a dead consumer's messages before the harness
// records the exit or the client notices the lost connection.
const noticeLag = 1_000_000_000

// failoverLag is the longest time, in nanoseconds, by which a cause may be recorded after
// its effect when leadership changes. The new leader can deliver before the isolated old
// leader steps down and closes its connections, or before the client times out.
const failoverLag = 5_000_000_000

// settleTime is the time after which a consumer's FIN counts as durable if no fault or
// disconnect is recorded, in nanoseconds. It exceeds the 2.5 seconds that a client may need
// to notice that it sent the FIN on a dead connection.
const settleTime = 3_000_000_000

// disruption is a bit set of the kinds of disruption that can affect a process or a link
// between a client and a broker.
type disruption uint8

const (
	gone         disruption = 1 << iota // A fault terminated the process.
	lost                                // The process exited or the connection closed; this may be noticed late.
	stalled                             // The process is alive but makes little or no progress.
	networkFault                        // Network traffic is dropped, delayed or truncated.
	badDisk                             // Disk operations fail or are slow.
	dataDamaged                         // Stored data may be corrupt or lost.
	badClock
	resting // A consumer deliberately accepts no messages.

	disruptionKinds = iota
	anyDisruption   = 1<<disruptionKinds - 1

	// causesRedelivery is the set of disruptions that can cause a redelivery.
	causesRedelivery = gone | lost | stalled | networkFault | badClock
)

// disruptionOf returns the disruption that a fault of the given kind causes.
func disruptionOf(kind string) disruption {
	switch {
	case ends(kind):
		return gone
	case faults.Kind(kind) == faults.Reset: // Both ends of the connection see a reset.
		return lost
	}
	spec, _ := faults.Find(faults.Kind(kind))
	switch spec.Class {
	case faults.OfNetwork:
		return networkFault
	case faults.OfDisk:
		return badDisk
	case faults.OfMedia:
		return dataDamaged
	case faults.OfClock:
		return badClock
	}
	return stalled
}

// ends reports whether a fault of the given kind terminates its process.
func ends(kind string) bool {
	switch faults.Kind(kind) {
	case faults.Kill, faults.OutOfMemory, faults.Stop, faults.PowerLoss, faults.Wipe, faults.Replace:
		return true
	}
	return false
}

// record tracks the current and past disruptions of one process or link.
type record struct {
	active [disruptionKinds]int
	over   [disruptionKinds]int64 // End time of the latest disruption of each kind, plus 1; 0 if none.
	silent *fault                 // Active fault that should stop all activity of the process or link; nil if there is none.

	changing bool // Whether the broker is joining or leaving the cluster.
}

func (r *record) begin(t disruption) { r.active[bits.TrailingZeros8(uint8(t))]++ }

// end records the end of a disruption. noEffect means that it never took effect.
func (r *record) end(t disruption, now int64, noEffect bool) {
	r.active[bits.TrailingZeros8(uint8(t))]--
	if !noEffect {
		r.recordInstant(t, now)
	}
}

// recordInstant records an instantaneous disruption.
func (r *record) recordInstant(t disruption, now int64) { r.extendUntil(t, now) }

// extendUntil records that a disruption lasts at least until the given time.
func (r *record) extendUntil(t disruption, until int64) {
	over := &r.over[bits.TrailingZeros8(uint8(t))]
	*over = max(*over, until+1)
}

// recordInstant records an instantaneous disruption in the given record and in the run-wide
// record.
func (r *run) recordInstant(on *record, t disruption) {
	on.recordInstant(t, r.now)
	r.anywhere.recordInstant(t, r.now)
}

// since reports whether any of the given disruptions was active at or after time t.
func (r *record) since(t int64, of disruption) bool {
	t = max(t, 0) // A simulated clock starts at 0.
	for i := range r.active {
		if of>>i&1 == 1 && (r.active[i] > 0 || r.over[i] > t) {
			return true
		}
	}
	return false
}

// records holds the disruptions (faults, exits, disconnects) of each broker, indexed by
// broker number. The element at index anyBroker applies to every broker.
type records []*record

func (l *records) of(broker int) *record {
	*l = grown(*l, broker)
	if (*l)[broker] == nil {
		(*l)[broker] = &record{}
	}
	return (*l)[broker]
}

func (l records) since(broker int, t int64, of disruption) bool {
	for i, r := range l {
		if r != nil && maybeSameBroker(i, broker) && r.since(t, of) {
			return true
		}
	}
	return false
}

// over returns the latest end time of any broker's disruption, ignoring those still active.
func (l records) over() (t int64) {
	for _, r := range l {
		if r != nil {
			t = max(t, slices.Max(r.over[:])-1)
		}
	}
	return t
}

// deliveryPath is the route of a delivery: a broker, a consumer and the link between them.
// It also holds the time from which faults on that route matter.
type deliveryPath struct {
	by     *consumer
	broker int
	since  int64
}

// pathDisrupted reports whether any of the given disruptions affected the broker, its
// leader, the link or the consumer of any of the paths.
func (r *run) pathDisrupted(ways []deliveryPath, of disruption) bool {
	for _, w := range ways {
		if w.by.since(w.since, of) || w.by.links.since(w.broker, w.since, of) || r.sourceDisrupted(w.broker, w.since, of) {
			return true
		}
	}
	return false
}

// pendingViolations is a time-ordered queue of suspected violations. Each is dropped if,
// before its deadline, the history shows a fault on the broker, consumer or link involved.
type pendingViolations []pendingViolation

type pendingViolation struct {
	until     int64 // Deadline for recording a disruption that justifies the violation.
	ways      []deliveryPath
	of        disruption // Kinds of disruption that justify the violation.
	violation Violation
}

func (d *pendingViolations) add(until int64, ways []deliveryPath, of disruption, violation Violation) {
	*d = append(*d, pendingViolation{until, ways, of, violation})
}

// settle removes the suspected violations whose deadline has passed. It reports those that
// no fault explains as findings, and returns the number of the others.
func (d *pendingViolations) settle(r *run, found *findings) (excused int64) {
	n := 0
	for n < len(*d) && r.now > (*d)[n].until {
		n++
	}
	past := (*d)[:n]
	*d = (*d)[n:]
	return past.report(r, found)
}

func (d pendingViolations) report(r *run, found *findings) (excused int64) {
	for _, x := range d {
		if r.pathDisrupted(x.ways, x.of) {
			excused++
		} else {
			found.add(x.violation)
		}
	}
	return excused
}

// streamDisrupted reports whether any consumer of the channel s, its link or a broker was
// disrupted at or after time t. If the broker of conn has been leader since t, and no
// other broker can have had the channel's messages, other brokers are ignored.
func (r *run) streamDisrupted(s *stream, conn *connection, t int64, of disruption) bool {
	leader := anyBroker
	if conn.steadySince(t) && !r.leadership.relays() {
		leader = conn.broker
	}
	for _, by := range s.consumers {
		if by.since(t, of) || by.links.since(leader, t, of) {
			return true
		}
	}
	return r.sourceDisrupted(leader, t, of)
}

// leaseOver reports whether a message received at time t may have timed out by the given
// end time. The broker starts the timeout when it sends the message, which is earlier than
// t. With real processes, up to a quarter of the timeout is allowed for that difference.
func (r *run) leaseOver(t, end int64) bool { return end >= r.leaseEnd(t) }

// leaseEnd returns the earliest time for which leaseOver is true.
func (r *run) leaseEnd(t int64) int64 {
	if !r.cfg.Exact {
		t -= min(noticeLag, r.lease()/4)
	}
	return t + r.lease()*9/10
}

// lease returns the message timeout. If the plan has none, it returns one second, the
// shortest timeout that systems support.
func (r *run) lease() int64 {
	if r.cfg.MsgTimeout > 0 {
		return r.cfg.MsgTimeout
	}
	return 1_000_000_000
}

// stallDetector detects when the test machine freezes, because of overload or suspension.
// The harness writes a heartbeat event every 200 ms, so a gap of a second means a freeze.
// Deadlines are extended by the length of such gaps. Detection is off if the history has no
// heartbeats.
type stallDetector struct {
	harness string // Name of the source that writes the phase events.
	ticks   bool   // Whether the harness has written a heartbeat event.
	last    int64  // Time of the harness's latest event.
	total   int64  // Total machine stall time so far, in ns.
}

// longestGap is the gap between two harness events, in nanoseconds, at which the machine
// counts as stalled.
const longestGap = int64(1e9)

// observe reports whether e ends a machine stall.
func (s *stallDetector) observe(e *history.Event) bool {
	if e.Ev == history.Phase {
		s.harness = e.Src
	}
	if e.Src != s.harness {
		return false
	}
	gap := e.T - s.last
	stood := s.ticks && gap >= longestGap
	if stood {
		s.total += gap
	}
	s.last = e.T
	s.ticks = s.ticks || e.Ev == history.Note && e.What == history.NoteTick
	return stood
}
