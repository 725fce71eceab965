package promise

import (
	"fmt"
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// leader follows one broker's delivery of one channel on one partition. It reads the replicated state
// from that broker, which can lag behind the tracker if its disk is slow or it has been deposed.
type leader struct {
	*Observer
	group     uint32
	expected  *partition
	partition *state.Partition
	channel   *state.Channel
	epoch     uint32
	index     uint64 // last entry whose removals are gone from records

	policy      state.Policy
	policySince int64 // on the group's clock; 0 if it has not changed under this leader
	wasOrdered  bool
	limitedAt   int64 // see wasLimited

	exact     bool           // the ledger could hold every attempt count when delivery started
	inherited uint64         // the channel's watermark when delivery started
	watermark uint64         // the watermark that the next progress entry must have
	records   table[*record] // the unfinished messages that have more than their initial state

	turns                []turn
	stall                stall
	owedExpiry, owedExit debt
	auditedAt            int64 // monotonic time
}

// phase is where a message is in its life on a channel.
type phase uint8

const (
	waiting   phase = iota
	assigned        // it has a consumer, but is not sent yet
	sent            // its consumer holds it
	abandoned       // its consumer has left, and it waits for its timeout
	returning       // it has come back, and has yet to get its delay
	dying           // it waits to become a dead letter
	moving          // the entry that makes it one is proposed
	done            // it is finished or has expired, which is not committed yet
)

func (p phase) String() string {
	return [...]string{"waiting", "about to be sent", "in flight", "waiting for its timeout", "owed a backoff", "dying", "becoming a dead letter", "done"}[p]
}

// record is a leader's state of one message.
type record struct {
	*message
	phase    phase
	eligible dueTime // when it joins the line
	attempts uint16
	most     uint16 // highest value of attempts
	exit     string // why it is done: a name from the broker's statistics
	unsaved  bool   // it has changed since the last progress entry
	lease
	failure
}

func leaderKey(partition, channel uint32) uint64 { return uint64(partition)<<32 | uint64(channel) }

func (l *leader) key() uint64 { return leaderKey(l.partition.ID, l.channel.ID) }

func (l *leader) name() string { return l.partition.Topic + "/" + l.channel.Name }

// blame reports a broken promise about a message.
func (l *leader) blame(name string, offset uint64, format string, args ...any) {
	l.fail(name, "message %d of %s on partition %d %s", offset, l.name(), l.partition.ID, fmt.Sprintf(format, args...))
}

// started begins to follow a channel. The broker's state may come from a checkpoint or a snapshot, so
// it is compared in full.
func (o *Observer) started(f *step.Fact) {
	g, actual := o.tracker.group(f.Group), o.actual.Group(f.Group)
	o.leaders.remove(leaderKey(f.Partition, f.Channel))
	p := g.partitions.get(uint64(f.Partition))
	if p == nil {
		return
	}
	if g.index == f.Index {
		e := entry{Observer: o, fact: f, group: g, after: actual}
		actual.Uncounted(func() { e.compareAll(p, f.Channel) })
	}
	l := &leader{Observer: o, group: f.Group, expected: p, partition: actual.Partition(p.id), policy: actual.PolicyOf(p.id, f.Channel)}
	l.channel = l.partition.Channel(f.Channel)
	l.epoch, l.inherited, l.watermark, l.wasOrdered = l.channel.Epoch, l.channel.Watermark, l.channel.Watermark, l.policy.Ordered
	l.exact = actual.Level >= state.Level5
	o.leaders.add(l)
	if p.limits.MaxBytes != 0 {
		p.estimateError(l.partition) // as of the first sweep
	}
	for offset, due := range l.channel.Due.From(0) {
		if x := l.record(offset); x != nil {
			l.inherit(x, due)
		}
	}
}

// inherit restores a message that an earlier leader has requeued.
func (l *leader) inherit(x *record, due int64) {
	x.eligible, x.scheduled = dueTime{clock: min(due, never)}, true
	if ch := l.expected.channels.get(uint64(l.channel.ID)); ch != nil && ch.progressAt(x.offset).due == due {
		x.eligible.true = ch.open.get(x.offset).retry.true
	}
	if failures, failed := l.channel.Failures.Get(x.offset); failed {
		x.retrying, x.failures, x.firstFailure = true, failures.Count, failures.First
	}
}

func (o *Observer) settingApplied(f *step.Fact) {
	x := state.SettingOf(f.Payload)
	if l := o.leaders.get(leaderKey(x.Partition, x.Channel)); l != nil {
		if policy := o.actual.Group(f.Group).PolicyOf(x.Partition, x.Channel); policy != l.policy {
			l.policy, l.policySince, l.wasOrdered = policy, f.Clock, l.wasOrdered || policy.Ordered
		}
	}
}

// catchUp forgets the messages that applied entries have removed. It returns false between a seek and
// the restart of delivery, when the broker only takes messages back.
func (l *leader) catchUp(f *step.Fact) bool {
	if l.index != f.Index {
		l.index = f.Index
		l.records = slices.DeleteFunc(l.records, func(x *record) bool { return !l.channel.Unfinished(x.offset) })
	}
	return l.epoch == l.channel.Epoch
}

// attemptsIn returns the number of deliveries that a message's replicated progress stands for.
func attemptsIn(x progress, m *message, watermark uint64) uint16 {
	if x.attempts == 0 && !x.unsent && (x.due != 0 || m.offset < watermark && m.due.clock == 0) {
		return 1
	}
	return x.attempts
}

// record returns the state of an unfinished message. If the rest of the cluster has already discarded
// the message, it stops following the channel and returns nil.
func (l *leader) record(offset uint64) *record {
	if x := l.records.get(offset); x != nil {
		return x
	}
	m := l.expected.messages.get(offset)
	if m == nil {
		l.leaders.remove(l.key())
		return nil
	}
	attempts := attemptsIn(progressOf(l.channel, offset), m, l.inherited)
	x := &record{message: m, eligible: dueTime{m.born(), m.due.true}, attempts: attempts, most: attempts}
	l.records.add(x)
	return x
}

// observe checks a fact about a consumer or a message.
func (l *leader) observe(now int64, f *step.Fact) {
	switch {
	case f.Kind == step.FactLeft:
		l.left(f)
	case f.Kind == step.FactPausing:
		l.checkPause()
	case f.Kind == step.FactRefused:
		if x := l.records.get(f.Offset); x != nil && x.accepts(f.Consumer, f.Answer.Action) && l.node.Intact() {
			l.blame(invariant.Leases, f.Offset, "is %s, but the answer of its last consumer is refused", x.phase)
		}
	case !l.channel.Unfinished(f.Offset):
		if f.Kind != step.FactTakenBack {
			l.blame(invariant.StaysDone, f.Offset, "is handled again although it was finished or discarded")
		}
	case f.Offset >= l.partition.End():
		l.blame(invariant.StaysPaused, f.Offset, "reaches the channel although it was published while the topic is paused")
	default:
		if x := l.record(f.Offset); x != nil {
			l.change(now, x, f)
			x.unsaved, x.most = true, max(x.most, x.attempts)
		}
	}
}

func (l *leader) change(now int64, x *record, f *step.Fact) {
	switch f.Kind {
	case step.FactAssigned:
		l.assigned(now, x, f)
	case step.FactSent:
		l.sent(x, f)
	case step.FactAdopted:
		l.adopted(x, f)
	case step.FactTakenBack:
		l.takenBack(x)
	case step.FactReturned:
		l.enter(x, waiting, sent, waiting) // FactLeft may have come first
		x.hasHolder = false
	case step.FactFinished:
		l.finished(x, f)
	case step.FactAnswered:
		l.answered(x, f)
	case step.FactBatchOverdue:
		l.batchOverdue(x)
	case step.FactTimedOut:
		l.timedOut(x, f)
	case step.FactRequeued:
		l.requeued(now, x, f)
	case step.FactDying:
		l.dying(x, f)
	case step.FactRevived:
		l.revived(x)
	case step.FactExpired:
		l.expired(x, f)
	}
}

// enter moves a message to a phase, which it may enter only from the listed ones.
func (l *leader) enter(x *record, next phase, from ...phase) {
	if !slices.Contains(from, x.phase) {
		name := invariant.Leases
		if x.phase == done {
			name = invariant.StaysDone
		} else if x.phase >= returning {
			name = invariant.Failures
		}
		l.blame(name, x.offset, "is %s, but the leader goes on to treat it as %s", x.phase, next)
	}
	x.phase = next
}
