package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
	"pestle/broker/journal"
)

// Limits that follow from the sizes of the message ID and the attempt count in NSQ's
// protocol.
const (
	MaxPartition = 1<<20 - 1 // highest partition ID at feature level 1: a message ID has 20 bits for it
	MaxOffset    = 1 << 44   // a message ID has 44 bits for the offset
	MaxAttempts  = 1<<16 - 1 // the attempt count has 16 bits and saturates at this value
)

// Keeper manages the node-local resources of messages, such as journal files and cached
// bodies. A Group calls it whenever a message is stored or discarded.
type Keeper interface {
	// Keep is called after m was added to the index l.
	Keep(l *index.Index, m index.Message, body []byte)
	// Forget must remove the offsets in [lo, hi) from the index l.
	Forget(l *index.Index, lo, hi uint64)
}

// Nowhere is a Keeper that stores no message bodies and only updates the in-memory message
// index. Offline tools such as backup and salvage use it, because they have no journal files
// or cache to manage.
type Nowhere struct{}

// Keep does nothing.
func (Nowhere) Keep(*index.Index, index.Message, []byte) {}

// Forget removes the offsets in [lo, hi) from the index.
func (Nowhere) Forget(l *index.Index, lo, hi uint64) { l.Forget(lo, hi, nil, nil) }

// Group is the replicated state of one group of partitions.
type Group struct {
	LogTime     int64        // highest timestamp of any applied entry, in ns
	Partitions  []*Partition // sorted by ID
	ended       []channelKey // most recently deleted partitions and channels, so that late entries cannot reopen them
	endedRanges []Tombstone  // the same for topics with several partitions
	Settings    Settings
	// Level is the highest feature level of any applied entry, or 0 as long as that is level
	// 1. It selects the format of the checkpoint.
	Level Level
	Keep  Keeper
	// Anomaly describes the first delivery progress entry that was outdated or repeated, or
	// is empty. It is not replicated. Applying such an entry is safe, but a correct leader
	// does not propose one, so the simulator reports it.
	Anomaly string
	work    Work
	fresh   freshOffsets

	young     keyCount
	unindexed []*Partition // see IndexKeys
	recording []*Finishes  // see RecordFinishes
}

// Partition is one log of messages and the channels that read it.
type Partition struct {
	ID       uint32
	Topic    string
	Next     uint64     // offset of the next message
	Bytes    int64      // total size of all bodies ever stored
	KeepFrom uint64     // while there is no channel, messages from this offset on are kept for the first channel
	Paused   bool       // new messages are not passed to the channels
	pausedAt uint64     // while Paused, the offset of the first message published after the pause
	Channels []*Channel // in the order in which they were opened
	Messages index.Index
	keys     keyLog
	History
	removals tally.Removals // see Removals; zero below feature level 3
	private  Offsets        // the stored messages that belong to one channel; empty below feature level 3
	unused   Offsets        // the offsets that were skipped after a restore

	// The remaining fields only speed up searches. They are not replicated.
	byID       map[uint32]*Channel
	openedUpTo uint32 // cached result of OpenedUpTo
	lastNeeder int    // index in Channels of the channel that was last found to need a message
	work       *Work

	// These fields follow from the partition's settings.
	topicWidth    int // value of SettingWidth
	deduplication Deduplication
	former        formerShare
}

// Channel is the replicated state of a channel: the finished offsets, and the attempt
// counts and due times that a new leader needs to deliver the remaining messages.
type Channel struct {
	ID        uint32
	Name      string
	Paused    bool   // delivery to consumers is paused
	Start     uint64 // offset of the first message that the channel receives
	Watermark uint64 // every message delivered so far has an offset below this
	AsOf      int64  // timestamp of the channel's latest delivery progress entry, in ns
	Finished  Offsets
	Attempts  ByOffset[uint16] // delivery counts of unfinished messages by offset; only counts other than 1
	// Due holds, by offset, the due times of unfinished messages that were requeued, or
	// were published with a delay and have been delivered.
	Due ByOffset[int64]

	// The remaining fields stay zero at feature level 1.
	Epoch    uint32             // number of times that the channel was repositioned by a Seek entry
	Failures ByOffset[Failures] // failures of unfinished messages, by offset
	Expired  uint64             // number of finished messages that expired
	Removed  uint64             // number of finished messages that were cancelled or deleted by ID
	Dead     uint64             // number of finished messages that became dead letters
	Redriven uint64             // number of dead letters that have returned
	Bypassed uint64             // number of finished offsets from Start on whose messages were published or redriven for another channel

	// The following fields stay zero below feature level 3.
	removals tally.Removals // see Removals
	replayed Offsets        // the unfinished offsets that a seek has given to the channel
	soughtAt int64          // time of the latest seek, on the group's clock
	reached  uint64         // value of Reached before the latest seek

	// Opening is what the start position did when this node opened the channel. It is not replicated.
	Opening SeekResult
	rank    uint64 // increases with the channel's position in Partition.Channels; not replicated
}

// Partition returns the partition with the given ID, or nil if the group does not have it.
func (g *Group) Partition(id uint32) *Partition {
	i := searchPartition(g.Partitions, id)
	if i < len(g.Partitions) && g.Partitions[i].ID == id {
		return g.Partitions[i]
	}
	return nil
}

// searchPartition returns the index in the sorted list at which the partition id is, or
// would be inserted.
func searchPartition(list []*Partition, id uint32) int {
	lo, hi := 0, len(list)
	for lo < hi {
		if mid := (lo + hi) / 2; list[mid].ID < id {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo
}

// Channel returns the channel with the given ID, or nil if the partition does not have it.
func (p *Partition) Channel(id uint32) *Channel { return p.byID[id] }

func (p *Partition) addChannel(ch *Channel) {
	if p.byID == nil {
		p.byID = map[uint32]*Channel{}
	}
	if n := len(p.Channels); n > 0 {
		ch.rank = p.Channels[n-1].rank + 1
	}
	p.Channels, p.byID[ch.ID] = append(p.Channels, ch), ch
}

func (p *Partition) removeChannel(ch *Channel) {
	i, _ := slices.BinarySearchFunc(p.Channels, ch.rank, func(x *Channel, rank uint64) int { return cmp.Compare(x.rank, rank) })
	p.Channels = RemoveAt(p.Channels, i)
	delete(p.byID, ch.ID)
}

// OpenedUpTo returns an ID up to which all channels of t, the partition's topic, have been
// opened on the partition. It continues where the previous call stopped.
func (p *Partition) OpenedUpTo(t *Topic) uint32 {
	for _, info := range t.ChannelsAfter(p.openedUpTo) {
		if p.work.Add(1); p.Channel(info.ID) == nil {
			break
		}
		p.openedUpTo = info.ID
	}
	return p.openedUpTo
}

// Unfinished reports whether the channel still needs the message at an offset.
func (ch *Channel) Unfinished(offset uint64) bool {
	return offset >= ch.Start && !ch.Finished.contains(offset)
}

// Floor returns the ack floor: every offset below it is finished or precedes the channel's
// Start.
func (ch *Channel) Floor() uint64 { return ch.Finished.Next(ch.Start) }

// Applied is the result of applying an entry to a Group.
type Applied struct {
	Partition *Partition
	From      uint64     // offset of the first message that a publish stored or a control entry affected
	Unused    uint64     // number of offsets before From that the partition has just skipped, because it was restored
	Deferred  bool       // some messages of the publish have a delay
	Full      bool       // the publish stored nothing, because the partition has run out of offsets
	Skipped   []Skipped  // idempotent publishes in the entry that were not stored
	Reserved  []Reserved // publishes in the entry that only one channel receives
	Opened    *Channel   // the channel that the entry opened, if any
	Closed    []*Channel // the channels that the entry removed
	Affected  []*Channel // the channels that the entry repositioned or removed a message from
	Moved     *Move      // the message that a dead-letter or redrive entry took from its place, if any
	Ended     Deletion   // the deletion that the entry completes, or zero
	Control   Control    // what the copy of a setting has done to the partition, or zero
	Sought    SeekResult // what a seek has done to its channel
}

// Apply applies one entry, given the position of its payload in the journal. An entry for a
// partition that has been dropped has no effect.
func (g *Group) Apply(kind uint8, payload []byte, where journal.Position) (Applied, error) {
	if LevelOf(payload) >= Level5 && g.Level < Level5 {
		g.assumeForgottenKeys()
	}
	if level := LevelOf(payload); level >= Level3 { // the rules of this level hold for the entry itself
		g.Level = max(g.Level, level)
	}
	before := g.LogTime
	done, err := g.apply(kind, payload, where)
	if g.Level >= Level5 && g.LogTime/second != before/second {
		g.limitOldKeys()
	}
	if level := LevelOf(payload); err == nil && level > Level1 {
		g.Level = max(g.Level, level)
	}
	if done.Ended.Partition != 0 {
		g.Settings.pruneOne(done.Ended.Partition, done.Ended.Channel, g.HasOwner)
	}
	return done, err
}

func (g *Group) apply(kind uint8, payload []byte, where journal.Position) (Applied, error) {
	switch kind {
	case KindPartitionOpen:
		e, err := decodePartitionOpen(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("partition-open entry: %w", err)
		}
		return Applied{Partition: g.openPartition(e)}, nil
	case KindChannelOpen:
		e, err := decodeChannelOpen(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("channel-open entry: %w", err)
		}
		return g.openChannelAt(e), nil
	case KindChannelClose:
		e, err := decodeChannelClose(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("channel-close entry: %w", err)
		}
		return g.closeChannel(e), nil
	case KindMigrated:
		return g.applyMigrated(payload)
	case KindPublish:
		e, err := DecodePublish(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("publish entry: %w", err)
		}
		return g.publish(e, where), nil
	case KindLedger:
		e, err := DecodeLedger(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("ledger entry: %w", err)
		}
		return g.applyLedger(e)
	case KindControl:
		e, err := DecodeControl(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("control entry: %w", err)
		}
		return g.control(e), nil
	case KindSetting:
		e, err := decodeSettingEntry(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("setting entry: %w", err)
		}
		done := g.setting(e)
		g.applyRetention(e)
		if p := g.Partition(e.Partition); p != nil && e.Channel == 0 {
			g.keepFormerShare(p)
			g.loadKeyRules(p)
		}
		return done, nil
	case KindTombstone:
		return Applied{}, g.applyTombstone(payload)
	case KindDeadLetter:
		e, err := decodeDeadLetter(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("dead-letter entry: %w", err)
		}
		return g.deadLetter(e, len(payload), where), nil
	case KindRedrive:
		return g.redrive(payload, where)
	case KindSeek:
		e, err := decodeSeek(payload)
		if err != nil {
			return Applied{}, fmt.Errorf("seek entry: %w", err)
		}
		return g.seek(e), nil
	case KindTrim, KindRemoval:
		return g.applyHistoryEntry(kind, payload)
	}
	return Applied{}, fmt.Errorf("entry of kind %d does not belong in a data group", kind)
}

func (g *Group) openPartition(e PartitionOpen) *Partition {
	if g.hasEnded(channelKey{e.Partition, 0}) {
		return nil
	}
	i := searchPartition(g.Partitions, e.Partition)
	if i < len(g.Partitions) && g.Partitions[i].ID == e.Partition {
		return g.Partitions[i]
	}
	t := g.tuning()
	p := &Partition{ID: e.Partition, Topic: e.Topic, Next: t.FirstOffset, KeepFrom: t.FirstOffset, work: &g.work}
	p.Messages = index.Index{Sizes: t.Index, Partition: p.ID}
	g.Partitions = append(g.Partitions, nil)
	copy(g.Partitions[i+1:], g.Partitions[i:])
	g.Partitions[i] = p
	return p
}

func (g *Group) openChannel(e ChannelOpen) Applied {
	p := g.Partition(e.Partition)
	if p == nil || p.Channel(e.Channel) != nil || g.hasEnded(channelKey{e.Partition, e.Channel}) {
		return Applied{Partition: p}
	}
	ch := &Channel{ID: e.Channel, Name: e.Name, Start: p.NewChannelStart()}
	ch.tune(g.tuning())
	ch.Finished = p.gaps.stream(Span{ch.Start, MaxOffset}, p.work).collect(ch.Finished.block)
	ch.Finished.includeFrom(&p.unused, Span{ch.Start, MaxOffset})
	p.addChannel(ch)
	p.dropOldGaps()
	return Applied{Partition: p, Opened: ch}
}

func (g *Group) closeChannel(e ChannelClose) Applied {
	g.markEnded(channelKey{e.Partition, e.Channel})
	p := g.Partition(e.Partition)
	done := Applied{Partition: p, Ended: Deletion(e)}
	if p == nil || p.Channel(e.Channel) == nil {
		return done
	}
	if ch := p.Channel(e.Channel); g.returnsBacklog(p, ch) {
		g.closeAndReturn(p, ch)
		done.Closed = []*Channel{ch}
		return done
	}
	ch := p.Channel(e.Channel)
	g.count(&p.removals, tally.ChannelDeleted, p.unfinished(ch))
	p.removeChannel(ch)
	if len(p.Channels) == 0 {
		p.KeepFrom = p.End() // messages published during a pause are kept for the next channel
		p.gaps.includeFrom(&p.unused, Span{p.KeepFrom, MaxOffset})
	}
	g.releaseUnfinished(p, ch.Finished, ch.Floor(), p.Next)
	done.Closed = []*Channel{ch}
	return done
}

// release discards the messages in [lo, hi) that no channel needs any more. Some of them
// may be missing from the index. During replay their journal file can be gone, and after a
// snapshot the node may never have received them, because the entries that release them
// come later in the log.
func (g *Group) release(p *Partition, lo, hi uint64) {
	p.Unneeded(lo, hi, func(lo, hi uint64) {
		g.Keep.Forget(&p.Messages, lo, hi)
		p.private.remove(Span{lo, hi})
	})
}

// releaseUnfinished is release for a channel that has just given up the offsets in [lo, hi).
// It passes over those that the channel had already finished, because proving that no other
// channel needs them would visit every channel.
func (g *Group) releaseUnfinished(p *Partition, finished Offsets, lo, hi uint64) {
	if len(p.Channels) == 0 {
		g.release(p, lo, hi)
		return
	}
	for lo = finished.Next(lo); lo < hi; lo = finished.Next(lo) {
		if p.Needs(lo) {
			lo = p.neededUpTo(lo)
			continue
		}
		end := min(finished.nextIn(lo, hi), hi)
		g.release(p, lo, end)
		lo = end
	}
}

// Unneeded calls do for each span of offsets within [lo, hi) in which the partition needs
// no message. A nil partition needs no messages at all.
func (p *Partition) Unneeded(lo, hi uint64, do func(lo, hi uint64)) {
	for p != nil && lo < hi {
		needed := p.NextNeeded(lo)
		if needed >= min(hi, p.Next) {
			break
		}
		if lo < needed {
			do(lo, needed)
		}
		lo = p.neededUpTo(needed)
	}
	if lo < hi {
		do(lo, hi)
	}
}

// neededUpTo returns the end of a range of messages that some channel still needs. The
// range starts at offset, whose message must be needed.
func (p *Partition) neededUpTo(offset uint64) uint64 {
	if p.spared.contains(offset) {
		return p.spared.Next(offset)
	}
	if p.nextKept(offset) == offset {
		return p.gaps.nextIn(offset, p.Next)
	}
	return p.needer(offset).Finished.nextIn(offset, p.Next)
}

// needer returns a channel that needs the message at offset, or nil if there is none. The
// search starts at the channel that it found last and goes backwards. As all channels
// finish a message one by one, each is therefore visited only about once.
func (p *Partition) needer(offset uint64) *Channel {
	for range p.Channels {
		if p.lastNeeder < 0 || p.lastNeeder >= len(p.Channels) {
			p.lastNeeder = len(p.Channels) - 1
		}
		p.work.Add(1)
		if ch := p.Channels[p.lastNeeder]; ch.Unfinished(offset) {
			return ch
		}
		p.lastNeeder--
	}
	return nil
}

// Lacks returns how many messages the partition needs and does not have.
func (p *Partition) Lacks() int64 {
	needed := p.Next
	p.Unneeded(0, p.Next, func(lo, hi uint64) { needed -= hi - lo })
	return int64(needed) - int64(p.Messages.Count())
}

// Needs reports whether an existing or future channel needs the message at offset, or the
// partition retains it.
func (p *Partition) Needs(offset uint64) bool {
	return p.nextKept(offset) == offset || p.needer(offset) != nil
}

// NextNeeded returns the first offset ≥ from whose message is still needed, or p.Next if
// there is none.
func (p *Partition) NextNeeded(from uint64) uint64 {
	first := min(p.nextKept(from), p.Next)
	if first == from || p.needer(from) != nil {
		return min(from, p.Next)
	}
	for _, ch := range p.Channels {
		first = min(first, ch.Finished.Next(max(from, ch.Start)))
	}
	return first
}

// Checkpoint returns an encoding of the group's state without its messages, which LoadGroup
// decodes.
func (g *Group) Checkpoint() []byte { return bytes.Join(g.CheckpointParts(), nil) }

// CheckpointParts returns the result of Checkpoint in parts, which never change and which the caller
// must not modify. It does not copy the idempotency keys.
func (g *Group) CheckpointParts() [][]byte {
	parts, dst := checkpointHead(g.Level, g.Settings, g.sections, g.keyRecords())
	dst = codec.AppendUint(codec.AppendInt(dst, g.LogTime), uint64(len(g.Partitions)))
	for _, p := range g.Partitions {
		dst = codec.AppendWord(codec.AppendUint(dst, uint64(p.ID)), p.Topic)
		dst = codec.AppendUint(codec.AppendInt(codec.AppendUint(dst, p.Next), p.Bytes), p.KeepFrom)
		dst = codec.AppendUint(codec.AppendUint(dst, codec.Bit(p.Paused)), p.pausedAt)
		dst = codec.AppendUint(dst, uint64(len(p.Channels)))
		g.work.Add(1 + len(p.Channels))
		for _, ch := range p.Channels {
			g.work.Add((ch.Attempts.Len() + ch.Due.Len()) / valuesPerWork)
			dst = ch.Encode(dst)
		}
	}
	for _, x := range g.ended {
		dst = codec.AppendUint(codec.AppendUint(dst, uint64(x.partition)), uint64(x.channel))
	}
	return append(parts, dst)
}

// valuesPerWork is the number of attempt counts or due times whose encoding counts as one
// unit of Work. Encoding one takes only nanoseconds.
const valuesPerWork = 16

// Encode appends the channel's checkpoint encoding to dst.
func (ch *Channel) Encode(dst []byte) []byte {
	dst = codec.AppendUint(codec.AppendWord(codec.AppendUint(dst, uint64(ch.ID)), ch.Name), codec.Bit(ch.Paused))
	dst = codec.AppendInt(codec.AppendUint(codec.AppendUint(dst, ch.Start), ch.Watermark), ch.AsOf)
	dst = appendSpans(dst, ch.Finished.Spans())
	dst = ch.Attempts.encode(dst, 2, func(dst []byte, n uint16) []byte { return codec.AppendUint(dst, uint64(n)) })
	return ch.Due.encode(dst, 10, codec.AppendInt)
}

// LoadGroup decodes the output of Group.Checkpoint. A checkpoint has no messages, so the
// caller must restore them.
func LoadGroup(in []byte, keep Keeper) (*Group, error) { return new(Preload).LoadGroup(in, keep) }

// LoadGroup is like the function LoadGroup, for the checkpoint of which x has read a part. If it is called
// more than once, entries may be applied to only one of the results.
func (x *Preload) LoadGroup(in []byte, keep Keeper) (*Group, error) {
	x.Read(in, keep)
	g := &Group{Keep: keep}
	d, sections := openCheckpoint(in)
	g.LogTime = d.Int()
	t := g.tuning()
	for range d.Count(8) {
		p := &Partition{ID: d.Uint32(), Topic: d.Word(), Next: d.Uint(), Bytes: d.Int(), KeepFrom: d.Uint(), Paused: d.Uint() != 0, pausedAt: d.Uint(), work: &g.work}
		p.Messages = index.Index{Sizes: t.Index, Partition: p.ID}
		if last := len(g.Partitions); last > 0 && g.Partitions[last-1].ID >= p.ID {
			d.Fail(fmt.Errorf("partitions are out of order"))
		}
		for range d.Count(9) {
			ch := decodeChannel(d, t)
			if p.Channel(ch.ID) != nil {
				d.Fail(fmt.Errorf("partition %d lists channel %d twice", p.ID, ch.ID))
			}
			p.addChannel(ch)
		}
		g.Partitions = append(g.Partitions, p)
	}
	for len(d.In) > 0 && d.Err == nil {
		g.ended = append(g.ended, channelKey{d.Uint32(), d.Uint32()})
	}
	loadSections(d, sections, &g.Level, &g.Settings, func(tag uint64, d *codec.Decoder) (known bool) {
		if tag != tagProducers {
			return g.loadRecord(tag, d)
		}
		x.giveKeys(g, d)
		return true
	})
	if err := d.End(); err != nil {
		return nil, fmt.Errorf("checkpoint of a data group: %w", err)
	}
	for _, p := range g.Partitions {
		g.loadKeyRules(p)
	}
	return g, nil
}

func decodeChannel(d *codec.Decoder, t Tuning) *Channel {
	ch := &Channel{ID: d.Uint32(), Name: d.Word(), Paused: d.Uint() != 0, Start: d.Uint(), Watermark: d.Uint(), AsOf: d.Int()}
	ch.tune(t)
	ch.Finished = offsetsOf(decodeSpans(d), t.BlockSpans)
	for _, x := range decodeAttempts(d, 0) {
		ch.Attempts.Set(x.Offset, x.Count)
	}
	for _, x := range decodeDueTimes(d) {
		ch.Due.Set(x.Offset, x.At)
	}
	return ch
}

// NewChannelStart returns the offset at which a channel that is opened now begins. A partition's
// first channel takes over its backlog.
func (p *Partition) NewChannelStart() uint64 {
	if len(p.Channels) == 0 {
		return p.KeepFrom
	}
	return p.End()
}

// PublicRun returns the first range of offsets, from a given one on, that has no message for only
// one channel and none that a pause holds back. If there is no such range, Lo is not below Hi.
func (p *Partition) PublicRun(from uint64) Span {
	lo := p.private.Next(from)
	return Span{lo, min(p.End(), p.private.nextIn(lo, p.End()))}
}
