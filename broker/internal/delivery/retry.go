package delivery

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
)

// On a channel with a policy, a message fails when its consumer requeues it or lets it time
// out. The policy counts failures and not deliveries, because a disconnect, a restart or a
// failover also causes a delivery but says nothing about the message.

// failureReason says how a message failed last.
type failureReason uint8

const (
	failedEarlier failureReason = iota // under an earlier leader; the reason is not replicated
	failedRequeued
	failedTimeout
	failedRejected
)

// String returns the reason as a dead letter's header gives it.
func (r failureReason) String() string {
	return [...]string{"unknown", "requeued", "timeout", "rejected"}[r]
}

// failure is the leader's record of a message that has failed or was postponed, and is not
// finished.
type failure struct {
	first  int64 // time of the first failure, on the group's clock
	count  uint32
	reason failureReason
	// The number of the delivery that failed last, and its consumer. They are not replicated.
	attempts uint16
	holder   Member
	text     string // what the consumer said when it rejected the message; not replicated
}

// failures holds a channel's failed messages while this node leads it.
type failures struct {
	all     map[uint64]failure  // by offset; complete once the channel's requeued messages are scheduled
	changed map[uint64]struct{} // offsets whose count is not proposed yet
}

func (f *failures) set(offset uint64, x failure) {
	if f.all == nil {
		f.all, f.changed = map[uint64]failure{}, map[uint64]struct{}{}
	}
	f.all[offset] = x
}

// forget removes a message that the channel no longer needs.
func (f *failures) forget(offset uint64) {
	if f.all == nil {
		return
	}
	delete(f.changed, offset)
	if delete(f.all, offset); len(f.all) == 0 {
		*f = failures{} // maps do not shrink
	}
}

// takeChanged returns the counts that a delivery progress entry must record.
func (f *failures) takeChanged() (list []state.Failures) {
	if len(f.changed) == 0 {
		return nil
	}
	for _, o := range slices.Sorted(maps.Keys(f.changed)) {
		list = append(list, state.Failures{Offset: o, Count: f.all[o].count, First: f.all[o].first})
	}
	clear(f.changed)
	return list
}

// failureOf returns the record of an unfinished message, which is zero if the message has
// not failed. It takes the record over from the replicated state on first use.
func (ch *Channel) failureOf(offset uint64) failure {
	x, known := ch.pending.failures.all[offset]
	if known {
		return x
	}
	if replicated, failed := ch.State.Failures.Get(offset); failed {
		x = failure{first: replicated.First, count: replicated.Count}
		ch.pending.failures.set(offset, x)
	}
	return x
}

// countFailure records a failure of a message and returns how long the message waits before
// its next delivery. The argument requested is the delay that the consumer asked for, in ns.
func (c *Delivery) countFailure(now step.Time, it *item, reason failureReason, requested int64) (delay int64) {
	ch := it.ch
	if !ch.Policy.IsSet() {
		return requested
	}
	x := ch.failureOf(it.offset)
	if x.count == 0 {
		x.first = c.clock(ch).At(now)
	}
	x.count, x.reason = max(x.count, x.count+1), reason // saturates
	x.attempts, x.holder = it.Attempts, it.holder.Member
	ch.pending.failures.set(it.offset, x)
	ch.pending.failures.changed[it.offset] = struct{}{}
	if ch.Policy.Exhausted(x.count) {
		return 0
	}
	var hash state.Digest
	hash.Add(uint64(ch.Key()), it.offset, uint64(x.count))
	delay = ch.Policy.Delay(x.count, uint64(hash))
	if ch.Policy.HonorRequeueDelay {
		return max(delay, requested)
	}
	return delay
}

// retryingTooMany reports whether so many of the channel's messages have failed that it must
// not deliver new ones. Every checkpoint lists the failed messages, and an outage behind the
// consumers would otherwise turn the whole backlog into such messages.
func (ch *Channel) retryingTooMany() bool {
	failed := int64(len(ch.pending.failures.all))
	return ch.Policy.IsSet() && failed > 0 && failed >= ch.maxRetrying()
}

// retrying returns the number of the channel's unfinished messages that have failed.
func (ch *Channel) retrying() int64 {
	if ch.leads && ch.isParked() {
		return int64(len(ch.pending.failures.all))
	}
	return int64(ch.State.Failures.Len())
}

// reportedAttempts returns the attempt count that the consumer sees. A policy limits it,
// because client libraries silently finish a message whose count exceeds their own maximum.
func (it *item) reportedAttempts() uint16 {
	if most := it.ch.Policy.MaxReportedAttempts; most > 0 && int64(it.Attempts) > most {
		return uint16(most)
	}
	return it.Attempts
}

// miscountedFailures describes how the leader's record of failed messages differs from the
// replicated state, or returns "" if it does not.
func (ch *Channel) miscountedFailures() string {
	l := &ch.pending
	for _, o := range slices.Sorted(maps.Keys(l.failures.all)) {
		if !ch.State.Unfinished(o) || l.isDone(o) {
			return fmt.Sprintf("message %d is finished, but counts as retrying", o)
		}
	}
	for o, x := range ch.State.Failures.From(0) {
		if ch.isParked() && !l.isDone(o) && l.failures.all[o].count < x.Count {
			return fmt.Sprintf("message %d has failed %d times, but the leader counts %d", o, x.Count, l.failures.all[o].count)
		}
	}
	return ""
}
