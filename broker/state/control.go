package state

import (
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
)

// Deletion is the entry that removes a topic, or one of its channels, from the metadata. It
// has no effect if the topic or channel does not exist.
type Deletion struct {
	// Partition identifies the topic. A topic that is recreated under the same name gets a
	// new partition ID.
	Partition uint32
	// Channel is the ID of the channel to delete, or 0 to delete the topic.
	Channel uint32
}

// Encode returns the payload of the entry.
func (e Deletion) Encode() []byte {
	return codec.AppendUint(codec.AppendUint([]byte{Version}, uint64(e.Partition)), uint64(e.Channel))
}

// DecodeDeletion reads the payload of a KindDelete.
func DecodeDeletion(in []byte) (Deletion, error) {
	d := NewDecoder(in)
	e := Deletion{Partition: d.Uint32(), Channel: d.Uint32()}
	return e, d.End()
}

// Control is the entry that drops, empties, pauses or resumes a partition or one of its
// channels. It has no effect if the target does not exist.
type Control struct {
	Verb      uint8
	Partition uint32
	Channel   uint32 // ID of the target channel, or 0 to target the partition
}

// The values of Control.Verb.
const (
	ControlDrop   = 1 // delete the partition with all its channels and messages
	ControlEmpty  = 2 // discard the backlog of the channel, or the partition's messages that no channel has received
	ControlPause  = 3 // stop the channel's deliveries, or stop passing the partition's new messages to channels
	ControlResume = 4 // undo ControlPause
)

// Encode returns the payload of the entry.
func (e Control) Encode() []byte {
	return codec.AppendUint(codec.AppendUint([]byte{Version, e.Verb}, uint64(e.Partition)), uint64(e.Channel))
}

// DecodeControl reads the payload of a KindControl.
func DecodeControl(in []byte) (Control, error) {
	d := NewDecoder(in)
	e := Control{Verb: d.Byte(), Partition: d.Uint32(), Channel: d.Uint32()}
	if d.Err == nil && (e.Verb < ControlDrop || e.Verb > ControlResume || e.Verb == ControlDrop && e.Channel != 0) {
		d.Fail(fmt.Errorf("invalid control operation %d on channel %d", e.Verb, e.Channel))
	}
	return e, d.End()
}

// remove applies a Deletion. It returns the name of the affected topic, or "" if the topic
// does not exist.
func (m *Metadata) remove(e Deletion) string {
	i, exists := m.findTopic(e.Partition)
	if !exists {
		return ""
	}
	t := m.Topics[i]
	if e.Channel == 0 {
		m.Changed = Change{Topic: t}
		m.removeTopic(t)
	} else if i, exists := t.find(e.Channel); exists {
		m.Changed = Change{Topic: t, Channel: e.Channel, Name: t.Channels[i].Name}
		m.removeChannel(t, i)
	}
	return t.Name
}

// End returns the offset below which messages are visible to channels. Messages published
// to a paused topic stay invisible until the topic is resumed.
func (p *Partition) End() uint64 {
	if p.Paused {
		return p.pausedAt
	}
	return p.Next
}

// control applies an entry that drops, empties, pauses or resumes a partition or channel.
// The result's From is the first offset that was not visible to channels before the entry,
// which is where emptying or resuming the partition takes effect.
func (g *Group) control(e Control) Applied {
	var done Applied
	if e.Verb == ControlDrop {
		g.markEnded(channelKey{e.Partition, 0})
		done.Ended = Deletion{Partition: e.Partition}
	}
	p := g.Partition(e.Partition)
	if p == nil {
		return done
	}
	done.Partition, done.From = p, p.End()
	if e.Channel != 0 {
		if ch := p.Channel(e.Channel); ch != nil {
			g.controlChannel(p, ch, e.Verb)
		}
		return done
	}
	switch e.Verb {
	case ControlDrop:
		done.Closed, p.Channels, p.byID = p.Channels, nil, nil
		g.Keep.Forget(&p.Messages, 0, p.Next)
		g.Partitions = RemoveAt(g.Partitions, searchPartition(g.Partitions, p.ID))
	case ControlEmpty:
		g.emptyPartition(p)
	case ControlPause:
		p.Paused, p.pausedAt = true, p.End()
	case ControlResume:
		p.Paused, p.pausedAt = false, 0
	}
	return done
}

func (g *Group) controlChannel(p *Partition, ch *Channel, verb uint8) {
	switch verb {
	case ControlPause, ControlResume:
		ch.Paused = verb == ControlPause
	case ControlEmpty:
		g.count(&ch.removals, tally.Emptied, p.unfinished(ch))
		from, finished := ch.Floor(), ch.Finished
		ch.Start, ch.Watermark, ch.Finished = p.End(), p.End(), Offsets{block: ch.Finished.block}
		ch.Finished.includeFrom(&p.unused, Span{ch.Start, MaxOffset})
		g.releaseUnfinished(p, finished, from, p.End())
		ch.Attempts.Clear()
		ch.Due.Clear()
		ch.Failures.Clear()
		ch.Bypassed = 0
		ch.replayed = Offsets{}
	}
}

// emptyPartition discards the messages that no channel has received yet, and the retained
// ones.
func (g *Group) emptyPartition(p *Partition) {
	if len(p.Channels) == 0 {
		g.count(&p.removals, tally.Emptied, p.Length())
		g.Keep.Forget(&p.Messages, p.KeepFrom, p.Next)
		p.KeepFrom = p.Next
	} else if from := p.End(); from < p.Next {
		g.count(&p.removals, tally.Emptied, p.Published(from, p.Next))
		g.work.Add(len(p.Channels))
		for _, ch := range p.Channels {
			ch.Finished.include(Span{from, p.Next})
		}
		g.Keep.Forget(&p.Messages, from, p.Next)
	}
	g.discardHistory(p)
	if p.Paused {
		p.pausedAt = p.Next
	}
}
