package promise

import (
	"cmp"
	"math/bits"
	"strconv"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// failure is what a channel's policy needs to know about a message.
type failure struct {
	retrying     bool // it counts toward max_retrying
	failures     uint32
	firstFailure int64
	reason       string // of the last failure under this leader
	scheduled    bool   // it has not left the line since it got its delay
	moved        bool   // an entry was proposed to make it a dead letter

	leastDelay, mostDelay int64 // while it is returning

	orphaned bool // a consumer has left with it since its last delay
	suspect  bool // it must be delivered alone
	alone    bool // its consumer holds nothing else
	excused  bool // its next timeout is no failure
}

func (l *leader) exhausted(failures uint32) bool {
	return l.policy.MaxAttempts != 0 && int64(failures) >= l.policy.MaxAttempts
}

func (l *leader) mustDie(x *record) bool {
	return l.exhausted(x.failures) || x.reason == "rejected" && l.policy.DeadLetterTopic != ""
}

// atRetryLimit reports whether the channel may deliver only retries. The partition's share of the limit
// is unknown while the broker's metadata lacks the topic.
func (l *leader) atRetryLimit() (surely, perhaps bool) {
	if !l.policy.IsSet() {
		return false, false
	}
	retrying, topic := count(l.records, func(x *record) bool { return x.retrying }), l.actual.Meta.TopicOf(l.partition.ID)
	if topic == nil {
		return retrying >= l.policy.MaxRetrying, retrying > 0
	}
	surely = retrying >= max(1, l.policy.MaxRetrying/int64(topic.Width()))
	return surely, surely
}

// givenBack handles REQ, POSTPONE and REJECT.
func (l *leader) givenBack(x *record, f *step.Fact) {
	asked := min(f.Answer.DelayMS, step.MaxDuration/step.Millisecond) * step.Millisecond
	x.phase, x.suspect, x.leastDelay, x.mostDelay = returning, false, asked, asked
	switch {
	case !l.policy.IsSet():
	case f.Answer.Action == step.Postpone:
		x.retrying, x.lateAttempts = true, 0
	case f.Answer.Action == step.Reject && l.policy.DeadLetterTopic != "":
		l.countFailure(x, f, "rejected", 0)
	case l.policy.HonorRequeueDelay:
		l.countFailure(x, f, "requeued", asked)
	default:
		l.countFailure(x, f, "requeued", 0)
	}
}

// countFailure counts a failure, and computes the delays that may follow it.
func (l *leader) countFailure(x *record, f *step.Fact, reason string, atLeast int64) {
	if x.failures++; x.failures == 1 {
		x.firstFailure = f.Clock
	}
	x.phase, x.retrying, x.reason, x.lateAttempts = returning, true, reason, 0
	if x.leastDelay, x.mostDelay = 0, 0; l.mustDie(x) {
		return
	}
	p, backoff := &l.policy, min(l.policy.Backoff, l.policy.MaxBackoff)
	for range x.failures - 1 {
		backoff = min(thousandths(backoff, int64(p.Multiplier)), p.MaxBackoff)
	}
	x.leastDelay = max(atLeast, backoff)
	x.mostDelay = max(atLeast, min(backoff+thousandths(backoff, int64(p.Jitter)), p.MaxBackoff))
}

func thousandths(of, n int64) int64 {
	hi, lo := bits.Mul64(uint64(of), uint64(n))
	result, _ := bits.Div64(hi, lo, 1000)
	return int64(result)
}

func (l *leader) requeued(now int64, x *record, f *step.Fact) {
	switch {
	case x.phase != returning:
		l.blame(invariant.Failures, x.offset, "gets a backoff although it has not failed")
	case f.Delay < x.leastDelay || f.Delay > x.mostDelay:
		l.blame(invariant.DueTime, x.offset, "gets a delay of %s after %d failures, and must get %s to %s", span(f.Delay), x.failures, span(x.leastDelay), span(x.mostDelay))
	}
	x.phase, x.eligible = waiting, dueTime{later(f.Clock, f.Delay), later(now, f.Delay)}
	x.scheduled, x.hasHolder, x.orphaned, x.alone, x.excused = true, false, false, false, false
}

// left handles the messages of a consumer that has disconnected.
func (l *leader) left(f *step.Fact) {
	held := count(l.records, func(x *record) bool { return x.isWith(f.Consumer) })
	for _, x := range l.records {
		if x.holder != f.Consumer {
			continue
		}
		switch x.hasHolder = false; {
		case x.phase != sent:
		case !x.orphaned && !x.suspect || l.actual.Meta.Level < state.Level2:
			x.phase, x.orphaned, x.alone = waiting, true, false
		default:
			x.phase, x.alone = abandoned, x.alone || held == 1 && !f.Shares
			x.suspect, x.excused = x.suspect || l.policy.MaxAttempts != 0, !x.alone
		}
	}
}

func (l *leader) batchOverdue(x *record) {
	if x.failures > 0 || l.exhausted(2) {
		x.suspect, x.excused = x.suspect || l.policy.MaxAttempts != 0, l.exhausted(x.failures+1)
	}
}

// dying handles a message that is given up, or whose move has failed.
func (l *leader) dying(x *record, f *step.Fact) {
	if x.phase == waiting {
		l.checkDeath(x)
		x.eligible, x.scheduled = dueTime{clock: f.Clock}, false
	}
	l.enter(x, dying, waiting, dying, moving)
}

func (l *leader) checkDeath(x *record) {
	if !l.mustDie(x) {
		l.blame(invariant.Failures, x.offset, "is given up after %d failures, although max_attempts is %d", x.failures, l.policy.MaxAttempts)
	}
}

func (l *leader) revived(x *record) {
	if l.enter(x, waiting, dying); l.mustDie(x) {
		l.blame(invariant.Failures, x.offset, "returns to the line although it must become a dead letter")
	}
	if x.reason == "rejected" {
		x.reason = "requeued"
	}
}

// checkDeadLetter checks a proposal to move a message.
func (l *leader) checkDeadLetter(x *record, e state.DeadLetter) {
	l.enter(x, moving, dying)
	l.checkDeath(x)
	x.moved = true
	got := [3]string{l.actual.Group(l.group).Partition(e.Target).Topic}
	for _, h := range state.Open(e.Stored, e.Sum).Headers {
		switch string(h.Name) {
		case "dead-letter-reason":
			got[1] = string(h.Value)
		case "dead-letter-failures":
			got[2] = string(h.Value)
		}
	}
	if want := [3]string{l.policy.DeadLetterTopic, cmp.Or(x.reason, "unknown"), strconv.Itoa(int(x.failures))}; got != want {
		l.blame(invariant.Failures, x.offset, "becomes a dead letter with the topic, reason and failures %q, and must have %q", got, want)
	}
	if e.Epoch != l.epoch || state.TimeToLive(e.Stored, e.Sum) != 0 {
		l.blame(invariant.Failures, x.offset, "becomes a dead letter in the wrong epoch, or keeps its time to live")
	}
}

func (o *Observer) countDeath(g *state.Group, of *state.Move) {
	policy := g.PolicyOf(of.Partition, of.Channel)
	if policy.PauseAfterDead == 0 || g.Partition(of.Partition).Channel(of.Channel).Paused {
		return
	}
	recent := o.deaths[of.Channel]
	for len(recent) > 0 && g.LogTime-recent[0] >= policy.PauseWindow {
		recent = recent[1:]
	}
	o.deaths[of.Channel] = append(recent, g.LogTime)
}

func (l *leader) checkPause() {
	if n := int64(len(l.deaths[l.channel.ID])); n < max(1, l.policy.PauseAfterDead) {
		l.fail(invariant.Failures, "%s pauses itself after %d dead letters within %s, although pause_after_dead is %d", l.name(), n, span(l.policy.PauseWindow), l.policy.PauseAfterDead)
	}
}
