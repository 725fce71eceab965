package checker

import (
	"cmp"
	"maps"
	"slices"

	"pestle/history"
)

// refusedIDs checks that a broker refuses a message's ID as being in use only while an earlier try is pending.
// Its violations belong to refusals.
//
// A history cannot show that directly, because the network may hand an old try to the broker at any time. But a
// try that was pending at a refusal is stored once the broker has acknowledged a later message, unless a fault
// comes in between. So the refusal was wrong if the ID then turns out not to be stored.
type refusedIDs struct {
	run      *run
	suspects map[string]*refusedID // By the ID of the message.
	recent   []*refusedID          // Those that no later ack has followed yet.
	agreedAt int64                 // When the harness last found that all brokers follow one leader.
}

// agreementNote handles the notes that end a repair.
func (c *Checker) agreementNote(e *history.Event) error {
	if e.What == history.NoteReplicasDone || e.What == history.NoteLeaderSettled {
		c.refusals.ids.agreedAt = e.T
	}
	return nil
}

// mayHaveTwoLeaders reports whether a deposed leader may not have noticed that at the given time. The tries that
// it has taken are pending until it does.
func (p *refusedIDs) mayHaveTwoLeaders(at int64) bool {
	return p.run.onBrokers.any.since(max(at-p.run.cfg.Recovery, p.agreedAt), stalled|networkDown) != 0
}

// refusedID is the latest refusal of an ID.
type refusedID struct {
	Violation
	message    *message // Valid while the refusal is in refusedIDs.suspects.
	producer   *producer
	try        int   // The number of the refused try.
	sent       int64 // When that try began.
	earlier    int64 // When the latest try began that was not refused in this way.
	isSettled  bool  // No try that was pending then can still be.
	isReported bool
}

// answered handles the outcome of a try, before it is recorded.
func (p *refusedIDs) answered(f *findings, m *message, number int, e *history.Event) {
	x := p.suspects[e.ID]
	switch {
	case e.Ev == history.Ack:
		p.settle(m.producer, m.tries[number-1].at)
		if x == nil {
			return
		}
		delete(p.suspects, e.ID)
		wasRead := m.firstRead.consumer != "" && m.firstRead.at < m.tries[number-1].at
		isNew := e.What != history.AckDuplicate && number > x.try && !wasRead
		if x.isSettled && isNew {
			f.add(x.proven("stored it only at a later try"))
		}
	case e.What != history.CauseIDInUse:
	case x != nil && x.isSettled && x.try == number-1 && m.firstRead.consumer == "":
		f.add(x.proven("refused it again at " + p.run.at(e.T)))
		x.isSettled, x.isReported = false, true
	case x == nil || !x.isReported && !x.isSettled:
		p.suspect(m, number, x, e)
	}
}

// suspect records a refusal. previous is an earlier one of the same message, or nil.
func (p *refusedIDs) suspect(m *message, number int, previous *refusedID, e *history.Event) {
	x := &refusedID{message: m, producer: m.producer, try: number, sent: m.tries[number-1].at}
	x.Violation = newViolation(e, causeIDRefused, "%s was refused at %s, because its ID was in use (%.200s)", e.ID, p.run.at(e.T), e.Text)
	switch {
	case previous != nil && previous.try == number-1:
		x.earlier = previous.earlier
	case number > 1:
		x.earlier = m.tries[number-2].at
	}
	if p.suspects == nil {
		p.suspects = map[string]*refusedID{}
	}
	p.suspects[m.String()] = x
	// Otherwise the earlier try may wait at a leader that is about to be replaced.
	isOvertaken := m.producer.lastAck.sent > x.earlier
	if isOvertaken && !p.mayHaveTwoLeaders(x.sent) {
		p.recent = append(p.recent, x)
	}
}

// settle handles the ack of a producer's try that began at the given time.
func (p *refusedIDs) settle(by *producer, sent int64) {
	const dropsTries = gone | stalled | networkDown | badDisk | dataDamaged
	p.recent = slices.DeleteFunc(p.recent, func(x *refusedID) bool {
		if x.producer != by || sent <= x.T {
			return false
		}
		x.isSettled = p.run.onBrokers.any.since(x.sent, dropsTries) == 0
		return true
	})
}

func (x *refusedID) proven(outcome string) Violation {
	v := x.Violation
	v.Detail += ", although no earlier try could be pending; the broker " + outcome
	return v
}

// addUnstored adds the refusals of the messages that no channel has delivered. Call it only once all are drained.
func (p *refusedIDs) addUnstored(f *findings) {
	//det:orderfree the refusals are sorted
	list := slices.SortedFunc(maps.Values(p.suspects), func(a, b *refusedID) int {
		return cmp.Or(cmp.Compare(a.T, b.T), cmp.Compare(a.ID, b.ID))
	})
	for _, x := range list {
		if x.isSettled && x.message.firstRead.consumer == "" && x.message.topic.expiry == nil {
			f.add(x.proven("never delivered it"))
		}
	}
}
