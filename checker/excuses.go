package checker

import (
	"math/bits"
	"slices"

	"pestle/faults"
	"pestle/history"
)

// What excuses a target stands here and in fault_log.go. An excuse is evidence: it
// holds for the process or the link that was touched, and for no longer than
// it can have had an effect. A redelivery needs one that is younger than the
// delivery before it, so that no cause explains two.

// noticeLag is how long after it had its consequence a cause may be recorded,
// in nanoseconds. A broker returns a dead consumer's messages at once, and
// another consumer may have them before the harness has seen the process
// gone, or the first has read that its connection is lost.
const noticeLag = 1_000_000_000

// failoverLag is the same after a failover: the new leader delivers before the
// old one, which hears of nothing, has missed its majority and closed its
// connections, or the client has given up on it.
const failoverLag = 5_000_000_000

// settleTime is how long after a finish it is durable, if nothing is noted to be
// wrong, in nanoseconds. The client may have sent it over a connection that the
// broker knows to be dead, and hear nothing for 2.5 seconds until it knows, too.
const settleTime = 3_000_000_000

// trouble is a set of things that can be wrong with a process, or with the
// link between a client and a broker.
type trouble uint8

const (
	gone    trouble = 1 << iota // a fault ended the process
	lost                        // the process ended, or the connection was lost, as was noticed maybe later
	stalled                     // the process lives and does little or nothing
	severed                     // what it sends or should get is lost, late or torn
	badDisk                     // operations on its disk fail or take long
	harmed                      // what it had stored may be wrong or lost
	badClock
	resting // a consumer takes nothing, by its own will

	kindsOfTrouble = iota
	anything       = 1<<kindsOfTrouble - 1

	// returning is the trouble that brings back what was delivered.
	returning = gone | lost | stalled | severed | badClock
)

// troubleOf is what a fault of the kind is for what it touches.
func troubleOf(kind string) trouble {
	switch {
	case ends(kind):
		return gone
	case faults.Kind(kind) == faults.Reset: // both ends are told
		return lost
	}
	spec, _ := faults.Find(faults.Kind(kind))
	switch spec.Class {
	case faults.OfNetwork:
		return severed
	case faults.OfDisk:
		return badDisk
	case faults.OfMedia:
		return harmed
	case faults.OfClock:
		return badClock
	}
	return stalled
}

// ends reports that a fault of the kind is the end of its process.
func ends(kind string) bool {
	switch faults.Kind(kind) {
	case faults.Kill, faults.OutOfMemory, faults.Stop, faults.PowerLoss, faults.Wipe, faults.Replace:
		return true
	}
	return false
}

// record is what was wrong with one thing, and when.
type record struct {
	active [kindsOfTrouble]int
	over   [kindsOfTrouble]int64 // when the last one was over, plus 1; 0: there was none
	silent *fault                // an active one under which it can do nothing
}

func (r *record) begin(t trouble) { r.active[bits.TrailingZeros8(uint8(t))]++ }

// end notes that one is over; void says that there was none.
func (r *record) end(t trouble, now int64, void bool) {
	r.active[bits.TrailingZeros8(uint8(t))]--
	if !void {
		r.met(t, now)
	}
}

// met notes something that took no time.
func (r *record) met(t trouble, now int64) { r.lasts(t, now) }

// lasts notes one that will be over then, if none is over later.
func (r *record) lasts(t trouble, until int64) {
	over := &r.over[bits.TrailingZeros8(uint8(t))]
	*over = max(*over, until+1)
}

// met notes something that took no time.
func (r *run) met(on *record, t trouble) {
	on.met(t, r.now)
	r.anywhere.met(t, r.now)
}

// since reports that one of the troubles lasted at t, or came later.
func (r *record) since(t int64, of trouble) bool {
	t = max(t, 0) // a simulated clock begins there
	for i := range r.active {
		if of>>i&1 == 1 && (r.active[i] > 0 || r.over[i] > t) {
			return true
		}
	}
	return false
}

// records are by broker. Those of anyBroker concern each of them.
type records []*record

func (l *records) of(broker int) *record {
	*l = grown(*l, broker)
	if (*l)[broker] == nil {
		(*l)[broker] = &record{}
	}
	return (*l)[broker]
}

func (l records) since(broker int, t int64, of trouble) bool {
	for i, r := range l {
		if r != nil && concerns(i, broker) && r.since(t, of) {
			return true
		}
	}
	return false
}

// over is when the last trouble of any broker was over that is not active.
func (l records) over() (t int64) {
	for _, r := range l {
		if r != nil {
			t = max(t, slices.Max(r.over[:])-1)
		}
	}
	return t
}

// way is that of a delivery, since some time: from a broker to a consumer.
type way struct {
	by     *consumer
	broker int
	since  int64
}

// troubled reports that something was wrong on one of the ways.
func (r *run) troubled(ways []way, of trouble) bool {
	for _, w := range ways {
		if w.by.since(w.since, of) || w.by.links.since(w.broker, w.since, of) || r.troubles.since(w.broker, w.since, of) {
			return true
		}
	}
	return false
}

// doubts are breaches, by time, unless it is noticed later that something was
// wrong on the way.
type doubts []doubt

type doubt struct {
	until  int64 // nothing that is noticed then excuses it any more
	ways   []way
	of     trouble // that excuses it
	breach Violation
}

func (d *doubts) add(until int64, ways []way, of trouble, breach Violation) {
	*d = append(*d, doubt{until, ways, of, breach})
}

// settle takes out those that are past their time, adds the breaches to found
// and returns how many were excused.
func (d *doubts) settle(r *run, found *findings) (excused int64) {
	n := 0
	for n < len(*d) && r.now > (*d)[n].until {
		n++
	}
	past := (*d)[:n]
	*d = (*d)[n:]
	return past.judge(r, found)
}

func (d doubts) judge(r *run, found *findings) (excused int64) {
	for _, x := range d {
		if r.troubled(x.ways, x.of) {
			excused++
		} else {
			found.add(x.breach)
		}
	}
	return excused
}

// disturbed reports that something was wrong on the way of what comes to the
// stream over conn now, or of an earlier delivery of it to any of the stream's
// consumers, at t or later. Brokers that surely have not led since do not matter.
func (r *run) disturbed(s *stream, conn *connection, t int64, of trouble) bool {
	leader := anyBroker
	if conn.steadySince(t) {
		leader = conn.broker
	}
	for _, by := range s.consumers {
		if by.since(t, of) || by.links.since(leader, t, of) {
			return true
		}
	}
	return r.troubles.since(leader, t, of)
}

// leaseOver reports that the lease of a delivery that came at t can have run
// out at end. The broker counts from when it sent it, by its own clock: where
// time is real, a busy disk or processor may have held it up on its way, but not for
// most of the lease.
func (r *run) leaseOver(t, end int64) bool {
	if !r.cfg.Exact {
		t -= min(noticeLag, r.lease()/4)
	}
	return end >= t+r.lease()*9/10
}

// lease is how long a delivery is leased; where the plan does not say it, a
// second is the least that a system knows.
func (r *run) lease() int64 {
	if r.cfg.MsgTimeout > 0 {
		return r.cfg.MsgTimeout
	}
	return 1_000_000_000
}

// standstill notices when the machine of a run stood still: overloaded, or
// suspended. The harness, which nothing is done to, writes a line at least every
// 200 ms, so a gap of a second in its lines is one in which nobody can be
// expected to have done anything: a second without excuses a second. A history
// whose harness writes no ticks tells nothing of it.
type standstill struct {
	harness string // who announces the phases
	ticks   bool   // it has written one
	last    int64  // time of its last line
	total   int64  // for how long the machine stood still so far
}

// longestGap is how far apart two lines of the harness are at the most, in
// nanoseconds, on a machine that keeps up.
const longestGap = int64(1e9)

// observe reports that the machine stood still until e.
func (s *standstill) observe(e *history.Event) bool {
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
