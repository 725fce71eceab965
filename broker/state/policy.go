package state

import (
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/policy"
)

// DeadLetterLoop returns the topics through which the dead letters of t would come back to t
// if they went to the named topic. The result starts and ends with t. It is nil if there is
// no such loop.
func (m *Metadata) DeadLetterLoop(t *Topic, name string) []string {
	reachedFrom := map[string]string{name: t.Name}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		switch next := m.ByName[queue[0]]; next {
		case nil:
		case t:
			loop := []string{t.Name}
			for at := reachedFrom[t.Name]; at != t.Name; at = reachedFrom[at] {
				loop = append(loop, at)
			}
			loop = append(loop, t.Name)
			slices.Reverse(loop)
			return loop
		default:
			m.work.Add(1 + len(next.Channels))
			for _, ch := range next.Channels {
				to := policy.MustDecode(m.Settings.Get(next.Partition, ch.ID, policy.Name)).DeadLetterTopic
				if _, seen := reachedFrom[to]; !seen && to != "" {
					reachedFrom[to], queue = next.Name, append(queue, to)
				}
			}
		}
	}
	return nil
}

// admitPolicy reports whether the entry that sets a channel's policy takes effect, and if so
// provides its dead-letter topic. The node that proposed the entry has looked for loops too,
// but two concurrent entries can form one.
func (m *Metadata) admitPolicy(e Setting) bool {
	t, name := m.TopicOf(e.Partition), policy.MustDecode(e.Value).DeadLetterTopic
	if t == nil || name == "" {
		return true
	}
	if m.DeadLetterLoop(t, name) != nil {
		return false
	}
	m.provideDeadLetterTopic(t, name)
	return true
}

// KindDeadLetterTopic is the kind of a DeadLetterTopic entry.
const KindDeadLetterTopic = 20

// DeadLetterTopic is the metadata entry that provides the dead-letter topic of a channel's
// policy again. That is necessary if the topic was deleted, or the channel's own topic has
// gained a partition. The entry needs feature level 2.
type DeadLetterTopic struct{ Partition, Channel uint32 }

// Encode returns the payload of the entry.
func (e DeadLetterTopic) Encode() []byte {
	return appendUints([]byte{Version2}, uint64(e.Partition), uint64(e.Channel))
}

func decodeDeadLetterTopic(in []byte) (DeadLetterTopic, error) {
	d := newDecoder2(in)
	e := DeadLetterTopic{d.Uint32(), d.Uint32()}
	return e, d.End()
}

// applyDeadLetterTopic applies a DeadLetterTopic entry and returns the name of the topic.
func (m *Metadata) applyDeadLetterTopic(payload []byte) (string, error) {
	e, err := decodeDeadLetterTopic(payload)
	if err != nil {
		return "", fmt.Errorf("dead-letter-topic entry: %w", err)
	}
	t := m.TopicOf(e.Partition)
	if t == nil {
		return "", nil
	}
	name := policy.MustDecode(m.Settings.Get(t.Partition, e.Channel, policy.Name)).DeadLetterTopic
	if name != "" {
		m.provideDeadLetterTopic(t, name)
	}
	return name, nil
}

// provideDeadLetterTopic creates the named topic if necessary, and adds a partition to it in
// each group of the source in which it has none. A message can move atomically only within a
// group.
func (m *Metadata) provideDeadLetterTopic(source *Topic, name string) {
	m.createPartitioned(PartitionedCreate{name, []uint32{source.Group}})
	t := m.ByName[name]
	if t == nil {
		return // no partition ID is left
	}
	var covered [MaxGroups + 1]bool
	for _, x := range t.Placements {
		covered[x.Group] = true
	}
	m.work.Add(t.Width() + source.Width())
	for _, x := range source.Placements {
		for !covered[x.Group] && !m.Full() {
			if m.Partitions++; !t.sharesMessageIDs(m.Partitions) {
				m.addPartition(t, Placement{m.Partitions, x.Group})
				covered[x.Group] = true
			}
		}
	}
}

// sharesMessageIDs reports whether the messages of a partition with the given ID would have
// the same IDs as those of one of the topic's partitions.
func (t *Topic) sharesMessageIDs(partition uint32) bool {
	_, exists := t.NumberOfMessage(uint64(partition) << 44)
	return exists
}

func (m *Metadata) addPartition(t *Topic, x Placement) {
	if m.addedTo == nil {
		m.addedTo = map[uint32]*Topic{}
	}
	if t.later == nil {
		t.later = map[uint32]int{}
	}
	t.later[x.Partition&MaxPartition] = t.Width()
	t.Others, t.Added, m.addedTo[x.Partition] = append(t.Others, x), t.Added+1, t
}

// PublishWidth returns the number of partitions to which publishes go. It changes only when an
// operator raises it. The other partitions were added for dead letters.
func (t *Topic) PublishWidth() int { return t.Width() - t.Added }

// createdWidth returns the number of partitions that the topic was created with.
func (t *Topic) createdWidth() int { return t.Width() - len(t.later) }

// addedPartitions returns the partitions that were added after the topic's creation.
func (t *Topic) addedPartitions() []Placement { return t.Others[t.createdWidth()-1:] }

// NumberOfMessage returns the number of the partition that holds the message with the given
// ID, and whether the topic has such a partition.
func (t *Topic) NumberOfMessage(id uint64) (number int, exists bool) {
	low := uint32(id >> 44)
	if n := int((low - t.Partition) & MaxPartition); n < t.createdWidth() {
		return n, true
	}
	number, exists = t.later[low]
	return number, exists
}

// FirstIn returns the topic's first partition in a group, and whether it has one there. That
// partition receives the group's dead letters.
func (t *Topic) FirstIn(group uint32) (Placement, bool) {
	for _, x := range t.Placements {
		if x.Group == group {
			return x, true
		}
	}
	return Placement{}, false
}

// tagAddedPartitions marks the section of the metadata's checkpoint that lists the partitions
// that were added after their topic's creation. Its records are like those of tagPartitions.
const tagAddedPartitions = 8

func (m *Metadata) addedPartitionsSection() section {
	var dst []byte
	for _, t := range m.Topics {
		for _, x := range t.addedPartitions() {
			dst = appendUints(dst, uint64(t.Partition), uint64(x.Partition), uint64(x.Group))
		}
	}
	return section{tagAddedPartitions, dst}
}

func (m *Metadata) loadAddedPartition(d *codec.Decoder) {
	first, x := d.Uint32(), Placement{d.Uint32(), d.Uint32()}
	if i, exists := m.findTopic(first); exists && x.Group <= MaxGroups && !m.Topics[i].sharesMessageIDs(x.Partition) {
		m.addPartition(m.Topics[i], x)
	} else {
		d.Fail(fmt.Errorf("no topic starts with partition %d, or it cannot have partition %d in data group %d", first, x.Partition, x.Group))
	}
}
