package state

import (
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/journal"
)

// From feature level 2 on, a checkpoint is the version byte, a list of tagged sections that
// ends with tag 0, and then the fields of a level 1 checkpoint. A section is its tag, its
// length and a list of records. Tags ascend, and an empty section is left out. A later
// feature adds a tag and changes nothing else. An unknown tag is an error: skipping it
// would lose state.
const (
	// tagLevel marks the section that holds the feature level.
	tagLevel = 1
	// tagSettings marks the section that has one record for each Setting.
	tagSettings = 2
	// tagPartitions marks the section that lists the additional partitions of topics. Only
	// the metadata Raft group has it. A record holds a topic's first partition, one more
	// partition of that topic, and the Raft group that stores the latter.
	tagPartitions = 3
	// tagChannels marks the section with extra state per channel. Only the Raft groups that
	// store messages have it. A record holds a partition, a channel, the channel's epoch,
	// its totals of expired, dead, redriven and bypassed messages, and its failure counts.
	tagChannels = 4
	// tagProducers marks the section with each producer's last publish to a partition. Only
	// the Raft groups that store messages have it. A record holds the partition and that
	// publish's sequence number, message count, offset and timestamp.
	tagProducers = 5
)

// section is the encoded records of one tag.
type section struct {
	tag  uint64
	data []byte
}

// checkpointHead returns the start of a checkpoint: the version byte and, from feature
// level 2 on, the tagged sections. keys holds the records of tagProducers. The result is parts,
// which is empty without keys, followed by dst.
func checkpointHead(level Level, settings Settings, others func() []section, keys [][]byte) (parts [][]byte, dst []byte) {
	dst = []byte{VersionOf(level)}
	if level < Level2 {
		return nil, dst
	}
	var encoded []byte
	for _, x := range settings {
		encoded = x.append(encoded)
	}
	for _, s := range append([]section{{tagLevel, []byte{level}}, {tagSettings, encoded}}, others()...) {
		if s.tag == tagProducers && len(keys) > 0 {
			parts, dst = append([][]byte{appendUints(dst, s.tag, uint64(journal.SizeOf(keys)))}, keys...), nil
		} else if len(s.data) > 0 {
			dst = codec.AppendBytes(codec.AppendUint(dst, s.tag), s.data)
		}
	}
	return parts, append(dst, 0)
}

// openCheckpoint returns a checkpoint's tagged sections, and a decoder for the untagged
// fields that follow them.
func openCheckpoint(in []byte) (d *codec.Decoder, list []section) {
	d, level := NewLevelDecoder(in)
	if level == Level1 {
		return d, nil
	}
	for tag := d.Uint(); tag != 0; tag = d.Uint() {
		if len(list) > 0 && tag <= list[len(list)-1].tag {
			d.Fail(fmt.Errorf("section %d is out of order", tag))
		}
		list = append(list, section{tag, d.Bytes()})
	}
	if len(list) == 0 || list[0].tag != tagLevel || len(list[0].data) != 1 {
		d.Fail(fmt.Errorf("the feature level is missing"))
		return d, nil
	}
	first := codec.Decoder{In: list[0].data}
	if DecodeLevel(&first, MaxLevel); first.Err != nil {
		d.Fail(first.Err) // report an unsupported feature level first, because it may have changed the other fields
	}
	return d, list
}

// loadSections decodes the checkpoint sections that all groups have. It passes each record
// of the remaining sections to the callback, which returns false if it does not know the
// tag.
func loadSections(d *codec.Decoder, list []section, level *Level, settings *Settings, other func(tag uint64, d *codec.Decoder) bool) {
	for _, s := range list {
		records := codec.Decoder{In: s.data}
		for len(records.In) > 0 && d.Err == nil {
			switch {
			case s.tag == tagLevel:
				*level = records.Byte()
			case s.tag == tagSettings:
				settings.set(decodeSetting(&records, *level))
			case !other(s.tag, &records):
				records.Fail(fmt.Errorf("unknown tag"))
			}
		}
		if records.Err != nil {
			d.Fail(fmt.Errorf("section %d: %w", s.tag, records.Err))
		}
	}
}

func appendUints(dst []byte, list ...uint64) []byte {
	for _, n := range list {
		dst = codec.AppendUint(dst, n)
	}
	return dst
}

func (m *Metadata) sections() []section {
	var partitions []byte
	for _, t := range m.Topics {
		for _, x := range t.Others[:t.createdWidth()-1] {
			partitions = appendUints(partitions, uint64(t.Partition), uint64(x.Partition), uint64(x.Group))
		}
	}
	return []section{{tagPartitions, partitions}, m.addedPartitionsSection(), m.growthSection(), m.accessSection()}
}

func (m *Metadata) loadRecord(tag uint64, d *codec.Decoder) (known bool) {
	if tag == tagAccess {
		m.loadAccess(d)
		return true
	}
	if tag == tagAddedPartitions {
		m.loadAddedPartition(d)
		return true
	}
	if tag == tagGrowth {
		m.loadGrowth(d)
		return true
	}
	if tag != tagPartitions {
		return false
	}
	first, x := d.Uint32(), Placement{d.Uint32(), d.Uint32()}
	if i := slices.IndexFunc(m.Topics, func(t *Topic) bool { return t.Partition == first }); i >= 0 {
		m.Topics[i].Others = append(m.Topics[i].Others, x)
	} else {
		d.Fail(fmt.Errorf("no topic starts with partition %d", first))
	}
	return true
}

func (g *Group) sections() []section {
	var channels []byte
	for _, p := range g.Partitions {
		for _, ch := range p.Channels {
			if ch.Epoch == 0 && ch.Expired == 0 && ch.Dead == 0 && ch.Redriven == 0 && ch.Bypassed == 0 && ch.Failures.Len() == 0 {
				continue
			}
			g.work.Add(ch.Failures.Len() / valuesPerWork)
			channels = appendUints(channels, uint64(p.ID), uint64(ch.ID), uint64(ch.Epoch), ch.Expired, ch.Dead, ch.Redriven, ch.Bypassed)
			channels = ch.Failures.encode(channels, 11, func(dst []byte, x Failures) []byte {
				return codec.AppendInt(codec.AppendUint(dst, uint64(x.Count)), x.First)
			})
		}
	}
	return []section{{tagChannels, channels}, {tag: tagProducers}, g.tombstoneSection(), g.historySection(), g.removalsSection(), g.replaySection(), g.sparedSection(), g.freshSection(), g.forgottenSection()}
}

func (g *Group) loadRecord(tag uint64, d *codec.Decoder) (known bool) {
	if tag == tagTombstones {
		g.endedRanges = append(g.endedRanges, decodeTombstone(d))
		return true
	}
	if tag == tagHistory {
		g.loadHistory(d)
		return true
	}
	if tag == tagSpared {
		g.loadSpared(d)
		return true
	}
	if tag == tagFresh {
		g.loadFresh(d)
		return true
	}
	if tag == tagForgotten {
		g.loadForgotten(d)
		return true
	}
	if tag == tagReplay {
		g.loadReplay(d)
		return true
	}
	if tag == tagRemovals {
		g.loadRemovals(d)
		return true
	}
	if tag != tagChannels {
		return false
	}
	id := d.Uint32()
	p := g.Partition(id)
	if p == nil {
		d.Fail(fmt.Errorf("partition %d does not exist", id))
		return true
	}
	id = d.Uint32()
	ch := p.Channel(id)
	if ch == nil {
		d.Fail(fmt.Errorf("channel %d does not exist", id))
		return true
	}
	ch.Epoch, ch.Expired, ch.Dead, ch.Redriven, ch.Bypassed = d.Uint32(), d.Uint(), d.Uint(), d.Uint(), d.Uint()
	for _, x := range decodeFailures(d) {
		ch.Failures.Set(x.Offset, x)
	}
	return true
}
