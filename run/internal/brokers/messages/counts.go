//det:ring0

package messages

import "slices"

// This file has the questions that a Ledger answers.

func (l *Ledger) count(matches func(*message) bool) (n int64) {
	for _, m := range l.unfinished() {
		if matches(m) {
			n++
		}
	}
	return n
}

// countOn is count for the acknowledged messages that a channel has not finished.
func (l *Ledger) countOn(channel string, matches func(*message, delivery) bool) int64 {
	i := slices.Index(l.channels, channel)
	return l.count(func(m *message) bool {
		return i >= 0 && m.ackedAt != 0 && !m.copies[i].finished && matches(m, m.copies[i])
	})
}

// Sends returns the number of sends that have ended, with any outcome.
func (l *Ledger) Sends() int64 { return l.sends }

// Acks returns the number of sends that were acknowledged.
func (l *Ledger) Acks() int64 { return l.acks }

// Bytes returns the sum of the sizes of all sends.
func (l *Ledger) Bytes() int64 { return l.bytes }

// Debt says which messages a channel owes. Its fields are times.
type Debt struct {
	Acked  int64 // the messages were acknowledged by then
	Calm   int64 // a delivery since then settles one
	Delays int64 // a message that is delayed, or ignored on purpose, must be due by then
	Leases int64 // any other delivery's lease must end by then
}

// Missing returns the number of deliveries that the channels owe, and have not finished.
func (l *Ledger) Missing(debt Debt, channels ...string) (n int64) {
	isCounted := make([]bool, len(l.channels))
	for i, channel := range l.channels {
		isCounted[i] = slices.Contains(channels, channel)
	}
	for _, m := range l.unfinished() {
		if m.ackedAt <= l.excusedUntil || m.ackedAt > debt.Acked || m.dueAt > debt.Delays {
			continue
		}
		for i := range m.copies {
			if isCounted[i] && l.isMissing(&m.copies[i], debt) {
				n++
			}
		}
	}
	return n
}

func (l *Ledger) isMissing(d *delivery, debt Debt) bool {
	isLeased := d.deliveredAt != 0 && d.dueAt == 0 && d.deliveredAt+l.lease > debt.Leases
	isDue := max(d.dueAt, d.expiresAt) <= debt.Delays && !isLeased
	return !d.finished && isDue && d.deliveredAt < debt.Calm
}

// Excuse keeps the messages that were acknowledged until a time from counting as missing.
func (l *Ledger) Excuse(until int64) { l.excusedUntil = until }

// Unfinished returns the number of messages that are being published, or that a channel must still finish.
func (l *Ledger) Unfinished() int64 {
	return l.count(func(m *message) bool { return m.isPublishing() || m.isOwed() })
}

// Waiting returns the number of messages that were acknowledged since a time, are not deferred, and have
// never been delivered on a channel.
func (l *Ledger) Waiting(channel string, since int64) int64 {
	return l.countOn(channel, func(m *message, d delivery) bool { return m.ackedAt >= since && m.dueAt == 0 && d.deliveredAt == 0 })
}

// Held returns the number of acknowledged messages that a consumer of a channel has, and has not answered.
func (l *Ledger) Held(channel, consumer string) int64 {
	return l.countOn(channel, func(_ *message, d delivery) bool { return d.holder == consumer })
}

// HeldSince is like Held for all consumers of a channel, and for the deliveries since a time.
func (l *Ledger) HeldSince(channel string, since int64) int64 {
	return l.countOn(channel, func(_ *message, d delivery) bool { return d.holder != "" && d.deliveredAt >= since })
}

// Delayed returns the number of acknowledged messages that are deferred or requeued beyond a time.
func (l *Ledger) Delayed(beyond int64) int64 {
	isRequeued := func(d delivery) bool { return d.dueAt > beyond }
	return l.count(func(m *message) bool {
		return m.isOwed() && (m.dueAt > beyond || slices.ContainsFunc(m.copies, isRequeued))
	})
}

// Publishing returns the number of messages that had been sent at a time, and were neither acknowledged
// nor given up. The time must not precede the last call of ForgetPublishes.
func (l *Ledger) Publishing(at int64) int64 {
	n := l.count(func(m *message) bool { return m.isPublishing() && m.firstSentAt <= at })
	for _, p := range l.publishes {
		if p.from <= at && at < p.to {
			n++
		}
	}
	return n
}

// ForgetPublishes frees what Publishing needs to answer for the past.
func (l *Ledger) ForgetPublishes() { l.publishes = l.publishes[:0] }

// IsServed reports whether a send that a producer began since a time has been acknowledged.
func (l *Ledger) IsServed(producer string, since int64) bool { return l.servedAt[producer] >= since }

// IsSending reports whether a producer has a message that it is publishing.
func (l *Ledger) IsSending(producer string) bool {
	return l.count(func(m *message) bool { return m.producer == producer && m.isPublishing() }) > 0
}

// Delivers reports whether a channel has had a delivery since a time, or has nothing new to deliver.
func (l *Ledger) Delivers(channel string, since int64) bool {
	return l.deliveredAt[channel] >= since || l.Waiting(channel, 0) == 0
}

// HasJoined reports whether a consumer has been assigned a partition since a time, and has then had a delivery.
func (l *Ledger) HasJoined(consumer string, since int64) bool { return l.joinedAt[consumer] >= since }
