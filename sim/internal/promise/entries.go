package promise

import (
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
)

// applied handles an entry that a broker has applied. Only the first broker to apply an
// entry changes the tracker.
func (tr *Tracker) applied(now int64, g *group, f step.Fact) {
	if f.Index > g.index {
		g.index, g.term = f.Index, max(g.term, f.Term)
		tr.commit(now, g, f)
	}
	if p := tr.partitions[f.Partition]; p != nil && f.Leads && state.StoresMessages(f.Entry) {
		for o := max(f.Offset, p.first); o < min(f.Next, p.next()); o++ {
			p.at(o).seen = f.Clock
		}
	}
}

func (tr *Tracker) commit(now int64, g *group, f step.Fact) {
	p := tr.partitions[f.Partition]
	if p == nil {
		if f.Entry == state.KindPartitionOpen && f.Partition != 0 && !tr.opened[f.Partition] {
			tr.opened[f.Partition] = true
			tr.partitions[f.Partition] = &partition{first: f.Next, channels: map[uint32]*channel{}}
		}
		return
	}
	switch f.Entry {
	case state.KindPartitionOpen, state.KindChannelClose:
	case state.KindChannelOpen:
		if state.LevelOf(f.Payload) >= state.Level4 { // it includes a seek
			tr.forget(g, f.Partition)
		} else if start := max(f.Offset, p.first); f.Channel != 0 {
			ch := &channel{name: f.Name, partition: p, partitionID: f.Partition, id: f.Channel, start: start, floor: start, first: start}
			p.channels[f.Channel], g.channels = ch, append(g.channels, ch)
		}
	case state.KindPublish:
		if !p.publish(now, f) {
			tr.forget(g, f.Partition)
		}
	case state.KindLedger:
		if e, err := state.DecodeLedger(f.Payload); err == nil && p.channels[e.Channel] != nil {
			p.channels[e.Channel].commit(f.Term, e.AsOf)
		}
	case state.KindControl:
		e, err := state.DecodeControl(f.Payload)
		if err != nil || e.Verb == state.ControlDrop || !p.control(e) {
			tr.forget(g, f.Partition)
		}
		p.changedAt = f.Index
	case state.KindSeek:
		tr.forget(g, f.Partition)
	default:
		p.managed = true
		p.skipTo(f.Next)
	}
}

// skipTo appends messages about which nothing is known, up to the given offset.
func (p *partition) skipTo(next uint64) {
	for p.next() < next {
		p.messages = append(p.messages, published{seen: never})
	}
}

// forget stops modelling a partition, because it was deleted or changed in a way that the
// tracker does not describe.
func (tr *Tracker) forget(g *group, id uint32) {
	delete(tr.partitions, id)
	g.channels = slices.DeleteFunc(g.channels, func(ch *channel) bool { return ch.partitionID == id })
}

// publish appends the messages of a publish entry. It reports whether the entry continues
// the partition's log.
func (p *partition) publish(now int64, f step.Fact) bool {
	e, err := state.DecodePublish(f.Payload)
	if err != nil || f.Offset != p.next() {
		return false
	}
	for x := range e.Messages {
		p.managed = p.managed || x.Channel != 0 || state.TimeToLive(x.Body, x.Sum) != 0
		msg := published{due: dueTime{clock: max(x.Due, e.LogTime)}, deferred: x.Due != 0}
		if f.Leads { // a leader applies only entries of its own term, which bear its own clock
			msg.due.true = later(now, msg.due.clock-f.Clock)
		}
		p.messages = append(p.messages, msg)
	}
	if p.next() != f.Next { // duplicates were skipped, so it is unknown which delay belongs to which offset
		p.messages = p.messages[:f.Offset-p.first]
		p.skipTo(f.Next)
	}
	return true
}

// never is later than any time in a run, and leaves room for adding margins.
const never = 1<<63 - 1 - 1e15

// later adds a delay to a time without overflowing.
func later(t, delay int64) int64 {
	if delay > 0 && t > never-delay {
		return never
	}
	return t + delay
}

// end returns the offset below which channels may see messages.
func (p *partition) end() uint64 {
	if p.paused {
		return p.pausedAt
	}
	return p.next()
}

// control pauses, resumes or empties the partition or a channel. It reports whether the
// operation is one of those.
func (p *partition) control(e state.Control) bool {
	ch := p.channels[e.Channel]
	switch {
	case e.Verb != state.ControlPause && e.Verb != state.ControlResume && e.Verb != state.ControlEmpty:
		return false
	case e.Channel != 0 && ch == nil:
	case ch != nil && e.Verb == state.ControlEmpty:
		ch.start, ch.floor = p.end(), p.end()
	case ch != nil:
		ch.paused = e.Verb == state.ControlPause
	case e.Verb == state.ControlEmpty:
		for o := p.end(); o < p.next(); o++ {
			p.at(o).discarded = true
		}
		p.pausedAt = p.next()
	case e.Verb == state.ControlPause:
		p.paused, p.pausedAt = true, p.end()
	default:
		for o := p.end(); o < p.next(); o++ {
			p.at(o).seen = never // the tracker does not know when the leader lets them through
		}
		p.paused = false
	}
	return true
}
