package state

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
)

// Metadata is the replicated state of group 0: the cluster's members, and its topics and
// channels in order of creation.
type Metadata struct {
	Level      Level  // the cluster's feature level
	Groups     uint32 // number of data groups in the cluster, or 0 if this node does not know it yet
	Members    []member
	Partitions uint32   // number of partition IDs allocated so far; IDs start at 1
	channels   uint32   // last ID allocated to a channel or to a node's registration on an ephemeral one; IDs start at 1
	Topics     []*Topic // sorted by Partition
	ByName     map[string]*Topic
	addedTo    map[uint32]*Topic // the topics of the partitions that were added after a topic's creation, by partition ID
	Settings   Settings
	Access     AccessRules
	// Changed describes the entry that was applied last. It is not replicated.
	Changed Change
	work    Work
}

// Change identifies the channel that a metadata entry created, joined, left or deleted, or
// the topic that it deleted. It is zero for other entries.
type Change struct {
	Topic   *Topic // also set if the entry removed the topic
	Channel uint32 // ID of the channel, or 0
	Name    string // name of the channel
}

// member is a current or former node of the cluster.
type member struct {
	ID       uint64
	Address  string
	Retired  bool // the node was permanently replaced or removed
	Draining bool // the node should not be a leader
	Added    bool // the node was added to a running cluster, so the initial members' flags need not list it
	// Replaces is the ID of the member that is removed once this one votes in every group; 0 if none.
	Replaces uint64
}

// Member returns the node with the given ID, or nil if it has never been in the cluster.
func (m *Metadata) Member(id uint64) *member {
	for i := range m.Members {
		if m.Members[i].ID == id {
			return &m.Members[i]
		}
	}
	return nil
}

// AddMember adds a node and keeps Members sorted by ID.
func (m *Metadata) AddMember(id uint64, address string) {
	i, _ := slices.BinarySearchFunc(m.Members, id, func(x member, id uint64) int { return cmp.Compare(x.ID, id) })
	m.Members = slices.Insert(m.Members, i, member{ID: id, Address: address})
}

// Places returns the IDs of the current nodes in the order in which they are assigned as
// preferred leaders. A replacement takes the position of the node that it replaced, so only
// the groups that the replaced node led get a different leader. It assumes that newer nodes
// have higher IDs, as they usually do.
func (m *Metadata) Places() []uint64 {
	count := 0
	var places []uint64
	for _, x := range m.Members {
		places = append(places, x.ID)
		if x.holdsPlace() {
			count++
		}
	}
	for _, id := range places[count:] {
		if i := slices.IndexFunc(places[:count], func(id uint64) bool { return !m.Member(id).holdsPlace() }); i >= 0 {
			places[i] = id
		}
	}
	return places[:count]
}

func (x *member) holdsPlace() bool { return !x.Retired && x.Replaces == 0 }

// ChangeMembers applies a MembersChange entry.
func (m *Metadata) ChangeMembers(e MembersChange) {
	old := m.Member(e.Node)
	if old == nil {
		return
	}
	switch e.Verb {
	case MemberDrain, MemberServe:
		old.Draining = e.Verb == MemberDrain
	case MemberReplace:
		if old.Retired || e.NewNode != 0 && m.Member(e.NewNode) != nil {
			return
		}
		old.Retired = true
		for _, t := range slices.Clone(m.Topics) { // cloned because leave may delete ephemeral topics
			m.leave(t, func(j Join) bool { return j.node == e.Node })
		}
		if e.NewNode != 0 {
			m.AddMember(e.NewNode, e.Address)
		}
		m.endReplacementsOf(e.Node)
	}
}

// Topic is the metadata of one topic.
type Topic struct {
	Name       string
	Partition  uint32            // ID of the first partition, which also identifies the topic
	Group      uint32            // ID of the data group that holds the first partition
	Others     []Placement       // the topic's other partitions; always empty at feature level 1
	Added      int               // number of partitions at the end of Others that receive only dead letters
	Channels   []ChannelInfo     // sorted by ID
	channelIDs map[string]uint32 // by channel name
	turn       uint32            // number of the partition for this node's next publish without a key; not replicated

	// Unstored counts what this node has answered to publishes, and QuietUntil is the monotonic
	// time until which it logs no further refusal. Neither is replicated.
	Unstored   tally.Unstored
	QuietUntil int64

	EarlierWidths []int          // the partition counts that the topic had before it grew, oldest first
	Undeclared    bool           // a client created the topic by using it, and it has not grown
	later         map[uint32]int // numbers of the partitions that were added after the creation, by the bits of their IDs that a message ID holds
	settled       int            // number of partitions that Settle has found ready; not replicated
}

// ChannelInfo is one channel of a topic.
type ChannelInfo struct {
	ID    uint32
	Name  string
	joins []Join // nodes that have clients on an ephemeral channel; never empty for such a channel
}

// NewMetadata returns the empty metadata of a cluster that is not bootstrapped yet.
func NewMetadata() *Metadata { return &Metadata{Level: Level1, ByName: map[string]*Topic{}} }

// Full reports whether all partition IDs are used up.
func (m *Metadata) Full() bool { return m.partitionsLeft() == 0 }

// ChannelsFull reports whether the IDs for channels have run out. An ephemeral channel takes
// one for itself and one for each node that joins it.
func (m *Metadata) ChannelsFull() bool { return m.channels >= math.MaxUint32-2 }

// Channel returns the topic's channel with the given name, and whether it exists.
func (t *Topic) Channel(name string) (ChannelInfo, bool) {
	if i, exists := t.findName(name); exists {
		return t.Channels[i], true
	}
	return ChannelInfo{}, false
}

// find returns the index in Channels at which the channel with the given ID is or would be.
func (t *Topic) find(id uint32) (i int, exists bool) {
	return slices.BinarySearchFunc(t.Channels, id, func(ch ChannelInfo, id uint32) int { return cmp.Compare(ch.ID, id) })
}

func (t *Topic) findName(name string) (i int, exists bool) {
	if id, exists := t.channelIDs[name]; exists {
		return t.find(id)
	}
	return 0, false
}

func (t *Topic) addChannel(ch ChannelInfo) {
	if t.channelIDs == nil {
		t.channelIDs = map[string]uint32{}
	}
	t.Channels, t.channelIDs[ch.Name] = append(t.Channels, ch), ch.ID
}

// ChannelsAfter returns the topic's channels whose IDs are greater than id.
func (t *Topic) ChannelsAfter(id uint32) []ChannelInfo {
	i, exists := t.find(id)
	if exists {
		i++
	}
	return t.Channels[i:]
}

// findTopic returns the index in Topics at which the topic with the given first partition
// is or would be.
func (m *Metadata) findTopic(partition uint32) (i int, exists bool) {
	return slices.BinarySearchFunc(m.Topics, partition, func(t *Topic, id uint32) int { return cmp.Compare(t.Partition, id) })
}

// TopicOf returns the topic that owns a partition, or nil if there is none.
func (m *Metadata) TopicOf(partition uint32) *Topic {
	i, first := m.findTopic(partition)
	switch {
	case first:
		return m.Topics[i]
	case i > 0 && m.Topics[i-1].Owns(partition): // a topic's partitions have consecutive IDs, unless they were added later
		return m.Topics[i-1]
	}
	return m.addedTo[partition]
}

// Has reports whether the topic has a channel with the given ID.
func (t *Topic) Has(id uint32) bool {
	_, exists := t.find(id)
	return exists
}

// Dropped reports whether the partition's topic has been deleted. A partition ID that this
// metadata has not allocated yet does not count as deleted. It belongs to a newer topic:
// this node may be a deposed leader of group 0 that has not heard from its successor yet.
func (m *Metadata) Dropped(p *Partition) bool {
	t := m.ByName[p.Topic]
	return p.ID <= m.Partitions && (t == nil || !t.Owns(p.ID))
}

// Closed reports whether the channel with the given ID has been deleted from t. An ID that
// this node has not seen allocated yet does not count as deleted, because its metadata may
// be stale.
func (m *Metadata) Closed(t *Topic, id uint32) bool { return id <= m.channels && !t.Has(id) }

// Apply applies one entry and returns the name of the affected topic: the one that the entry names, or
// else the one that has gained a partition.
func (m *Metadata) Apply(kind uint8, payload []byte) (string, error) {
	m.Changed = Change{}
	lastPartition := m.Partitions
	topic, err := m.apply(kind, payload)
	if topic == "" && m.Partitions != lastPartition { // as when a policy creates its dead-letter topic
		if t := m.TopicOf(m.Partitions); t != nil {
			topic = t.Name
		}
	}
	m.keepClusterNumber()
	if kind == KindMembers || kind == KindMembership {
		m.Settings.prune(m.hasOwner)
	} else if t := m.Changed.Topic; t != nil {
		m.Settings.pruneOne(t.Partition, m.Changed.Channel, m.hasOwner)
	}
	return topic, err
}

func (m *Metadata) apply(kind uint8, payload []byte) (string, error) {
	if LevelOf(payload) > m.Level && kind != KindLevel {
		return "", fmt.Errorf("entry of kind %d needs feature level %d, and the cluster is at level %d", kind, LevelOf(payload), m.Level)
	}
	switch kind {
	case KindTopicCreate:
		if LevelOf(payload) >= Level3 {
			return m.applyFirstUse(payload)
		}
		if LevelOf(payload) > Level1 {
			e, err := decodePartitionedCreate(payload)
			if err != nil {
				return "", fmt.Errorf("topic-create entry: %w", err)
			}
			m.createPartitioned(e)
			return e.Name, nil
		}
		e, err := decodeTopicCreate(payload)
		if err != nil {
			return "", fmt.Errorf("topic-create entry: %w", err)
		}
		if m.Groups == 0 {
			return "", fmt.Errorf("topic-create entry: there are no data groups")
		}
		m.createTopic(e)
		return e.Name, nil
	case KindChannelCreate:
		e, err := decodeChannelCreate(payload)
		if err != nil {
			return "", fmt.Errorf("channel-create entry: %w", err)
		}
		m.createChannel(e)
		return e.Topic, nil
	case KindMembership:
		return "", m.applyMembership(payload)
	case KindMembers:
		e, err := decodeMembersChange(payload)
		if err != nil {
			return "", fmt.Errorf("members entry: %w", err)
		}
		m.ChangeMembers(e)
		return "", nil
	case KindChannelLeave:
		e, err := DecodeChannelLeave(payload)
		if err != nil {
			return "", fmt.Errorf("channel-leave entry: %w", err)
		}
		m.leaveChannel(e)
		return e.Topic, nil
	case KindDelete:
		e, err := DecodeDeletion(payload)
		if err != nil {
			return "", fmt.Errorf("delete entry: %w", err)
		}
		return m.remove(e), nil
	case KindMigrated:
		m.channels++
		return "", nil
	case KindLevel:
		e, err := decodeLevelRaise(payload)
		if err != nil {
			return "", fmt.Errorf("feature-level entry: %w", err)
		}
		m.Level = max(m.Level, e.Level)
		return "", nil
	case KindAccess:
		return "", m.applyAccess(payload)
	case KindGrow:
		return m.applyGrow(payload)
	case KindDeadLetterTopic:
		return m.applyDeadLetterTopic(payload)
	case KindSetting:
		e, err := decodeSettingEntry(payload)
		if err != nil {
			return "", fmt.Errorf("setting entry: %w", err)
		}
		m.applySetting(e)
		return "", nil
	}
	return "", fmt.Errorf("entry of kind %d does not belong in the metadata group", kind)
}

func (m *Metadata) createTopic(e TopicCreate) {
	if m.ByName[e.Name] != nil || m.Full() {
		return
	}
	m.Partitions++
	m.add(&Topic{Name: e.Name, Partition: m.Partitions, Group: m.GroupOf(m.Partitions)})
}

// GroupOf returns the ID of the data group that holds the partition.
func (m *Metadata) GroupOf(partition uint32) uint32 { return 1 + partition%m.Groups }

func (m *Metadata) add(t *Topic) {
	m.Topics = append(m.Topics, t)
	m.ByName[t.Name] = t
}

func (m *Metadata) createChannel(e ChannelCreateAt) {
	t := m.ByName[e.Topic]
	if t == nil {
		return // the topic was deleted after the entry was proposed
	}
	if x := m.Member(e.Node); x != nil && x.Retired {
		return // a removed node would keep the ephemeral channel alive forever
	}
	if m.ChannelsFull() {
		return // the counter must not wrap, because channels are ordered by ID
	}
	i, exists := t.findName(e.Name)
	if !exists {
		m.channels++
		i = len(t.Channels)
		t.addChannel(ChannelInfo{ID: m.channels, Name: e.Name})
		if len(e.Starts) > 0 {
			m.applySetting(Setting{Partition: t.Partition, Channel: m.channels, Name: settingStart, Value: appendStarts(nil, e.Starts)})
		}
	}
	m.Changed = Change{Topic: t, Channel: t.Channels[i].ID, Name: e.Name}
	ch := &t.Channels[i]
	if old := ch.JoinOf(e.Node); IsEphemeral(e.Name) && (old.Number == 0 || old.Life != e.Life) {
		m.channels++
		ch.joins = slices.DeleteFunc(ch.joins, func(j Join) bool { return j.node == e.Node })
		ch.joins = append(ch.joins, Join{e.Node, e.Life, m.channels})
	}
}

func (m *Metadata) leaveChannel(e ChannelLeave) {
	t := m.ByName[e.Topic]
	if t == nil {
		return
	}
	i, exists := t.find(e.Channel)
	if !exists {
		return
	}
	ch := &t.Channels[i]
	m.Changed = Change{Topic: t, Channel: ch.ID, Name: ch.Name}
	ch.joins = slices.DeleteFunc(ch.joins, func(j Join) bool { return j.Number == e.Join })
	if ch.unused() {
		m.removeChannel(t, i)
	}
}

// Checkpoint returns an encoding of the whole metadata, which LoadMetadata decodes.
func (m *Metadata) Checkpoint() []byte {
	_, dst := checkpointHead(m.Level, m.Settings, m.sections, nil)
	dst = codec.AppendUint(codec.AppendUint(dst, uint64(m.Partitions)), uint64(m.channels))
	dst = codec.AppendUint(codec.AppendUint(dst, uint64(m.Groups)), uint64(len(m.Members)))
	for _, x := range m.Members {
		flags := byte(0)
		if x.Retired {
			flags |= 1
		}
		if x.Draining {
			flags |= 2
		}
		if x.Added {
			flags |= 4
		}
		if x.Replaces != 0 {
			flags |= 8
		}
		dst = append(codec.AppendWord(codec.AppendUint(dst, x.ID), x.Address), flags)
		if x.Replaces != 0 {
			dst = codec.AppendUint(dst, x.Replaces)
		}
	}
	dst = codec.AppendUint(dst, uint64(len(m.Topics)))
	for _, t := range m.Topics {
		m.work.Add(1 + len(t.Channels))
		dst = codec.AppendUint(codec.AppendUint(codec.AppendWord(dst, t.Name), uint64(t.Partition)), uint64(t.Group))
		dst = codec.AppendUint(dst, uint64(len(t.Channels)))
		for _, ch := range t.Channels {
			dst = codec.AppendWord(codec.AppendUint(dst, uint64(ch.ID)), ch.Name)
			dst = codec.AppendUint(dst, uint64(len(ch.joins)))
			for _, j := range ch.joins {
				dst = codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, j.node), j.Life), uint64(j.Number))
			}
		}
	}
	return dst
}

// LoadMetadata reads what Checkpoint wrote.
func LoadMetadata(in []byte) (*Metadata, error) {
	m := NewMetadata()
	d, sections := openCheckpoint(in)
	m.Partitions, m.channels = d.Uint32(), d.Uint32()
	if m.Groups = d.Uint32(); m.Groups > MaxGroups {
		d.Fail(fmt.Errorf("%d data groups exceed the maximum of %d", m.Groups, MaxGroups))
	}
	for range d.Count(3) {
		x := member{ID: d.Uint(), Address: d.Text(MaxAddress)}
		flags := d.Byte()
		if flags&8 != 0 {
			x.Replaces = d.Uint()
		}
		if flags > 15 || flags&8 != 0 && x.Replaces == 0 {
			d.Fail(fmt.Errorf("node %d has unknown flags %#x", x.ID, flags))
		}
		x.Retired, x.Draining, x.Added = flags&1 != 0, flags&2 != 0, flags&4 != 0
		m.Members = append(m.Members, x)
	}
	for range d.Count(4) {
		t := &Topic{Name: d.Word(), Partition: d.Uint32(), Group: d.Uint32()}
		for range d.Count(3) {
			ch := ChannelInfo{ID: d.Uint32(), Name: d.Word()}
			for range d.Count(3) {
				ch.joins = append(ch.joins, Join{node: d.Uint(), Life: d.Uint(), Number: d.Uint32()})
			}
			if n := len(t.Channels); n > 0 && t.Channels[n-1].ID >= ch.ID {
				d.Fail(fmt.Errorf("the channels of topic %q are out of order", t.Name))
			}
			t.addChannel(ch)
		}
		if n := len(m.Topics); n > 0 && m.Topics[n-1].Partition >= t.Partition {
			d.Fail(fmt.Errorf("topics are out of order"))
		}
		m.add(t)
	}
	loadSections(d, sections, &m.Level, &m.Settings, m.loadRecord)
	if err := d.End(); err != nil {
		return nil, fmt.Errorf("checkpoint of the metadata group: %w", err)
	}
	return m, nil
}

// MaxGroups is the maximum number of data groups.
const MaxGroups = 255
