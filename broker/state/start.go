package state

import (
	"encoding/binary"
	"fmt"

	"pestle/broker/internal/codec"
)

// From feature level 4 on, the entry that creates a channel also stores its start positions in the
// metadata. Whichever node then opens the channel on a partition, the same entry positions it.

// settingStart is the name of the setting that holds a channel's Start values. It exists only in
// the metadata.
const settingStart = "start"

// Start is the position of a new channel in one partition. Its fields are those of a Seek.
type Start struct {
	Partition uint32
	Offset    uint64
	Backwards bool
}

func appendStarts(dst []byte, list []Start) []byte {
	for _, x := range list {
		dst = appendUints(dst, uint64(x.Partition), x.Offset, codec.Bit(x.Backwards))
	}
	return dst
}

func decodeStart(d *codec.Decoder) Start { return Start{d.Uint32(), d.Uint(), d.Bool()} }

func decodeStarts(in []byte) (list []Start, err error) {
	d := &codec.Decoder{In: in}
	for len(d.In) > 0 && d.Err == nil {
		if list = append(list, decodeStart(d)); len(list) > maxStarts {
			d.Fail(fmt.Errorf("a channel has more than %d start positions", maxStarts))
		}
	}
	return list, d.End()
}

// maxStarts allows for the partitions that a topic gains for dead letters.
const maxStarts = MaxTopicPartitions + MaxGroups

// ChannelCreateAt is a ChannelCreate that positions the channel if it is new. It needs feature
// level 4, unless Starts is empty.
type ChannelCreateAt struct {
	ChannelCreate
	Starts []Start
}

// Encode returns the payload of the entry, whose kind is KindChannelCreate.
func (e ChannelCreateAt) Encode() []byte {
	dst := e.ChannelCreate.Encode()
	if len(e.Starts) == 0 {
		return dst
	}
	dst[0] = Version4
	return codec.AppendBytes(dst, appendStarts(nil, e.Starts))
}

func decodeChannelCreate(in []byte) (e ChannelCreateAt, err error) {
	d, extended := newDecoder4(in, Version)
	e.ChannelCreate = ChannelCreate{Topic: d.Word(), Name: d.Word(), Node: d.Uint(), Life: d.Uint()}
	if extended {
		if e.Starts, err = decodeStarts(d.Bytes()); err != nil {
			return e, err
		}
	}
	return e, d.End()
}

// channelOpenAt is a ChannelOpen together with the seek to the channel's start.
type channelOpenAt struct {
	ChannelOpen
	start   Start // zero if the channel has none in this partition
	logTime int64
}

func (m *Metadata) opening(partition uint32, info ChannelInfo) channelOpenAt {
	e := channelOpenAt{ChannelOpen: ChannelOpen{partition, info.ID, info.Name}}
	t := m.TopicOf(partition)
	if t == nil {
		return e
	}
	d := &codec.Decoder{In: m.Settings.Get(t.Partition, info.ID, settingStart)}
	for len(d.In) > 0 {
		if x := decodeStart(d); x.Partition == partition {
			e.start = x
			break
		}
	}
	return e
}

// HasStart reports whether a channel was created at a position.
func (m *Metadata) HasStart(t *Topic, channel uint32) bool {
	return m.Settings.Get(t.Partition, channel, settingStart) != nil
}

// EncodeOpen returns the payload of the KindChannelOpen for a channel of a partition.
func (m *Metadata) EncodeOpen(partition uint32, info ChannelInfo) []byte {
	e := m.opening(partition, info)
	plain := e.Encode()
	if e.start.Partition == 0 {
		return plain
	}
	dst := append(binary.LittleEndian.AppendUint64([]byte{Version4}, 0), plain[1:]...) // the leader fills in the timestamp
	return appendUints(dst, e.start.Offset, codec.Bit(e.start.Backwards))
}

func decodeChannelOpen(in []byte) (e channelOpenAt, err error) {
	d, extended := newDecoder4(in, Version)
	if extended {
		e.logTime = int64(d.Fixed64())
	}
	e.ChannelOpen = ChannelOpen{Partition: d.Uint32(), Channel: d.Uint32(), Name: d.Word()}
	if extended {
		e.start = Start{e.Partition, d.Uint(), d.Bool()}
	}
	checkTimestamp(d, e.logTime)
	return e, d.End()
}

func (g *Group) openChannelAt(e channelOpenAt) Applied {
	done := g.openChannel(e.ChannelOpen)
	if done.Opened != nil && e.start.Partition != 0 {
		done.Opened.Opening = g.seek(Seek{Partition: e.Partition, Channel: e.Channel, Offset: e.start.Offset, Backwards: e.start.Backwards, LogTime: e.logTime}).Sought
	}
	return done
}
