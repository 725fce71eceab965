package state

import (
	"fmt"
	"slices"
)

// Reconcile turns the checkpoints of a backup into the state of a new cluster that has no
// members yet. The metadata must be at least as recent as every data group.
//
// It removes the ephemeral channels, whose clients are gone, and completes the creations
// and deletions that the data groups have not seen. It returns an error if the checkpoints
// cannot have come from one cluster.
func (s *Shared) Reconcile() error {
	m := s.Meta
	m.Members = nil
	for _, t := range slices.Clone(m.Topics) {
		m.leave(t, func(Join) bool { return true })
	}
	m.Settings.prune(m.hasOwner)
	homes := map[uint32]uint32{} // data group by partition
	for _, t := range m.Topics {
		for _, x := range t.Placements {
			if x.Group == 0 || x.Group > uint32(len(s.Groups)) || x.Partition == 0 || x.Partition > m.Partitions || homes[x.Partition] != 0 {
				return fmt.Errorf("topic %q has the invalid partition %d in data group %d", t.Name, x.Partition, x.Group)
			}
			homes[x.Partition] = x.Group
		}
	}
	for i, g := range s.Groups {
		g.Partitions = slices.DeleteFunc(g.Partitions, func(p *Partition) bool { return homes[p.ID] != uint32(i+1) })
	}
	for _, t := range m.Topics {
		for _, x := range t.Placements {
			if err := s.Group(x.Group).reconcile(x.Partition, t, m); err != nil {
				return err
			}
		}
	}
	for _, g := range s.Groups {
		g.Settings.prune(g.HasOwner)
	}
	return nil
}

// reconcile gives a partition of topic t the channels that the metadata lists.
func (g *Group) reconcile(partition uint32, t *Topic, m *Metadata) error {
	p := g.openPartition(PartitionOpen{partition, t.Name})
	if p == nil {
		return fmt.Errorf("topic %q exists, but its partition %d was deleted", t.Name, partition)
	}
	if err := p.Check(); err != nil {
		return err
	}
	for _, ch := range slices.Clone(p.Channels) {
		if !t.Has(ch.ID) {
			g.closeChannel(ChannelClose{p.ID, ch.ID})
		}
	}
	for _, info := range t.Channels {
		e := m.opening(p.ID, info)
		if e.start.Partition != 0 {
			g.Level = max(g.Level, Level4)
		}
		g.openChannelAt(e)
	}
	return nil
}

// Check returns an error if the partition refers to offsets that it does not have.
func (p *Partition) Check() error {
	end := max(p.KeepFrom, p.pausedAt, p.RetainFrom)
	if spans := p.gaps.Spans(); len(spans) > 0 {
		end = max(end, spans[len(spans)-1].Hi)
	}
	for _, ch := range p.Channels {
		end = max(end, ch.Start, ch.Watermark)
		if spans := ch.Finished.Spans(); len(spans) > 0 {
			end = max(end, spans[len(spans)-1].Hi)
		}
	}
	if end > p.Next || p.Next > MaxOffset {
		return fmt.Errorf("topic %q refers to offset %d, but ends at offset %d", p.Topic, end, p.Next)
	}
	return nil
}

// Discard records that no channel needs the offsets in the ascending spans. They belong to
// messages that were finished or discarded after the partition's checkpoint was taken for a
// backup, and before they could be copied. The level is the cluster's feature level.
func (p *Partition) Discard(spans []Span, level Level) {
	if len(spans) == 0 {
		return
	}
	end := spans[len(spans)-1].Hi
	if p.Paused {
		p.pausedAt = max(p.pausedAt, end) // the paused topic must have been resumed or emptied during the backup
	}
	if len(p.Channels) == 0 && level < Level2 {
		p.KeepFrom = max(p.KeepFrom, end) // without a channel, this level always discards the older messages too
	}
	for _, s := range spans {
		p.gaps.include(Span{max(s.Lo, p.keptFrom()), s.Hi})
		p.private.remove(s)
		p.spared.remove(s)
	}
	p.dropOldGaps()
	for _, ch := range p.Channels {
		for _, s := range spans {
			ch.Finished.include(Span{max(s.Lo, ch.Start), s.Hi})
			ch.forgetDeliveries(s)
			ch.replayed.remove(s)
		}
	}
}
