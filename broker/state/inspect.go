package state

import "pestle/broker/internal/policy"

// This file lets the simulator's checks read entries without applying them.

// Policy is a channel's policy for retries, dead letters and order.
type Policy = policy.Policy

// PolicyOf returns the policy of a channel on one partition.
func (g *Group) PolicyOf(partition, channel uint32) Policy {
	return policy.MustDecode(g.Settings.Get(partition, channel, policy.Name))
}

// Decode returns the content of a data group's entry that changes messages or settings, as a value of
// the entry's type. A KindChannelOpen gives the Seek to the channel's start, whose Partition is 0 if it
// has none. Other kinds give nil; see DecodePublish.
func Decode(kind uint8, payload []byte) (any, error) {
	switch kind {
	case KindChannelOpen:
		e, err := decodeChannelOpen(payload)
		return Seek{Partition: e.start.Partition, Channel: e.Channel, Offset: e.start.Offset, Backwards: e.start.Backwards, LogTime: e.logTime}, err
	case KindChannelClose:
		return decodeChannelClose(payload)
	case KindLedger:
		return DecodeLedger(payload)
	case KindControl:
		return DecodeControl(payload)
	case KindSetting:
		return decodeSettingEntry(payload)
	case KindDeadLetter:
		return decodeDeadLetter(payload)
	case KindRedrive:
		return decodeRedrive(payload)
	case KindSeek:
		return decodeSeek(payload)
	case KindTrim:
		return decodeTrim(payload)
	case KindRemoval:
		return decodeRemoval(payload)
	}
	return nil, nil
}

// Commands yields the entry's publish commands in order, each with its messages.
func (e *publish) Commands(yield func(Run, []published) bool) {
	for d := e.runs(); len(d.In) > 0; {
		r := e.nextRun(&d)
		messages := make([]published, r.Count)
		for i := range messages {
			messages[i] = e.next(&d)
		}
		if !yield(r, messages) {
			return
		}
	}
}

// Has reports whether an offset is in one of the spans.
func (l SpanList) Has(offset uint64) bool {
	for _, s := range l.spans() {
		if s.Lo <= offset && offset < s.Hi {
			return true
		}
	}
	return false
}

// Uncounted calls a function that only reads the group, without counting its Work.
func (g *Group) Uncounted(read func()) {
	before := g.work
	read()
	g.work = before
}
