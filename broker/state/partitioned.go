package state

import (
	"fmt"
	"math"
	"slices"

	"pestle/broker/internal/codec"
)

// Placement is one partition of a topic and the data group that holds it.
type Placement struct{ Partition, Group uint32 }

// MaxTopicPartitions is the maximum number of partitions of one topic.
const MaxTopicPartitions = 1024

// PartitionedCreate is the entry that creates a topic with one partition in each of the
// listed data groups; a group may be listed more than once. It needs feature level 2. It
// has no effect if the topic exists, a listed group does not exist, or too few partition
// IDs are left.
type PartitionedCreate struct {
	Name   string
	Groups []uint32
}

// Encode returns the payload of the entry, whose kind is KindTopicCreate.
func (e PartitionedCreate) Encode() []byte {
	dst := codec.AppendUint(codec.AppendWord([]byte{Version2}, e.Name), uint64(len(e.Groups)))
	for _, group := range e.Groups {
		dst = codec.AppendUint(dst, uint64(group))
	}
	return dst
}

func decodePartitionedCreate(in []byte) (PartitionedCreate, error) {
	d := newDecoder2(in)
	e := PartitionedCreate{Name: d.Word()}
	n := d.Count(1)
	if n < 1 || n > MaxTopicPartitions {
		d.Fail(fmt.Errorf("partition count %d must be between 1 and %d", n, MaxTopicPartitions))
		return e, d.Err
	}
	for range n {
		e.Groups = append(e.Groups, d.Uint32())
	}
	return e, d.End()
}

func (m *Metadata) createPartitioned(e PartitionedCreate) {
	missing := func(group uint32) bool { return group == 0 || group > m.Groups }
	if m.ByName[e.Name] != nil || slices.ContainsFunc(e.Groups, missing) || uint32(len(e.Groups)) > m.partitionsLeft() {
		return
	}
	m.Partitions++
	t := &Topic{Name: e.Name, Partition: m.Partitions, Group: e.Groups[0]}
	for _, group := range e.Groups[1:] {
		m.Partitions++
		t.Others = append(t.Others, Placement{m.Partitions, group})
	}
	m.add(t)
}

// partitionsLeft returns the number of partition IDs that are still unused. At feature
// level 1, the whole partition ID must fit into a message ID. From level 2 on, a message ID
// holds only its low 20 bits, which is enough to distinguish the messages of one
// subscription.
func (m *Metadata) partitionsLeft() uint32 {
	if m.Level >= Level2 {
		return math.MaxUint32 - m.Partitions
	}
	return MaxPartition - min(m.Partitions, MaxPartition)
}

// Owns reports whether the partition with the given ID is one of the topic's.
func (t *Topic) Owns(partition uint32) bool {
	return t.NumberOf(partition) >= 0
}

// Width returns the number of the topic's partitions.
func (t *Topic) Width() int { return 1 + len(t.Others) }

// At returns the topic's partition with the given number. Users see these numbers, which
// run from 0 to Width()-1, and not partition IDs.
func (t *Topic) At(number int) Placement {
	if number == 0 {
		return Placement{t.Partition, t.Group}
	}
	return t.Others[number-1]
}

// NumberOf returns the number, within the topic, of the partition with the given ID, or -1
// if the topic has no such partition. The partitions that the topic was created with have
// consecutive IDs.
func (t *Topic) NumberOf(partition uint32) int {
	if partition >= t.Partition && partition-t.Partition < uint32(t.createdWidth()) {
		return int(partition - t.Partition)
	}
	if number, exists := t.later[partition&MaxPartition]; exists && t.At(number).Partition == partition {
		return number
	}
	return -1
}

// Placements yields the topic's partitions with their numbers.
func (t *Topic) Placements(yield func(number int, x Placement) bool) {
	for i := range t.Width() {
		if !yield(i, t.At(i)) {
			return
		}
	}
}

// PartitionAt returns the state of a partition, or nil if it is not open.
func (s *Shared) PartitionAt(x Placement) *Partition { return s.Group(x.Group).Partition(x.Partition) }
