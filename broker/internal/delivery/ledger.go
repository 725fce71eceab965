package delivery

import (
	"cmp"
	"maps"
	"slices"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/internal/tally"
	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	ledgerDelay      = 20 * step.Millisecond // delay from a channel's first unreplicated delivery, finish or requeue until it is proposed
	ledgerMaxChanges = 256                   // number of unreplicated changes that are proposed without waiting for ledgerDelay

	// fullDiskDelay saves space while the disk is full. A channel then waits at least this
	// long before it writes its deliveries, finishes and requeues to the Raft log. If they
	// do not justify using the remaining space yet, it checks again at this interval.
	fullDiskDelay = 1000 * step.Millisecond
)

// ledgerPending collects the deliveries, finishes and requeues of a channel that have not
// been proposed yet. They are replicated together in one state.Ledger entry.
type ledgerPending struct {
	changes int
	since   int64 // monotonic time of the first pending change
	// proposed is the proposal ID of the channel's uncommitted delivery progress entry, or
	// 0 if there is none. Only one entry is outstanding at a time, and further changes
	// accumulate meanwhile.
	proposed  uint64
	watermark uint64
	finished  state.Offsets
	expired   state.Offsets
	expiredBy tally.Removals // the number of offsets in expired, by cause
	// proposedDone holds the finished and the expired offsets of the uncommitted entry.
	proposedDone     [2][]state.Span
	proposedAttempts []state.Attempts // the attempt counts of that entry
	attempts         map[uint64]uint16
	due              map[uint64]int64
	failures         failures
	suspects         map[uint64]struct{} // offsets of the messages that are delivered alone; not replicated
	timer            step.Deadline
}

// maxPendingChanges is the number of changes waiting for an uncommitted entry at which a
// channel stops delivering. It bounds the next entry, which every node applies in one step.
const maxPendingChanges = 20_000

// isFull reports whether delivery must wait until the outstanding entry is committed.
func (l *ledgerPending) isFull() bool { return l.proposed != 0 && l.changes >= maxPendingChanges }

func newLedgerPending(watermark uint64) ledgerPending {
	return ledgerPending{watermark: watermark, attempts: map[uint64]uint16{}, due: map[uint64]int64{}}
}

// noteAttempts records how often a message has left the broker. A count of 1 needs a record only to
// replace another, because every offset below the channel's delivery position (its watermark) counts
// as delivered once. Below feature level 5, a count below 2 cannot be recorded.
func (c *Delivery) noteAttempts(it *item) {
	l, n := &it.ch.pending, it.Attempts
	if it.uncounted {
		n--
	}
	if n >= 2 || c.correctsAttempts(it.ch) && (n == 0 || it.ch.hasRecordedAttempts(it.offset)) {
		l.attempts[it.offset] = n
	} else {
		delete(l.attempts, it.offset)
	}
}

// correctsAttempts reports whether the channel's ledger can hold every attempt count.
func (c *Delivery) correctsAttempts(ch *Channel) bool {
	return c.consensus.LevelFor(ch.group) >= state.Level5
}

// hasRecordedAttempts reports whether the replicated state has an attempt count for a message, or may get one.
func (ch *Channel) hasRecordedAttempts(offset uint64) bool {
	_, proposed := slices.BinarySearchFunc(ch.pending.proposedAttempts, offset, func(x state.Attempts, o uint64) int { return cmp.Compare(x.Offset, o) })
	return proposed || ch.State.Attempts.Has(offset)
}

// correctAttempts records a message's attempt count after it has been sent late, or taken back.
func (c *Delivery) correctAttempts(it *item) {
	it.uncounted = false
	c.noteAttempts(it)
	_, recorded := it.ch.pending.attempts[it.offset]
	if recorded && it.ch.leads && it.ch.pending.changes == 0 && c.correctsAttempts(it.ch) {
		c.countChange(c.Now, it.ch)
	}
}

// noteDelivery records a delivery for the channel's next progress entry. Normally it is
// enough to raise the watermark, the offset below which messages count as delivered. That
// does not work for a deferred message, because the watermark may pass it long before it is
// delivered. Such a message is therefore recorded as if it had been requeued for its due
// time.
func (c *Delivery) noteDelivery(now step.Time, it *item, due int64) {
	l := &it.ch.pending
	l.watermark = max(l.watermark, it.offset+1)
	c.noteAttempts(it)
	if due != 0 && it.Attempts == 1 {
		l.due[it.offset] = due
	}
	c.noteChange(now, it.ch)
}

func (c *Delivery) noteFinished(now step.Time, it *item) {
	l := &it.ch.pending
	l.finished.Add(state.Span{Lo: it.offset, Hi: it.offset + 1})
	c.forgetMessage(it)
	c.noteChange(now, it.ch)
}

// forgetMessage drops what the leader knows about a message that has left its channel. The message
// may have held others back, by counting toward max_retrying or as a suspect.
func (c *Delivery) forgetMessage(it *item) {
	if it.ch.retryingTooMany() || it.isSuspect() {
		c.Wake(it.ch)
	}
	it.ch.pending.forget(it.offset)
}

// forget drops the pending changes of a message that no longer needs them, because it is
// finished.
func (l *ledgerPending) forget(offset uint64) {
	delete(l.attempts, offset)
	delete(l.due, offset)
	delete(l.suspects, offset)
	l.failures.forget(offset)
}

func (c *Delivery) noteRequeued(now step.Time, it *item) {
	it.ch.pending.due[it.offset] = it.eligible
	c.noteChange(now, it.ch)
}

// countChange makes sure that the channel proposes an entry after ledgerDelay.
func (c *Delivery) countChange(now step.Time, ch *Channel) {
	ch.pending.changes++
	if ch.pending.changes == 1 {
		ch.pending.since, c.unwritten[ch.Key()] = now.Mono, ch
		c.Deadlines.Set(&ch.pending.timer, now.Mono+ledgerDelay, ledgerTimer{c, ch})
	}
}

// noteChange is like countChange, but may propose the entry at once.
func (c *Delivery) noteChange(now step.Time, ch *Channel) {
	c.countChange(now, ch)
	if c.Config.Guards.AddIf(guard.LedgerMaxChanges, ch.pending.changes >= c.ledgerMaxChanges()) || now.Mono >= ch.pending.since+ledgerDelay { // the delay can already be over if the changes were waiting for journal space
		c.proposeLedger(now, ch)
	}
}

// ledgerTimer fires when a channel's pending deliveries, finishes and requeues should be
// proposed to Raft.
type ledgerTimer struct {
	c  *Delivery
	ch *Channel
}

func (t ledgerTimer) Expire(now step.Time, _ *step.Effects) { t.c.proposeLedger(now, t.ch) }

// proposeLedger proposes an entry with the channel's pending deliveries, finishes and
// requeues. If the previous such entry is not committed yet, it does nothing, and
// LedgerCommitted proposes them later.
func (c *Delivery) proposeLedger(now step.Time, ch *Channel) {
	l := &ch.pending
	if !ch.leads || l.changes == 0 || l.proposed != 0 || c.Stopping > step.Draining {
		return
	}
	if !c.worthJournalSpace(now, ch) {
		if !l.timer.IsSet() {
			c.Deadlines.Set(&l.timer, now.Mono+fullDiskDelay, ledgerTimer{c, ch})
		}
		return
	}
	e := state.Ledger{
		Partition: ch.part.ID, Channel: ch.State.ID,
		AsOf: c.clock(ch).At(now), Watermark: l.watermark, Finished: l.finished.Spans(),
		Level: c.consensus.LevelFor(ch.group), Epoch: ch.State.Epoch, Expired: l.expired.Spans(), Failures: l.failures.takeChanged(),
	}
	e.ExpiredBy, l.expiredBy = l.expiredBy, tally.Removals{}
	for _, o := range slices.Sorted(maps.Keys(l.attempts)) {
		e.Attempts = append(e.Attempts, state.Attempts{Offset: o, Count: l.attempts[o]})
	}
	for _, o := range slices.Sorted(maps.Keys(l.due)) {
		e.Due = append(e.Due, state.DueTime{Offset: o, At: l.due[o]})
	}
	l.changes, l.finished, l.expired = 0, state.Offsets{}, state.Offsets{}
	l.proposedDone = [...][]state.Span{e.Finished, e.Expired}
	l.proposedAttempts = e.Attempts
	delete(c.unwritten, ch.Key())
	clear(l.attempts)
	clear(l.due)
	c.Deadlines.Cancel(&l.timer)
	l.proposed = c.consensus.Propose(proposal.Proposal{
		Group: ch.group, Kind: state.KindLedger, Payload: e.Encode(), Essential: true, InTerm: c.consensus.Replicas[ch.group].Serving,
	}).Ticket
}

// worthJournalSpace reports whether the channel's pending finishes justify the journal
// space that their entry would take. That is always so unless the journal is full. A full
// journal has room for few entries, and its oldest file is freed only when all messages in
// it are finished. Without this check, a slow consumer would use up the room first, and no
// file could ever be freed.
func (c *Delivery) worthJournalSpace(now step.Time, ch *Channel) bool {
	if c.Stopping != step.Serving || c.consensus.Admits(ch.group, 0, false) != storage.Full {
		return true
	}
	finished := ch.pending.finished.Count() + ch.pending.expired.Count()
	left := ch.part.Extent(ch.State) - ch.done
	return finished > 0 && now.Mono-ch.pending.since >= fullDiskDelay && finished*c.consensus.ReserveParts(len(c.Channels)) >= finished+left
}

// LedgerCommitted handles a committed delivery progress entry, which allows the channel to
// propose its next one.
func (c *Delivery) LedgerCommitted(now step.Time, o consensus.Outcome) {
	e, err := state.DecodeLedger(o.Payload)
	if err != nil {
		panic("delivery: " + err.Error()) // unreachable: the same payload was just applied
	}
	ch := c.Channel(e.Partition, e.Channel)
	if ch == nil || !ch.leads || o.Ticket == 0 || o.Ticket != ch.pending.proposed {
		return // the channel was closed, or another leader proposed the entry
	}
	if ch.pending.isFull() {
		c.Wake(ch)
	}
	ch.pending.proposed, ch.pending.proposedAttempts = 0, nil
	if ch.pending.changes >= c.ledgerMaxChanges() || ch.pending.changes > 0 && !ch.pending.timer.IsSet() {
		c.proposeLedger(now, ch)
	}
}

// proposeLedgersOf proposes the pending delivery progress of a channel on all partitions of a
// group. A seek asks for that with a Control entry that names the channel but no partition.
func (c *Delivery) proposeLedgersOf(now step.Time, group, channel uint32) {
	for _, p := range c.Group(group).Partitions {
		c.Work++
		if ch := c.Channel(p.ID, channel); ch != nil {
			c.proposeLedger(now, ch)
		}
	}
}

// ProposeAllLedgers proposes the pending delivery progress of every channel. It is called
// during shutdown.
func (c *Delivery) ProposeAllLedgers(now step.Time) {
	c.Work.Add(len(c.unwritten))
	for _, id := range slices.Sorted(maps.Keys(c.unwritten)) {
		c.proposeLedger(now, c.Channels[id])
	}
}
