package journalv1

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// This file decodes the payloads of version 1. Numbers are uvarints unless a width is
// given. The record kinds have the same numbers as today's, except for those below.
const (
	version = 1 // first byte of every payload

	kindChannelDelete = 4  // topic, channel ID; only ephemeral channels were ever deleted
	recordBodies      = 35 // message bodies that a later snapshot record refers to
	recordMoved       = 37 // one message, copied by compaction; laid out like state.RecordMessages
)

// newDecoder checks a payload's version byte and returns a decoder positioned after it.
func newDecoder(in []byte) *codec.Decoder {
	d := &codec.Decoder{In: in}
	if v := d.Byte(); d.Err == nil && v != version {
		d.Fail(fmt.Errorf("the record has version %d instead of %d, so no release of Pestle wrote it", v, version))
	}
	return d
}

// relabel converts a payload whose layout has not changed since version 1.
func relabel(in []byte) ([]byte, error) {
	d := newDecoder(in)
	return append([]byte{state.Version}, d.In...), d.Err
}

// convertPublish converts a version 1 publish entry, whose fields are: timestamp (8 bytes),
// partition, delay, number of messages, and the messages. The current format omits the
// number of messages. The result shift is how many bytes earlier the bodies therefore
// start.
func convertPublish(in []byte) (out []byte, shift int64, err error) {
	d := newDecoder(in)
	d.Fixed64()
	d.Uint32()
	d.Int()
	head := len(in) - len(d.In)
	count := d.Count(5)
	messages := d.In
	for range count {
		size := d.Uint()
		d.Fixed32()
		d.Take(size)
	}
	if err := d.End(); err != nil {
		return nil, 0, err
	}
	out = slices.Concat([]byte{state.Version}, in[1:head], messages)
	return out, int64(len(in) - len(out)), nil
}

// identity is the content of an identity record.
type identity struct {
	node, instance uint64
	rest           []byte // whether the node is bootstrapped, and its peers' instance numbers
}

func decodeIdentity(in []byte) (identity, error) {
	d := newDecoder(in)
	id := identity{node: d.Uint(), instance: d.Fixed64()}
	id.rest = slices.Clone(d.In)
	d.Uint()
	for range d.Count(9) {
		d.Uint()
		d.Fixed64()
	}
	if d.Err == nil && id.instance == 0 {
		d.Fail(errors.New("the node's identity has no instance number"))
	}
	return id, d.End()
}

// record returns today's identity record, which also has the cluster's ID.
func (id identity) record(cluster uint64) journal.Record {
	out := binary.LittleEndian.AppendUint64(codec.AppendUint([]byte{state.Version}, id.node), id.instance)
	out = binary.LittleEndian.AppendUint64(out, cluster)
	return journal.Record{Kind: state.RecordIdentity, Payload: append(out, id.rest...)}
}

// image is the content of a checkpoint or snapshot record.
type image struct {
	conf  replica.Conf
	chain uint64    // running hash of the applied entries
	meta  *metadata // for group 0
	data  *state.Group
}

// decodeImage decodes a checkpoint or snapshot record. Both start with the Raft membership
// and the running hash (8 bytes). A checkpoint continues with the group's state. A snapshot
// has the state's length, the state, and each partition's messages without their bodies.
func decodeImage(r journal.Record) (im image, err error) {
	d := newDecoder(r.Payload)
	im.conf, im.chain = replica.DecodeConf(d), d.Fixed64()
	var encoded []byte
	if r.Kind == state.RecordSnapshot {
		encoded = d.Bytes()
	} else {
		encoded = d.Take(uint64(len(d.In)))
	}
	switch {
	case d.Err != nil:
		return image{}, d.Err
	case r.Group == 0:
		im.meta, err = decodeMetadata(encoded)
	default:
		im.data, err = decodeGroup(encoded)
	}
	if err != nil {
		return image{}, err
	}
	if r.Kind == state.RecordSnapshot && im.data != nil {
		for _, p := range im.data.Partitions {
			decodeSnapshotMessages(d, p)
		}
	}
	return im, d.End()
}

// decodeSnapshotMessages adds a snapshot's messages to p. Each has: gap from the previous
// offset, log time, due time, size, CRC-32C (4 bytes), and the file and offset of its body.
// The file is 0 if the message was finished while the snapshot was being transferred.
func decodeSnapshotMessages(d *codec.Decoder, p *state.Partition) {
	next := uint64(0)
	for range d.Count(8) {
		m := index.Message{Offset: next + d.Uint(), LogTime: d.Int(), Due: d.Int(), Size: d.Uint32(), Sum: d.Fixed32()}
		m.Where = journal.Position{File: d.Uint(), Offset: d.Int()}
		if d.Err == nil && (m.Offset < next || m.Offset >= p.Next || m.Size > maxBody) {
			d.Fail(fmt.Errorf("the snapshot has an invalid message at offset %d of topic %q", m.Offset, p.Topic))
		}
		if d.Err != nil {
			return
		}
		p.Messages.Put(m)
		next = m.Offset + 1
	}
}

// maxBody is the size in bytes of the largest message that release 0.1.0 could accept.
const maxBody = 8 << 20

// record returns today's checkpoint or snapshot record for the image.
func (im image) record(kind uint8, group uint32, index, term uint64) journal.Record {
	out := binary.LittleEndian.AppendUint64(replica.AppendConf([]byte{state.Version}, im.conf), im.chain)
	out = codec.AppendUint(out, 0) // the checkpoint omits no finished messages, so there is no log index to wait for
	if group == 0 {
		out = append(out, im.meta.Checkpoint()...)
	} else {
		out = append(out, im.data.Checkpoint()...)
	}
	return journal.Record{Group: group, Kind: kind, Index: index, Term: term, Payload: out}
}

// decodeGroup decodes the state of a data group. It differs from today's encoding only in
// that topics and channels could not be paused.
func decodeGroup(in []byte) (*state.Group, error) {
	d, out := newDecoder(in), []byte{state.Version}
	number := func() { out = codec.AppendUint(out, d.Uint()) }
	name := func() { out = codec.AppendWord(out, d.Word()) }
	list := func(element func()) {
		n := d.Count(2)
		out = codec.AppendUint(out, uint64(n))
		for range n {
			element()
		}
	}
	pair := func() { number(); number() }
	number() // the group's clock
	list(func() {
		number()                // partition ID
		name()                  // topic
		pair()                  // next offset, total bytes
		number()                // first offset that is kept while there is no channel
		out = append(out, 0, 0) // not paused
		list(func() {
			number()             // channel ID
			name()               // channel name
			out = append(out, 0) // not paused
			pair()               // first offset, and offset up to which the channel has delivered
			number()             // time at which delivery progress was last recorded
			list(pair)           // ranges of finished offsets
			list(pair)           // attempts
			list(pair)           // due times
		})
	})
	if err := d.End(); err != nil {
		return nil, fmt.Errorf("state of a data group: %w", err)
	}
	g, err := state.LoadGroup(out, state.Nowhere{})
	if err != nil {
		return nil, err
	}
	for _, p := range g.Partitions {
		if p.Next > state.MaxOffset {
			return nil, fmt.Errorf("topic %q has %d messages, which is more than the limit", p.Topic, p.Next)
		}
	}
	return g, nil
}
