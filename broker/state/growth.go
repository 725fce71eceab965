package state

import (
	"fmt"
	"math"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/keyvalue"
)

// A topic grows by one entry in the metadata, which adds the partitions and changes the setting
// SettingWidth. A node holds back its publishes to the topic until it sees that every partition
// has the topic's channels and settings; see Shared.Settle. So a new partition is complete before
// its first message, and an old one has stopped accepting idempotency keys that were routed with
// the old count before any node looks for such keys in it.

// KindGrow is the kind of a Grow entry.
const KindGrow = 23

// SettingWidth is the name of the setting that holds the partition count of a topic that has
// grown. A partition with a copy refuses new idempotency keys that were routed with a lower count.
const SettingWidth = "width"

// Grow is the metadata entry that raises the number of partitions to which a topic's publishes go.
// It has no effect if the topic does not exist or has at least as many. It needs feature level 3.
type Grow struct {
	Partition uint32 // identifies the topic
	Width     int
	// Paused lists what is paused on the only partition of a topic. Such a pause may be unknown
	// to the metadata, from which the new partitions get their state.
	Paused []SeenPause
}

// SeenPause names a paused channel, or the topic if Channel is 0, and the revision of the partition's
// copy of its SettingPaused at that time. It is outdated if the metadata has another revision.
type SeenPause struct {
	Channel  uint32
	Revision uint64
}

// Encode returns the payload of the entry.
func (e Grow) Encode() []byte {
	dst := appendUints([]byte{Version3}, uint64(e.Partition), uint64(e.Width), uint64(len(e.Paused)))
	for _, x := range e.Paused {
		dst = appendUints(dst, uint64(x.Channel), x.Revision)
	}
	return dst
}

func decodeGrow(in []byte) (Grow, error) {
	d := decoderOf(in, Version3)
	e := Grow{Partition: d.Uint32(), Width: decodeWidth(d)}
	for range d.Count(2) {
		e.Paused = append(e.Paused, SeenPause{d.Uint32(), d.Uint()})
	}
	return e, d.End()
}

// decodeWidth reads a partition count.
func decodeWidth(d *codec.Decoder) int {
	n := d.Uint()
	if n < 1 || n > MaxTopicPartitions {
		d.Fail(fmt.Errorf("partition count %d must be between 1 and %d", n, MaxTopicPartitions))
		return 1
	}
	return int(n)
}

// decodeWidthSetting decodes a value of SettingWidth. An empty value yields 0.
func decodeWidthSetting(value []byte) (int, error) {
	if len(value) == 0 {
		return 0, nil
	}
	d := codec.Decoder{In: value}
	n := decodeWidth(&d)
	return n, d.End()
}

// Growth returns the entry that raises the partition count of t.
func (s *Shared) Growth(t *Topic, width int) Grow {
	e := Grow{Partition: t.Partition, Width: width}
	p := s.PartitionOf(t)
	if p == nil || t.Width() > 1 {
		return e
	}
	copies := s.Group(t.Group).Settings // the metadata may already have a resume that the partition lacks
	note := func(channel uint32, paused bool) {
		if s.Work++; paused {
			e.Paused = append(e.Paused, SeenPause{channel, copies.Find(p.ID, channel, SettingPaused).Revision})
		}
	}
	note(0, p.Paused)
	for _, ch := range p.Channels {
		note(ch.ID, ch.Paused)
	}
	return e
}

// HasRoomToGrow reports whether enough partition IDs are left to raise the count of t. Each of
// its partitions may make one ID unusable; see sharesMessageIDs.
func (m *Metadata) HasRoomToGrow(t *Topic, width int) bool { return m.HasRoomFor(width + t.Width()) }

// applyGrow applies a Grow entry and returns the name of the topic.
func (m *Metadata) applyGrow(payload []byte) (string, error) {
	e, err := decodeGrow(payload)
	if err != nil {
		return "", fmt.Errorf("grow entry: %w", err)
	}
	i, exists := m.findTopic(e.Partition)
	if !exists {
		return "", nil
	}
	if t := m.Topics[i]; e.Width > t.PublishWidth() && m.HasRoomToGrow(t, e.Width) {
		m.grow(t, e)
	}
	return m.Topics[i].Name, nil
}

// widen raises the number of partitions to which the topic's publishes go.
func (m *Metadata) widen(t *Topic, width int) {
	t.EarlierWidths, t.Undeclared, t.settled = append(t.EarlierWidths, t.PublishWidth()), false, 0
	m.addPartitions(t, width)
	t.Added = t.Width() - width // the partitions for dead letters keep their numbers, so they are used first
}

func (m *Metadata) grow(t *Topic, e Grow) {
	m.widen(t, e.Width)
	for _, x := range e.Paused {
		if m.Settings.Find(t.Partition, x.Channel, SettingPaused).Revision == x.Revision {
			m.applySetting(Setting{Partition: t.Partition, Channel: x.Channel, Name: SettingPaused, Value: []byte{ControlPause}})
		}
	}
	m.applySetting(Setting{Partition: t.Partition, Name: SettingWidth, Value: codec.AppendUint(nil, uint64(e.Width))})
	if x := DeduplicationOf(m.Settings.Get(t.Partition, 0, DeduplicationSetting)); x.Window != 0 {
		m.applySetting(Setting{Partition: t.Partition, Name: DeduplicationSetting, Value: x.grownTo(e.Width).Encode()})
	}
}

// addPartitions adds partitions until the topic has the given number, each in a group that has
// the fewest of them.
func (m *Metadata) addPartitions(t *Topic, width int) {
	var load [MaxGroups + 1]int
	for _, x := range t.Placements {
		load[x.Group]++
	}
	m.work.Add(width)
	for t.Width() < width {
		if m.Partitions++; t.sharesMessageIDs(m.Partitions) {
			continue
		}
		group := m.GroupOf(m.Partitions)
		for other := uint32(1); other <= m.Groups; other++ {
			if load[other] < load[group] {
				group = other
			}
		}
		load[group]++
		m.addPartition(t, Placement{m.Partitions, group})
	}
}

// Settling reports whether the topic has grown, and this node has not seen Settle succeed since.
func (t *Topic) Settling() bool { return len(t.EarlierWidths) > 0 && t.settled < t.PublishWidth() }

// Settle checks whether all partitions of a topic that has grown are ready for publishes. It
// continues where the previous call stopped, and reports whether they are.
func (s *Shared) Settle(t *Topic) bool {
	for t.Settling() && s.isReady(t, t.settled) {
		t.settled++
	}
	return !t.Settling()
}

// isReady reports whether a partition knows the count of its topic and, if it was added, has all
// of the topic's channels and settings.
func (s *Shared) isReady(t *Topic, number int) bool {
	x := t.At(number)
	p := s.PartitionAt(x)
	switch s.Work++; {
	case p == nil || p.topicWidth < t.PublishWidth():
		return false
	case number < t.EarlierWidths[0]:
		return true
	case len(t.ChannelsAfter(p.OpenedUpTo(t))) > 0:
		return false
	}
	return !slices.ContainsFunc(s.Meta.Settings.OfTopic(t), func(e Setting) bool {
		s.Work++
		return e.IsCopied() && s.Group(x.Group).Settings.Find(p.ID, e.Channel, e.Name).Revision < e.Revision
	})
}

// OfTopic returns the metadata's settings of a topic and of all its channels.
func (all Settings) OfTopic(t *Topic) Settings {
	lo, hi := all.between(t.Partition, 0, math.MaxUint32)
	return all[lo:hi]
}

// loadKeyRules derives from a partition's settings how it treats idempotency keys.
func (g *Group) loadKeyRules(p *Partition) {
	g.loadFormerShare(p)
	p.topicWidth = keyvalue.Must(decodeWidthSetting(g.Settings.Get(p.ID, 0, SettingWidth)))
	p.setDeduplication(DeduplicationOf(g.Settings.Get(p.ID, 0, DeduplicationSetting)))
}

// FirstUse is the entry that creates a topic because a client has used it. It is a TopicCreate
// that also sets Topic.Undeclared, and needs feature level 3.
type FirstUse struct{ Name string }

// Encode returns the payload of the entry, whose kind is KindTopicCreate.
func (e FirstUse) Encode() []byte { return codec.AppendWord([]byte{Version3}, e.Name) }

func decodeFirstUse(in []byte) (FirstUse, error) {
	d := decoderOf(in, Version3)
	e := FirstUse{d.Word()}
	return e, d.End()
}

func (m *Metadata) applyFirstUse(payload []byte) (string, error) {
	e, err := decodeFirstUse(payload)
	switch {
	case err != nil:
		return "", fmt.Errorf("topic-create entry: %w", err)
	case m.Groups == 0:
		return "", fmt.Errorf("topic-create entry: there are no data groups")
	case m.ByName[e.Name] == nil && !m.Full():
		m.createTopic(TopicCreate(e))
		m.ByName[e.Name].Undeclared = true
	}
	return e.Name, nil
}

// tagGrowth marks the section of the metadata's checkpoint that has a record for each topic that
// has grown or is undeclared: its first partition, Undeclared, its partition count, and the list
// of its earlier counts.
const tagGrowth = 20

func (m *Metadata) growthSection() section {
	var dst []byte
	for _, t := range m.Topics {
		if !t.Undeclared && len(t.EarlierWidths) == 0 {
			continue
		}
		dst = appendUints(dst, uint64(t.Partition), codec.Bit(t.Undeclared), uint64(t.PublishWidth()), uint64(len(t.EarlierWidths)))
		for _, n := range t.EarlierWidths {
			dst = codec.AppendUint(dst, uint64(n))
		}
	}
	return section{tagGrowth, dst}
}

func (m *Metadata) loadGrowth(d *codec.Decoder) {
	first, undeclared, width := d.Uint32(), d.Bool(), decodeWidth(d)
	var earlier []int
	for range d.Count(1) {
		earlier = append(earlier, decodeWidth(d))
	}
	i, exists := m.findTopic(first)
	if !exists {
		d.Fail(fmt.Errorf("no topic starts with partition %d", first))
		return
	}
	t, all := m.Topics[i], append(slices.Clone(earlier), width)
	if all[0] != t.createdWidth() || width > t.Width() || !slices.IsSorted(all) {
		d.Fail(fmt.Errorf("topic %q has %d partitions, which contradicts its partition counts %v", t.Name, t.Width(), all))
		return
	}
	t.Undeclared, t.EarlierWidths, t.Added = undeclared, earlier, t.Width()-width
}
