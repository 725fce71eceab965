package faults

import (
	"fmt"
	"slices"

	"pestle/history"
	"pestle/internal/filepoint"
)

// Settle is the gap that a plan leaves after a fault, before the next quiet (fault-free)
// window, the end of the chaos phase or the next fault on the same target. It lets a
// restarted process come up and its clients reconnect.
const Settle = second

// Margin is the minimum time between the end of a fault and the next fault-free window. A
// fault that starts too late to leave this gap is postponed until after the window. Plans
// leave a longer gap (Settle), so that small delays do not matter.
const Margin = 400 * millisecond

// Clearance is the minimum time between the end of a fault-free window and the start of a
// fault. Without it, both could happen in one poll of the clock and appear to overlap.
const Clearance = 20 * millisecond

// Never is the timestamp of an event that did not happen.
const Never = int64(-1)

// Seek is the retry interval for a fault whose target, such as "leader", matches no
// available process.
const Seek = 20 * millisecond

// MaxAim is the largest Fault.Aim.
const MaxAim = second

// aimTolerance is how late an aimed fault may start. After that, it waits for another send.
const aimTolerance = 20 * millisecond

// Scheduler decides when each fault of a plan is due. The caller reports workload events
// and the progress of started faults. All times are nanoseconds since the start of the
// chaos phase and must not decrease.
//
// A due fault is postponed while its target has another active fault, while too many
// brokers are unavailable (Fault.Away), or while it could not end Margin before the next
// quiet window. It is dropped when it no longer fits into the chaos phase.
//
// A fault on a selector reserves no process while it waits. When it is due, Seeks returns
// true, the caller supplies the current leaders with Lead, and Due returns the fault with
// the selector resolved. If there is no leader, or the process has another active fault,
// the Scheduler retries after Seek.
//
// An operation (see IsOperation) waits only for earlier operations, and occupies no target.
// While one of its steps needs a broker, the caller reserves that broker with Reserve.
type Scheduler struct {
	items    []item // one per fault, indexed by Ref-1
	quiet    []Window
	chaos    int64
	now      int64
	acks     int64
	attempts int64
	points   int // number of faults waiting for a broker to pass a named point in its code
	cluster  Cluster
	away     []string // brokers that are still unavailable although their fault has ended
	reserved string   // broker that gets no new faults, because a procedure such as an upgrade is restarting or stopping it

	initialSize, size int // number of brokers at the start and now; both 0 until Resize is called
}

// item tracks the progress of one fault. Its state only moves forward.
type item struct {
	fault      Fault
	state      state
	takesAway  bool  // the fault makes a broker unavailable
	due        int64 // when the fault is due; set once its trigger has fired
	retryAt    int64 // when to try again to find the broker for a target such as "leader"
	aimedAt    int64 // when a fault with an Aim is to start; 0 until it has seen a send
	unresolved bool  // a target such as "leader" matched no broker on the last try
	passed     int64 // how often the triggering point in the broker's code has been passed
	asked      int64
	effective  int64
	ended      int64
	note       string  // text for Entry.Note
	reason     Reason  // why the fault did not take effect, if state does not imply it
	roles      Cluster // the leaders when the fault started

	file *fileWatch // nil unless the trigger is a file operation
}

// awaitsSend reports whether the fault has an Aim, and no send to aim at. A fault on a selector
// keeps its first aim, because finding the leader may always take longer than the tolerance.
func (it *item) awaitsSend(now int64) bool {
	return it.fault.Aim > 0 && (it.aimedAt == 0 || now > it.aimedAt+aimTolerance && !it.fault.hasSelector())
}

type state uint8

const (
	waiting  state = iota // the fault's trigger has not fired
	armed                 // the fault's due time is known
	underway              // the fault has started, and blocks other faults on its target
	over                  // the fault has ended
	dropped               // the fault was left out or no longer fits into the chaos phase
)

// New returns a Scheduler for faults, which must have passed Validate. It keeps no
// reference to its arguments.
func New(faults []Fault, quiet []Window, chaos int64) *Scheduler {
	s := &Scheduler{quiet: append([]Window(nil), quiet...), chaos: chaos}
	for _, f := range faults {
		it := item{fault: f, takesAway: takesAway(f), due: Never, asked: Never, effective: Never, ended: Never}
		switch after := f.Anchor.After; {
		case after == nil:
			it.state, it.due = armed, f.Anchor.At
		case f.AtFilePoint():
			it.file = s.newFileWatch(f, faults)
			s.points++
		case after.Point != "":
			s.points++
		}
		s.items = append(s.items, it)
	}
	return s
}

// LeaveOut removes a fault from the schedule, along with the faults that it would trigger.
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

// Observe counts publish attempts and acks, and reports whether e fired a fault's trigger.
// The caller must pass every event from the start of the chaos phase. Other event types are
// ignored.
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
		if it.state == armed && it.due <= now && e.Ev == history.Attempt && it.awaitsSend(now) {
			it.aimedAt, came = now+it.fault.Aim, true
		}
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

// Point records that a broker passed the named point in its code (see Points), and reports
// whether this fired a fault's trigger. It is very cheap when no fault waits for a point.
//
// The name may also be a file operation that the broker is about to make, such as
// "rename a/b.log". The caller must then call DueAtCall.
func (s *Scheduler) Point(now int64, process, name string) (came bool) {
	s.tick(now)
	if s.points == 0 {
		return false
	}
	if filepoint.IsTrigger(name) {
		return s.countFileCall(process, name)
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

// Seeks reports whether a fault that targets a role, such as "leader", could start now. If
// so, the caller must supply the current leaders with Lead before it calls Due.
func (s *Scheduler) Seeks(now int64) bool {
	s.tick(now)
	for i := range s.items {
		it := &s.items[i]
		if it.state != armed || it.due > now || it.retryAt > now || !it.fault.hasSelector() || it.awaitsSend(now) || it.aimedAt > now {
			continue
		}
		if at, ok := s.earliestStart(now, it.fault); ok && at == now && !s.busy(it.fault) {
			return true
		}
	}
	return false
}

// Lead supplies the cluster's current leaders and members for the next call of Due.
func (s *Scheduler) Lead(c Cluster) { s.cluster = c }

// Away sets the brokers that are still starting, and so are unavailable although their
// fault has ended.
func (s *Scheduler) Away(brokers []string) { s.away = brokers }

// Reserve keeps new faults off a broker and counts it as unavailable, until the next call.
// "" reserves no broker.
func (s *Scheduler) Reserve(broker string) { s.reserved = broker }

// Resize records the cluster's planned and current numbers of brokers. The limit on
// unavailable brokers then follows the current size, except for faults that are meant to
// take down a majority.
func (s *Scheduler) Resize(initial, size int) { s.initialSize, s.size = initial, size }

// Room returns the time by which active faults must end: shortly (Margin) before the next
// fault-free window or the end of the chaos phase.
func (s *Scheduler) Room(now int64) int64 {
	for _, w := range s.quiet {
		if w.To > now {
			return w.From - Margin
		}
	}
	return s.chaos - Margin
}

// Due returns the faults to start now, in the order in which they became due. Targets such
// as "leader" are resolved to process names. Each fault is returned once, and blocks other
// faults on its target until Ended is called.
func (s *Scheduler) Due(now int64) []Fault {
	s.tick(now)
	var out []Fault
	for {
		it := s.next(now)
		if it == nil {
			s.cluster = Cluster{}
			return out
		}
		out = append(out, s.begin(it))
	}
}

// begin marks a fault as started, and returns it with its selectors resolved.
func (s *Scheduler) begin(it *item) Fault {
	it.state, it.asked, it.roles = underway, s.now, s.cluster
	if it.fault.Episode != 0 && it.fault.hasSelector() {
		s.fixRoles(it.fault.Episode)
	}
	it.fault, _ = Resolve(it.fault, s.cluster)
	return it.fault
}

// Overdue starts and returns the first operation that became due during the chaos phase but
// had no turn in it. Call it after that phase, while no operation is in progress. The
// operation's target may still be a selector.
func (s *Scheduler) Overdue(now int64) (f Fault, ok bool) {
	s.tick(now)
	var first *item
	for i := range s.items {
		it := &s.items[i]
		missedTurn := it.state == armed || it.state == dropped && it.reason == ""
		if IsOperation(it.fault.Kind) && missedTurn && it.due < s.chaos && (first == nil || it.due < first.due) {
			first = it
		}
	}
	if first == nil {
		return Fault{}, false
	}
	first.state, first.asked = underway, now
	return first.fault, true
}

// next returns the earliest due fault that can start now, or nil. It drops faults that no
// longer fit into the chaos phase.
func (s *Scheduler) next(now int64) *item {
	var first *item
	for i := range s.items {
		it := &s.items[i]
		if it.state != armed || it.due > now || it.retryAt > now {
			continue
		}
		at, ok := s.earliestStart(now, it.fault)
		switch {
		case !ok:
			it.state = dropped
		case at > now || it.awaitsSend(now) || it.aimedAt > now || !s.targetFree(it, now):
		case first == nil || it.due < first.due:
			first = it
		}
	}
	return first
}

// targetFree reports whether the target of a due fault exists and is not under another
// fault. If not, and the target is a role such as "leader", it schedules a retry.
func (s *Scheduler) targetFree(it *item, now int64) bool {
	f, found := Resolve(it.fault, s.cluster)
	it.unresolved = !found
	if found && !s.busy(f) {
		return true
	}
	if it.fault.hasSelector() {
		it.retryAt = now + Seek
	}
	return false
}

// Next returns the earliest time at which Due may return a fault, assuming no new events.
// ok is false if there is no such time.
func (s *Scheduler) Next() (deadline int64, ok bool) { return s.soonest(false) }

// NextOnBroker is like Next, for the faults that disturb a broker. Administrative faults do not count.
func (s *Scheduler) NextOnBroker() (deadline int64, ok bool) { return s.soonest(true) }

func (s *Scheduler) soonest(onBroker bool) (deadline int64, ok bool) {
	for i := range s.items {
		it := &s.items[i]
		if onBroker && (!it.fault.OnBroker() || IsAdmin(it.fault.Kind)) {
			continue
		}
		if it.state != armed || s.busy(it.fault) || it.awaitsSend(s.now) {
			continue
		}
		at, fits := s.earliestStart(max(it.due, it.retryAt, it.aimedAt, s.now), it.fault)
		if fits && (!ok || at < deadline) {
			deadline, ok = at, true
		}
	}
	return deadline, ok
}

// Effective records that a fault took effect, and schedules the faults that it triggers. It
// panics if the fault is not in progress.
func (s *Scheduler) Effective(ref int, now int64) {
	it := s.underway(ref, now)
	it.effective = now
	for i := range s.items {
		w := &s.items[i]
		if w.state == waiting && w.fault.Anchor.After.Fault == ref {
			w.state, w.due = armed, now+w.fault.Anchor.After.Delay
			if f, ok := Resolve(w.fault, it.roles); ok && w.fault.Anchor.After.SameRoles {
				w.fault = f
			}
		}
	}
}

// Ended records that a fault has ended, with a note for the run's fault log. If Effective
// was not called first, the fault is recorded as having had no effect. Ended panics if the
// fault is not in progress.
func (s *Scheduler) Ended(ref int, now int64, note string) {
	it := s.underway(ref, now)
	it.state, it.ended, it.note = over, now, note
}

// Missed ends a fault that could not be injected and records the reason.
func (s *Scheduler) Missed(ref int, now int64, reason Reason) {
	s.Ended(ref, now, reason.Sentence())
	s.items[ref-1].reason = reason
}

func (s *Scheduler) underway(ref int, now int64) *item {
	s.tick(now)
	if ref < 1 || ref > len(s.items) || s.items[ref-1].state != underway {
		panic(fmt.Sprintf("faults: the scheduler received a report about fault %d, which is not in progress", ref))
	}
	return &s.items[ref-1]
}

func (s *Scheduler) tick(now int64) {
	if now < s.now {
		panic(fmt.Sprintf("faults: time went back from %d to %d ns", s.now, now))
	}
	s.now = now
}

// busy reports whether f must wait because its target has another active fault or too many
// brokers are unavailable.
func (s *Scheduler) busy(f Fault) bool {
	if IsOperation(f.Kind) {
		return s.operationAhead(&s.items[f.Ref-1])
	}
	for i := range s.items {
		o := &s.items[i]
		if o.state == underway && o.fault.Target == f.Target && !mayJoin(f, o.fault) && !IsOperation(o.fault.Kind) {
			return true
		}
	}
	return f.Target == s.reserved || s.tooManyAway(f)
}

// mayJoin reports whether f may start while its target has the given active fault.
func mayJoin(f, active Fault) bool {
	return Together(active.Kind, f.Kind) || f.Overlap && Stacks(active.Kind, f.Kind)
}

// operationAhead reports whether the given operator procedure, such as an upgrade, must
// wait because another one is in progress or became due earlier.
func (s *Scheduler) operationAhead(it *item) bool {
	return slices.ContainsFunc(s.items, func(o item) bool {
		earlier := o.due < it.due || o.due == it.due && o.fault.Ref < it.fault.Ref
		return IsOperation(o.fault.Kind) && (o.state == underway || o.state == armed && earlier)
	})
}

// awayLimit returns how many brokers may be unavailable during f, or 0 for no limit.
func (s *Scheduler) awayLimit(f Fault) int {
	if s.size == s.initialSize || !takesAway(f) || f.Away > Expendable(s.initialSize) {
		return f.Away
	}
	return max(1, Expendable(s.size))
}

// tooManyAway reports whether starting f would make too many brokers unavailable.
func (s *Scheduler) tooManyAway(f Fault) bool {
	limit := s.awayLimit(f)
	if limit == 0 {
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
	if s.reserved != "" {
		add(s.reserved)
	}
	return len(away) >= limit
}

// takesAway reports whether f makes a broker unavailable.
func takesAway(f Fault) bool {
	spec, _ := Find(f.Kind)
	role, _ := TargetRole(f.Target)
	return spec.TakesAway && role == Broker
}

// earliestStart returns the first time, at or after t, at which f can start and still end
// safely before the next fault-free window. It also reports whether f would then end safely
// within the chaos phase.
func (s *Scheduler) earliestStart(t int64, f Fault) (int64, bool) {
	if f.isSequenced() {
		return t, true
	}
	for _, w := range s.quiet {
		if t < w.To+Clearance && t+f.For+Margin > w.From {
			t = w.To + Clearance
		}
	}
	return t, t+f.For+Margin <= s.chaos
}

// LastChance returns the latest time at which a fault can start. ok is false for operations
// and the faults of a group or an episode, which are never dropped for lack of time.
func (s *Scheduler) LastChance(ref int) (at int64, ok bool) {
	f := s.items[ref-1].fault
	at = s.chaos - f.For - Margin
	for _, w := range slices.Backward(s.quiet) {
		if at <= w.To+Margin { // a clock that stops here could reopen the window
			at = min(at, w.From-f.For-Margin)
		}
	}
	return at, at > 0 && !f.isSequenced() && !IsOperation(f.Kind)
}

// Needed reports whether a fault is due or has been triggered, and has not started, while no
// fault that can stand in for it has taken effect. That is one of its kind, and on a broker if it is.
func (s *Scheduler) Needed(ref int, now int64) bool {
	it := &s.items[ref-1]
	standsIn := func(o item) bool {
		return o.effective != Never && o.fault.Kind == it.fault.Kind && (o.fault.OnBroker() || !it.fault.OnBroker())
	}
	imminent := it.due <= now || it.fault.Anchor.After != nil
	return it.state == armed && imminent && !slices.ContainsFunc(s.items, standsIn)
}

// Entries returns the fault journal so far, ordered by Ref. Each Note gives evidence of the
// fault's effect, or says why it had none.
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
		if it.file != nil {
			e.Note = it.noteAtCall()
		}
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
	case it.file != nil && it.file.blocked != "":
		return it.file.blocked
	case it.state == waiting:
		return ReasonTriggerNotReached
	case it.state == underway, it.state == over:
		return ReasonNoEffect
	case it.state == armed && it.due <= s.now && s.tooManyAway(it.fault):
		return ReasonTooManyAway
	case it.unresolved:
		return ReasonNoSelectorMatch
	case it.state == armed && s.busy(it.fault):
		return ReasonTargetBusy
	case it.state == armed && it.due > s.now:
		return ReasonNotDue
	}
	return ReasonNoTimeLeft
}
