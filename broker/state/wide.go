package state

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/keyvalue"
)

// This file holds what a data group needs for topics with several partitions: pausing and
// emptying that survive a crash between two partitions, and one tombstone for all partitions.

// The names of the settings that pause, resume or empty all partitions of a topic or channel.
// A partition acts once on each revision, when it receives the copy.
const (
	SettingPaused  = "paused"
	SettingEmptied = "emptied"
)

// SettingOwners is the name of the setting that assigns the partitions of an ordered channel
// to consumers. It exists only in the metadata.
const SettingOwners = "owners"

// ControlSetting returns the name and value of the setting that applies a Control verb to
// every partition that exists now.
func (m *Metadata) ControlSetting(verb uint8) (name string, value []byte) {
	if verb == ControlEmpty {
		return SettingEmptied, codec.AppendUint([]byte{verb}, uint64(m.Partitions))
	}
	return SettingPaused, []byte{verb}
}

// controlOf returns the Control that a partition's copy of a setting stands for, if any.
func controlOf(e Setting) (x Control, ok bool) {
	if e.Name == SettingPaused || e.Name == SettingEmptied {
		x = keyvalue.Must(decodeControlSetting(e))
	}
	return x, x.Verb != 0
}

// decodeControlSetting decodes a setting that ControlSetting returned. The result is zero if
// the setting does nothing to its partition.
func decodeControlSetting(e Setting) (Control, error) {
	if len(e.Value) == 0 {
		return Control{}, nil
	}
	d := codec.Decoder{In: e.Value}
	x := Control{Verb: d.Byte(), Partition: e.Partition, Channel: e.Channel}
	switch {
	case e.Name == SettingPaused && (x.Verb == ControlPause || x.Verb == ControlResume):
	case e.Name == SettingEmptied && x.Verb == ControlEmpty:
		if e.Partition > d.Uint32() { // a topic can gain a partition later, which must not be emptied
			x = Control{}
		}
	default:
		d.Fail(fmt.Errorf("invalid control operation %d", x.Verb))
	}
	return x, d.End()
}

// setting applies a Setting entry to a data group.
func (g *Group) setting(e Setting) Applied {
	before := g.Settings.Find(e.Partition, e.Channel, e.Name).Revision
	g.applySetting(e)
	if x, ok := controlOf(e); ok && g.Settings.Find(e.Partition, e.Channel, e.Name).Revision > before {
		done := g.control(x)
		done.Control = x
		return done
	}
	return Applied{Partition: g.Partition(e.Partition)}
}

// KindTombstone is the kind of a Tombstone entry.
const KindTombstone = 18

// tagTombstones marks the checkpoint section of a data group that has one record for each
// Tombstone.
const tagTombstones = 6

// Tombstone is the entry that records the deletion of a topic, or of one of its channels,
// for a range of partition IDs at once. It precedes the entries that drop the partitions or
// close the channel on them, which would otherwise displace all of the group's other
// tombstones. It needs feature level 2.
type Tombstone struct {
	First, Last uint32 // the partitions' IDs, inclusive
	Channel     uint32 // 0 if the partitions themselves are deleted
}

// Encode returns the payload of the entry.
func (e Tombstone) Encode() []byte { return e.append([]byte{Version2}) }

func (e Tombstone) append(dst []byte) []byte {
	return appendUints(dst, uint64(e.First), uint64(e.Last), uint64(e.Channel))
}

func decodeTombstone(d *codec.Decoder) Tombstone {
	e := Tombstone{d.Uint32(), d.Uint32(), d.Uint32()}
	if d.Err == nil && e.First > e.Last {
		d.Fail(fmt.Errorf("the range of partitions from %d to %d is empty", e.First, e.Last))
	}
	return e
}

func decodeTombstoneEntry(in []byte) (Tombstone, error) {
	d := newDecoder2(in)
	e := decodeTombstone(d)
	return e, d.End()
}

// Covers reports whether the tombstone applies to a channel of a partition, or to the
// partition itself if channel is 0.
func (e Tombstone) Covers(partition, channel uint32) bool {
	return e.Channel == channel && e.First <= partition && partition <= e.Last
}

func (g *Group) applyTombstone(payload []byte) error {
	e, err := decodeTombstoneEntry(payload)
	if err != nil {
		return fmt.Errorf("tombstone entry: %w", err)
	}
	if !slices.Contains(g.endedRanges, e) {
		g.endedRanges = append(g.endedRanges, e)
		g.endedRanges = slices.Delete(g.endedRanges, 0, max(0, len(g.endedRanges)-cmp.Or(g.tuning().MaxEnded, maxEnded)))
	}
	return nil
}

func (g *Group) tombstoneSection() section {
	s := section{tag: tagTombstones}
	for _, x := range g.endedRanges {
		s.data = x.append(s.data)
	}
	return s
}

// Tombstone returns the entry that records the deletion of the topic, or of its channel with
// the given ID, for the partitions that the topic was created with.
func (t *Topic) Tombstone(channel uint32) Tombstone {
	return Tombstone{t.Partition, t.At(t.createdWidth() - 1).Partition, channel}
}

// TombstoneAround is like Tombstone for the partition with the given number and those whose IDs
// are consecutive with its own.
func (t *Topic) TombstoneAround(number int, channel uint32) Tombstone {
	if number < t.createdWidth() {
		return t.Tombstone(channel)
	}
	id := t.At(number).Partition
	e := Tombstone{id, id, channel}
	for n := number - 1; n >= t.createdWidth() && t.At(n).Partition == e.First-1; n-- {
		e.First--
	}
	for n := number + 1; n < t.Width() && t.At(n).Partition == e.Last+1; n++ {
		e.Last++
	}
	return e
}

// lookupsPerWork is the number of partition IDs that DeletedAround tries per unit of work. Its
// search has a fixed limit, so it does not grow with the load.
const lookupsPerWork = 64

// DeletedAround returns a Tombstone for a partition whose topic has been deleted. The
// metadata no longer knows that topic's other partitions, so the range includes all deleted
// partitions that could have been among them.
func (m *Metadata) DeletedAround(partition uint32) Tombstone {
	e := Tombstone{First: partition, Last: partition}
	for e.First > 1 && partition-e.First < MaxTopicPartitions && m.TopicOf(e.First-1) == nil {
		e.First--
	}
	for e.Last < m.Partitions && e.Last-partition < MaxTopicPartitions && m.TopicOf(e.Last+1) == nil {
		e.Last++
	}
	m.work.Add(int(e.Last-e.First) / lookupsPerWork)
	return e
}

// HasSibling reports whether the partition that follows p in the group has the same topic.
func (g *Group) HasSibling(p *Partition) bool {
	i := searchPartition(g.Partitions, p.ID) + 1
	return i < len(g.Partitions) && g.Partitions[i].Topic == p.Topic
}
