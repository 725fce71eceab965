package state

import (
	"fmt"
	"slices"

	"pestle/broker/codec"
)

// Deletion takes a topic, or one of its channels, out of the metadata. It does
// nothing when there is none.
type Deletion struct {
	Partition uint32 // of the topic: a later one of its name has another
	Channel   uint32 // 0: the topic itself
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

// Control changes a partition or a channel of it. It does nothing when there is
// none.
type Control struct {
	Verb      uint8
	Partition uint32
	Channel   uint32 // 0: the partition itself
}

// The verbs of a control.
const (
	ControlDrop   = 1 // the partition goes, with everything in it
	ControlEmpty  = 2 // what waits is forgotten: for the channel, or for channels to come
	ControlPause  = 3 // the channel delivers nothing, or the channels get nothing new
	ControlResume = 4 // the opposite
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
		d.Fail(fmt.Errorf("it does %d to channel %d, which cannot be", e.Verb, e.Channel))
	}
	return e, d.End()
}

// remove enacts a deletion and returns the name of the topic; empty: there is
// none.
func (m *Metadata) remove(e Deletion) string {
	i := slices.IndexFunc(m.Topics, func(t *Topic) bool { return t.Partition == e.Partition })
	if i < 0 {
		return ""
	}
	t := m.Topics[i]
	if e.Channel == 0 {
		m.removeTopic(t)
	} else {
		m.removeChannels(t, func(ch ChannelInfo) bool { return ch.ID == e.Channel })
	}
	return t.Name
}

// End is the offset up to which channels get messages: a topic that is paused
// keeps what comes to itself.
func (p *Partition) End() uint64 {
	if p.Paused {
		return p.held
	}
	return p.Next
}

// control enacts a control entry. The messages that it has taken from all
// channels begin at the offset returned.
func (g *Group) control(e Control) Applied {
	if e.Verb == ControlDrop {
		g.end(place{e.Partition, 0})
	}
	p := g.Partition(e.Partition)
	if p == nil {
		return Applied{}
	}
	done := Applied{Partition: p, From: p.End()}
	if e.Channel != 0 {
		if ch := p.Channel(e.Channel); ch != nil {
			g.controlChannel(p, ch, e.Verb)
		}
		return done
	}
	switch e.Verb {
	case ControlDrop:
		p.Channels = nil
		g.Keep.Forget(&p.Messages, 0, p.Next)
		g.Partitions = slices.DeleteFunc(g.Partitions, func(x *Partition) bool { return x == p })
	case ControlEmpty:
		g.emptyPartition(p)
	case ControlPause:
		p.Paused, p.held = true, p.End()
	case ControlResume:
		p.Paused, p.held = false, 0
	}
	return done
}

func (g *Group) controlChannel(p *Partition, ch *Channel, verb uint8) {
	switch verb {
	case ControlPause, ControlResume:
		ch.Paused = verb == ControlPause
	case ControlEmpty:
		from := ch.Floor()
		ch.Start, ch.Watermark, ch.Finished = p.End(), p.End(), Offsets{}
		g.release(p, from, p.End())
		clear(ch.Attempts)
		clear(ch.Due)
	}
}

// emptyPartition forgets what no channel has got.
func (g *Group) emptyPartition(p *Partition) {
	if len(p.Channels) == 0 {
		g.Keep.Forget(&p.Messages, p.KeepFrom, p.Next)
		p.KeepFrom = p.Next
	} else if from := p.End(); from < p.Next {
		for _, ch := range p.Channels {
			ch.Finished.Add(Span{from, p.Next})
		}
		g.Keep.Forget(&p.Messages, from, p.Next)
	}
	if p.Paused {
		p.held = p.Next
	}
}
