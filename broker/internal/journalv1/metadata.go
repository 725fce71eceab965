package journalv1

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
)

// metadata is the state of group 0. The converted state has no ephemeral channels, because
// release 0.1.0 deleted them when a broker restarted. The new leader of the metadata
// group closes them in the data groups.
type metadata struct {
	*state.Metadata
	lastChannel uint32                 // highest channel ID assigned so far
	ephemeral   map[uint32]channelName // ephemeral channels in the version 1 state, by ID
	inUse       map[channelName]bool   // names of the ephemeral channels
}

type channelName struct{ topic, channel string }

func newMetadata() *metadata {
	return &metadata{Metadata: state.NewMetadata(), ephemeral: map[uint32]channelName{}, inUse: map[channelName]bool{}}
}

// decodeMetadata decodes the state of group 0. It differs from today's encoding only in
// that a channel has no list of the nodes that joined it.
func decodeMetadata(in []byte) (*metadata, error) {
	d := newDecoder(in)
	partitions := d.Uint()
	m := newMetadata()
	m.lastChannel = d.Uint32()
	out := codec.AppendUint(codec.AppendUint([]byte{state.Version}, partitions), uint64(m.lastChannel))
	out = codec.AppendUint(out, d.Uint()) // number of data groups
	members := d.Count(3)
	out = codec.AppendUint(out, uint64(members))
	for range members {
		out = append(codec.AppendWord(codec.AppendUint(out, d.Uint()), d.Text(state.MaxAddress)), d.Byte())
	}
	topics := d.Count(4)
	out = codec.AppendUint(out, uint64(topics))
	for range topics {
		topic := d.Word()
		out = codec.AppendUint(codec.AppendUint(codec.AppendWord(out, topic), d.Uint()), d.Uint()) // partition and group
		var channels []byte
		count := uint64(0)
		for range d.Count(2) {
			id, name := d.Uint32(), d.Word()
			if state.IsEphemeral(name) {
				m.addEphemeral(id, channelName{topic, name})
				continue
			}
			channels = append(codec.AppendWord(codec.AppendUint(channels, uint64(id)), name), 0)
			count++
		}
		out = append(codec.AppendUint(out, count), channels...)
	}
	err := d.End()
	if err == nil {
		m.Metadata, err = state.LoadMetadata(out)
	}
	if err != nil {
		return nil, fmt.Errorf("state of the metadata group: %w", err)
	}
	return m, nil
}

// translate returns today's equivalent of the group's next entry. The caller must apply the
// result before it translates another entry.
func (m *metadata) translate(kind uint8, payload []byte) (uint8, []byte, error) {
	switch kind {
	case state.KindTopicCreate, state.KindMembers:
		out, err := relabel(payload)
		return kind, out, err
	case state.KindChannelCreate:
		d := newDecoder(payload)
		name := channelName{d.Word(), d.Word()}
		if err := d.End(); err != nil {
			return 0, nil, err
		}
		kind, payload = m.createChannel(name)
		return kind, payload, nil
	case kindChannelDelete:
		d := newDecoder(payload)
		topic, id := d.Word(), d.Uint32()
		if name := m.ephemeral[id]; name.topic == topic {
			delete(m.ephemeral, id)
			delete(m.inUse, name)
		}
		return replica.KindEmpty, nil, d.End()
	}
	return 0, nil, fmt.Errorf("the metadata group has an entry of unknown kind %d", kind)
}

func (m *metadata) createChannel(name channelName) (kind uint8, payload []byte) {
	t := m.ByName[name.topic]
	if t == nil || m.inUse[name] {
		return replica.KindEmpty, nil
	}
	if _, exists := t.Channel(name.channel); !exists {
		m.lastChannel++
	}
	if state.IsEphemeral(name.channel) {
		m.addEphemeral(m.lastChannel, name)
		return state.KindMigrated, []byte{state.Version}
	}
	return state.KindChannelCreate, state.ChannelCreate{Topic: name.topic, Name: name.channel}.Encode()
}

func (m *metadata) addEphemeral(id uint32, name channelName) {
	m.ephemeral[id], m.inUse[name] = name, true
}

// clusterID returns the cluster's ID, which version 1 did not store. The current broker
// derives it from the cluster's initial members. These are assumed to be the members with
// the lowest node IDs, because replaced members stay in the list and replacements usually
// have higher IDs. A wrong guess is harmless between nodes that have met before: they
// accept each other's cluster IDs.
//
// The result is 0 on a joining node that does not know the members yet.
func (m *metadata) clusterID() uint64 {
	size := 0
	for _, x := range m.Members {
		size += int(codec.Bit(!x.Retired))
	}
	var founders []byte
	for _, x := range m.Members[:size] {
		founders = codec.AppendWord(codec.AppendUint(founders, x.ID), x.Address)
	}
	if founders == nil {
		return 0
	}
	sum := sha256.Sum256(founders)
	return binary.LittleEndian.Uint64(sum[:])
}
