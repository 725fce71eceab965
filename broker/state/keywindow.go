package state

import (
	"math"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/keyvalue"
)

// This file makes a partition keep each idempotency key for its window, and no longer, also when the
// partition is idle or its share of Deduplication.MaxKeys falls.

// KeyExpiry returns a KindPublish entry that only makes a partition forget its expired keys. Every
// release with feature level 3 applies it: its one message is empty and for a channel that cannot exist.
func KeyExpiry(level Level, partition uint32) []byte {
	return AppendMessage(Run{Count: 1, Channel: noChannel}.Append(PublishHead(level, partition, 0)), nil)
}

// noChannel is an ID that no channel gets; see Metadata.ChannelsFull.
const noChannel = math.MaxUint32

// KeyLifetime returns the partition's deduplication window in ns, or 0 if it has none.
func (p *Partition) KeyLifetime() int64 { return p.deduplication.Window }

// HasExpiredKeys reports whether the partition holds keys whose window had ended at a log time.
func (p *Partition) HasExpiredKeys(at int64) bool {
	return p.hasWindow() && p.keys.count > 0 && at-p.keys.oldest() >= p.deduplication.Window
}

// OutgrowsShare reports whether the partition holds more keys than its share would be if its topic
// grew to the given number of partitions.
func (p *Partition) OutgrowsShare(width int) bool {
	return p.hasWindow() && p.keys.count > p.deduplication.grownTo(width).share()
}

// formerShare is the number of keys that a partition may still hold for one window after MaxKeys was
// divided among more partitions. It is zero below feature level 4.
type formerShare struct{ keys, since int64 }

// settingFormerShare is the name of the setting that holds it. It exists only in data groups.
const settingFormerShare = "deduplication.former"

func decodeFormerShare(value []byte) (formerShare, error) {
	if len(value) == 0 {
		return formerShare{}, nil
	}
	d := &codec.Decoder{In: value}
	x := formerShare{d.Int(), d.Int()}
	return x, d.End()
}

func (g *Group) loadFormerShare(p *Partition) {
	p.former = keyvalue.Must(decodeFormerShare(g.Settings.Get(p.ID, 0, settingFormerShare)))
}

// keyLimit returns the number of keys that a partition with a window may hold now.
func (p *Partition) keyLimit() int { return max(p.deduplication.share(), int(p.former.keys)) }

// keepFormerShare is called before a partition adopts a changed DeduplicationSetting. The leader
// proposes a KeyExpiry before that entry, so the group's log time and level are current.
func (g *Group) keepFormerShare(p *Partition) {
	e := Setting{Partition: p.ID, Name: settingFormerShare}
	switch next := DeduplicationOf(g.Settings.Get(p.ID, 0, DeduplicationSetting)); {
	case g.Level < Level4 || !p.hasWindow():
	case next.MaxKeys < p.deduplication.MaxKeys: // the operator wants fewer keys
		g.Settings.set(e)
	case next.share() < p.deduplication.share():
		g.guards().Add(guard.KeyShareKept)
		e.Value = codec.AppendInt(codec.AppendInt(nil, int64(p.keyLimit())), g.LogTime)
		g.Settings.set(e)
	}
}

// endFormerShare lowers the partition's limit once the keys from before the change have expired.
func (g *Group) endFormerShare(p *Partition, now int64) {
	if p.former.keys != 0 && now-p.former.since >= p.deduplication.Window {
		g.Settings.set(Setting{Partition: p.ID, Name: settingFormerShare})
		g.loadKeyRules(p)
	}
}
