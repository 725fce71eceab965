package state

import (
	"cmp"
	"slices"

	"pestle/broker/internal/keyvalue"
)

// AdoptFromGroups brings the metadata up to date with the data groups, as Reconcile requires. On a
// node that has stopped, a data group can be ahead of the metadata group, and have topics, channels
// and settings whose creation or deletion the metadata has not seen.
func (s *Shared) AdoptFromGroups() {
	m := s.Meta
	partitions, channels := m.Partitions, m.channels
	s.adoptDeletions()
	var unknown []Placement
	for i, g := range s.Groups {
		m.Level = max(m.Level, g.Level)
		for _, p := range g.Partitions {
			if p.ID > partitions && !g.hasEnded(channelKey{p.ID, 0}) {
				unknown = append(unknown, Placement{p.ID, uint32(i + 1)})
			}
		}
		g.reserveIDs(m)
	}
	slices.SortFunc(unknown, func(a, b Placement) int { return cmp.Compare(a.Partition, b.Partition) })
	for _, x := range unknown {
		switch t := m.ByName[s.PartitionAt(x).Topic]; {
		case t == nil:
			m.add(&Topic{Name: s.PartitionAt(x).Topic, Partition: x.Partition, Group: x.Group})
		case t.Partition > partitions && t.Added == 0 && x.Partition == t.Partition+uint32(t.Width()):
			t.Others = append(t.Others, x)
		default:
			m.addPartition(t, x)
		}
	}
	for _, t := range m.Topics {
		s.adoptChannels(t, channels)
	}
	m.Settings.prune(m.hasOwner)
	s.adoptSettings()
	for _, t := range m.Topics {
		width := keyvalue.Must(decodeWidthSetting(m.Settings.Get(t.Partition, 0, SettingWidth)))
		if width > t.PublishWidth() && m.HasRoomToGrow(t, width) {
			m.widen(t, width)
		}
	}
}

func (s *Shared) adoptDeletions() {
	for _, t := range slices.Clone(s.Meta.Topics) {
		for _, ch := range append([]ChannelInfo{{}}, t.Channels...) { // the ID 0 stands for the topic
			for _, x := range t.Placements {
				if s.Group(x.Group).hasEnded(channelKey{x.Partition, ch.ID}) {
					s.Meta.remove(Deletion{Partition: t.Partition, Channel: ch.ID})
				}
			}
		}
	}
}

// reserveIDs keeps the metadata from allocating an ID that the group uses or remembers as deleted.
func (g *Group) reserveIDs(m *Metadata) {
	reserve := func(partition, channel uint32) {
		m.Partitions, m.channels = max(m.Partitions, partition), max(m.channels, channel)
	}
	for _, p := range g.Partitions {
		reserve(p.ID, 0)
		for _, ch := range p.Channels {
			reserve(0, ch.ID)
		}
	}
	for _, x := range g.ended {
		reserve(x.partition, x.channel)
	}
	for _, x := range g.endedRanges {
		reserve(x.Last, x.Channel)
	}
}

// adoptChannels adds the channels of a topic's partitions whose IDs are above known. Each replaces
// an older channel of the same name.
func (s *Shared) adoptChannels(t *Topic, known uint32) {
	var found []ChannelInfo
	for _, x := range t.Placements {
		if p := s.PartitionAt(x); p != nil {
			for _, ch := range p.Channels {
				if ch.ID > known && !IsEphemeral(ch.Name) {
					found = append(found, ChannelInfo{ID: ch.ID, Name: ch.Name})
				}
			}
		}
	}
	slices.SortFunc(found, func(a, b ChannelInfo) int { return cmp.Compare(a.ID, b.ID) })
	for _, ch := range found {
		if i, exists := t.findName(ch.Name); exists {
			t.Channels = slices.Delete(t.Channels, i, i+1)
		}
		t.addChannel(ch)
	}
}

// adoptSettings replaces each original of which a partition has a newer copy.
func (s *Shared) adoptSettings() {
	m := s.Meta
	for _, g := range s.Groups {
		for _, x := range g.Settings {
			if t := m.TopicOf(x.Partition); t != nil {
				if x.Partition = t.Partition; m.hasOwner(x) && x.Revision > m.Settings.Find(x.Partition, x.Channel, x.Name).Revision {
					m.Settings.set(x)
				}
			}
		}
	}
}
