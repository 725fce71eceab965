package faults

import (
	"fmt"
	"slices"

	"pestle/history"
)

// Settle is the time a plan keeps free between the end of a fault and the next
// quiet window, the end of chaos or the next fault on the same target: the
// restarted process has to come up and its clients have to find it again.
const Settle = second

// Margin is the part of Settle that the Scheduler insists on when it carries
// the plan out. The rest is what a fault may be late before it has to move to
// the other side of a quiet window.
const Margin = 400 * millisecond

// Clearance is how long after a quiet window a fault can begin at the earliest.
// Worlds look at the clock in steps, and one that finds the end of the window
// and a fault in the same step must not spoil the window.
const Clearance = 20 * millisecond

// Never stands for a moment that did not come.
const Never = int64(-1)

// Seek is how long a fault on a selector waits before it looks again for whom
// it stands for.
const Seek = 20 * millisecond

// Scheduler decides when each fault of a plan is due. It is told what happened
// and what became of the faults it handed out; all times are nanoseconds since
// the start of chaos and must not go back.
//
// A fault that is due waits while its target is under another fault, while too
// many brokers are away (Fault.Away), and while it could not be over Margin
// before the next quiet window. It is dropped when there is no room left before
// the end of chaos.
//
// A fault on a selector holds nobody while it waits. When it is due, Seeks says
// so, the world tells by Lead who leads, and Due returns the fault on the
// process that the selector stands for then; that process it holds. Where nobody
// leads, or that process is under another fault, it looks again Seek later.
type Scheduler struct {
	items    []item // by Ref
	quiet    []Window
	chaos    int64
	now      int64
	acks     int64
	attempts int64
	points   int // faults that wait for a point
	cluster  Cluster
	away     []string // brokers that do no work though no fault holds them any more
}

// item is one fault on its way. state only grows.
type item struct {
	fault     Fault
	state     state
	takesAway bool  // a broker
	due       int64 // known from armed on
	again     int64 // a fault on a selector looks again then
	unfound   bool  // nobody was whom its selector stands for, when it looked last
	passed    int64 // times that its point was passed
	asked     int64
	effective int64
	ended     int64
	note      string // for the journal
	reason    Reason // why it was missed, where its state does not show that
}

type state uint8

const (
	waiting  state = iota // its trigger has not come
	armed                 // due is known
	underway              // handed out, holds its target
	over                  // ended
	dropped               // no room left
)

// New returns the scheduler of faults that Validate accepts. It keeps no
// reference to its arguments.
func New(faults []Fault, quiet []Window, chaos int64) *Scheduler {
	s := &Scheduler{quiet: append([]Window(nil), quiet...), chaos: chaos}
	for _, f := range faults {
		it := item{fault: f, takesAway: takesAway(f), due: Never, asked: Never, effective: Never, ended: Never}
		switch after := f.Anchor.After; {
		case after == nil:
			it.state, it.due = armed, f.Anchor.At
		case after.Point != "":
			s.points++
		}
		s.items = append(s.items, it)
	}
	return s
}

// LeaveOut takes a fault out of the schedule, and whatever waits for it.
func (s *Scheduler) LeaveOut(ref int, why string) {
	s.items[ref-1].state, s.items[ref-1].note = dropped, "left out: "+why
	s.items[ref-1].reason = ReasonUnsupported
	for i := range s.items {
		if it := &s.items[i]; it.state == waiting && it.fault.Anchor.After.Fault == ref {
			it.state, it.note = dropped, fmt.Sprintf("left out: it waits for fault %d, which is left out", ref)
			it.reason = ReasonTriggerNotReached
		}
	}
}

// Observe counts what triggers wait for, and tells whether one of them has come.
// It wants every event from the start of chaos on; other events than attempts
// and acks change nothing.
func (s *Scheduler) Observe(now int64, e history.Event) (came bool) {
	s.tick(now)
	switch e.Ev {
	case history.Ack:
		s.acks++
	case history.Attempt:
		s.attempts++
	default:
		return false
	}
	for i := range s.items {
		it := &s.items[i]
		if it.state != waiting {
			continue
		}
		after := it.fault.Anchor.After
		if after.Acks > 0 && s.acks >= after.Acks || after.Attempts > 0 && s.attempts >= after.Attempts {
			it.state, it.due, came = armed, now+after.Delay, true
		}
	}
	return came
}

// Point counts that a process passed a point of the table Points, for the
// faults that wait for it, and tells whether that was it for one of them. It
// costs next to nothing when none waits.
func (s *Scheduler) Point(now int64, process, name string) (came bool) {
	s.tick(now)
	if s.points == 0 {
		return false
	}
	for i := range s.items {
		it := &s.items[i]
		if it.state != waiting || it.fault.Anchor.After.Point != name {
			continue
		}
		if of := it.fault.Anchor.After.Process; of != AnyProcess && of != process {
			continue
		}
		if it.passed++; it.passed == it.fault.Anchor.After.Count {
			it.state, it.due, came = armed, now+it.fault.Anchor.After.Delay, true
			s.points--
		}
	}
	return came
}

// Seeks tells whether Due has to know who leads: a fault on a selector could
// begin now.
func (s *Scheduler) Seeks(now int64) bool {
	s.tick(now)
	for i := range s.items {
		it := &s.items[i]
		if it.state != armed || it.due > now || it.again > now || !it.fault.selects() {
			continue
		}
		if at, ok := s.room(now, it.fault); ok && at == now && !s.busy(it.fault) {
			return true
		}
	}
	return false
}

// Lead tells what the target looks like, for the next call of Due.
func (s *Scheduler) Lead(c Cluster) { s.cluster = c }

// Away tells which brokers do no work although no fault holds them any more:
// those that are being started.
func (s *Scheduler) Away(brokers []string) { s.away = brokers }

// Room returns the moment until which faults may be active: Margin before the
// next quiet window or the end of chaos.
func (s *Scheduler) Room(now int64) int64 {
	for _, w := range s.quiet {
		if w.To > now {
			return w.From - Margin
		}
	}
	return s.chaos - Margin
}

// Due returns the faults to begin now, in the order they became due. Each is
// returned once, on processes in the place of selectors, and holds its target
// until Ended.
func (s *Scheduler) Due(now int64) []Fault {
	s.tick(now)
	var out []Fault
	for {
		it := s.next(now)
		if it == nil {
			s.cluster = Cluster{}
			return out
		}
		it.state, it.asked = underway, now
		it.fault, _ = Resolve(it.fault, s.cluster)
		out = append(out, it.fault)
	}
}

// next returns the fault that became due first among those that can begin
// now, and drops those that never can again.
func (s *Scheduler) next(now int64) *item {
	var first *item
	for i := range s.items {
		it := &s.items[i]
		if it.state != armed || it.due > now || it.again > now {
			continue
		}
		at, ok := s.room(now, it.fault)
		switch {
		case !ok:
			it.state = dropped
		case at > now || !s.free(it, now):
		case first == nil || it.due < first.due:
			first = it
		}
	}
	return first
}

// free tells whether nothing holds the target of a fault that is due. One on a
// selector that is not free looks again later.
func (s *Scheduler) free(it *item, now int64) bool {
	f, found := Resolve(it.fault, s.cluster)
	it.unfound = !found
	if found && !s.busy(f) {
		return true
	}
	if it.fault.selects() {
		it.again = now + Seek
	}
	return false
}

// Next returns the moment at which Due may have something to return, if
// nothing is reported until then. Without one, ok is false.
func (s *Scheduler) Next() (deadline int64, ok bool) {
	for i := range s.items {
		it := &s.items[i]
		if it.state != armed || s.busy(it.fault) {
			continue
		}
		at, fits := s.room(max(it.due, it.again, s.now), it.fault)
		if fits && (!ok || at < deadline) {
			deadline, ok = at, true
		}
	}
	return deadline, ok
}

// Effective reports that the fault took effect; faults that wait for it are
// armed. It panics when the fault is not underway.
func (s *Scheduler) Effective(ref int, now int64) {
	it := s.underway(ref, now)
	it.effective = now
	for i := range s.items {
		w := &s.items[i]
		if w.state == waiting && w.fault.Anchor.After.Fault == ref {
			w.state, w.due = armed, now+w.fault.Anchor.After.Delay
		}
	}
}

// Ended reports that nothing is done to the target any more, and what is to be
// said of it; without Effective before, that the fault changed nothing. It panics
// when the fault is not underway.
func (s *Scheduler) Ended(ref int, now int64, note string) {
	it := s.underway(ref, now)
	it.state, it.ended, it.note = over, now, note
}

// Missed is Ended for a fault that could not be injected, with the reason.
func (s *Scheduler) Missed(ref int, now int64, reason Reason) {
	s.Ended(ref, now, reason.Sentence())
	s.items[ref-1].reason = reason
}

func (s *Scheduler) underway(ref int, now int64) *item {
	s.tick(now)
	if ref < 1 || ref > len(s.items) || s.items[ref-1].state != underway {
		panic(fmt.Sprintf("faults: report about fault %d, which is not underway", ref))
	}
	return &s.items[ref-1]
}

func (s *Scheduler) tick(now int64) {
	if now < s.now {
		panic(fmt.Sprintf("faults: time went back from %d to %d ns", s.now, now))
	}
	s.now = now
}

// busy says whether f has to wait: another fault holds its target, or too many
// brokers are away.
func (s *Scheduler) busy(f Fault) bool {
	for i := range s.items {
		o := &s.items[i]
		if o.state == underway && o.fault.Target == f.Target && !Together(o.fault.Kind, f.Kind) {
			return true
		}
	}
	return s.crowded(f)
}

// crowded says whether so many other brokers are away that f would take one too
// many.
func (s *Scheduler) crowded(f Fault) bool {
	if f.Away == 0 {
		return false
	}
	var away []string
	add := func(broker string) {
		if broker != f.Target && !slices.Contains(away, broker) {
			away = append(away, broker)
		}
	}
	for i := range s.items {
		if o := &s.items[i]; o.state == underway && o.takesAway {
			add(o.fault.Target)
		}
	}
	for _, broker := range s.away {
		add(broker)
	}
	return len(away) >= f.Away
}

// takesAway tells whether a fault takes a broker away.
func takesAway(f Fault) bool {
	spec, _ := Find(f.Kind)
	role, _ := TargetRole(f.Target)
	return spec.TakesAway && role == Broker
}

// room returns the first moment from t on at which f can begin and be over
// Margin before the next quiet window and the end of chaos.
func (s *Scheduler) room(t int64, f Fault) (int64, bool) {
	for _, w := range s.quiet {
		if t < w.To+Clearance && t+f.For+Margin > w.From {
			t = w.To + Clearance
		}
	}
	return t, t+f.For+Margin <= s.chaos
}

// Entries returns the journal so far, by Ref. A fault that had no effect
// says why in its Note, and others what shows it.
func (s *Scheduler) Entries() []Entry {
	out := make([]Entry, 0, len(s.items))
	for i := range s.items {
		out = append(out, s.entry(&s.items[i]))
	}
	return out
}

func (s *Scheduler) entry(it *item) Entry {
	e := Entry{
		Ref: it.fault.Ref, Kind: it.fault.Kind, Target: it.fault.Target,
		Asked: it.asked, Effective: it.effective, Ended: it.ended, Note: it.note,
	}
	if it.effective != Never {
		e.Lateness = it.effective - it.due
		return e
	}
	if e.Reason = s.whyMissed(it); e.Note == "" && it.state != underway {
		e.Note = e.Reason.Sentence()
	}
	return e
}

// whyMissed returns why a fault has not taken effect so far.
func (s *Scheduler) whyMissed(it *item) Reason {
	switch {
	case it.reason != "":
		return it.reason
	case it.state == waiting:
		return ReasonTriggerNotReached
	case it.state == underway, it.state == over:
		return ReasonNoEffect
	case it.state == armed && it.due <= s.now && s.crowded(it.fault):
		return ReasonTooManyAway
	case it.unfound:
		return ReasonNoSelectorMatch
	case it.state == armed && s.busy(it.fault):
		return ReasonTargetBusy
	case it.state == armed && it.due > s.now:
		return ReasonNotDue
	}
	return ReasonNoTimeLeft
}
