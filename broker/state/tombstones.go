package state

import (
	"cmp"
	"slices"

	"pestle/broker/internal/guard"
)

// channelKey identifies a channel of a partition, or the partition itself if channel is 0.
type channelKey struct{ partition, channel uint32 }

// maxEnded is the number of deleted partitions and channels that a group remembers.
const maxEnded = 256

// markEnded records that a partition or channel is permanently deleted, so that a late
// entry that opens it is ignored. Such an entry can come from a node that has not seen the
// deletion yet, or could not reach the leader earlier. If it were applied, an orphaned
// channel would take the backlog meant for the next channel, and an orphaned partition
// would accept messages that are then dropped with it.
func (g *Group) markEnded(x channelKey) {
	if !g.hasEnded(x) {
		g.ended = append(g.ended, x)
		g.guards().AddIf(guard.MaxEnded, len(g.ended) > cmp.Or(g.tuning().MaxEnded, maxEnded))
		g.ended = slices.Delete(g.ended, 0, max(0, len(g.ended)-cmp.Or(g.tuning().MaxEnded, maxEnded)))
	}
}

// Ended reports whether this group has applied the given deletion of a topic or channel. A
// tombstone alone does not show that, because a Tombstone entry precedes the removal.
func (g *Group) Ended(e Deletion) bool {
	p := g.Partition(e.Partition)
	return p == nil && g.hasEnded(channelKey{e.Partition, 0}) ||
		e.Channel != 0 && (p == nil || p.Channel(e.Channel) == nil) && g.hasEnded(channelKey{e.Partition, e.Channel})
}

// MayHaveForgotten reports whether the group may have applied a deletion too long ago for Ended to show it.
func (g *Group) MayHaveForgotten(e Deletion) bool {
	p := g.Partition(e.Partition)
	isAbsent := p == nil || e.Channel != 0 && p.Channel(e.Channel) == nil
	return isAbsent && max(len(g.ended), len(g.endedRanges)) >= cmp.Or(g.tuning().MaxEnded, maxEnded)
}

func (g *Group) hasEnded(x channelKey) bool {
	return slices.ContainsFunc(g.endedRanges, func(e Tombstone) bool { return e.Covers(x.partition, x.channel) }) || slices.Contains(g.ended, x)
}

// Overtaken guards against reopening a deleted partition or channel. If the entry opens one
// that the metadata has deleted, Overtaken returns the entry that drops or closes it
// instead. It returns any other entry unchanged. The group's own guard is not enough,
// because a group remembers only its most recent deletions.
func (m *Metadata) Overtaken(kind uint8, payload []byte) (uint8, []byte) {
	switch kind {
	case KindPartitionOpen:
		e, err := decodePartitionOpen(payload)
		if err == nil && m.Dropped(&Partition{ID: e.Partition, Topic: e.Topic}) {
			return KindControl, Control{Verb: ControlDrop, Partition: e.Partition}.Encode()
		}
	case KindChannelOpen:
		e, err := decodeChannelOpen(payload) // a topic may have gained a partition that this metadata does not know yet
		if t := m.TopicOf(e.Partition); err == nil && e.Partition <= m.Partitions && e.Channel <= m.channels && (t == nil || !t.Has(e.Channel)) {
			return KindChannelClose, ChannelClose{e.Partition, e.Channel}.Encode()
		}
	}
	return kind, payload
}
