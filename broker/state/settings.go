package state

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/policy"
)

// Setting is a named value that belongs to the cluster, a partition or a channel, such as a
// retry policy or a retention limit. It is also the log entry that sets the value, or
// removes it if Value is empty; that entry needs feature level 2. The entry has no effect
// if its owner does not exist, and a setting is deleted together with its owner.
//
// Every group has its own settings, because no group reads another. The metadata holds the
// original of a topic's or channel's setting, and each partition holds a copy.
type Setting struct {
	Partition uint32 // 0 for the whole group; in the metadata, a topic's first partition
	Channel   uint32 // 0 for the whole partition
	Name      string
	Value     []byte // its format depends on Name; see checkValue
	// Revision counts the changes of an original; the metadata assigns it. A data group
	// ignores a copy that is not newer than the one it has, so a late copy is harmless. A
	// removed setting keeps its revision for that purpose. Revision is 0 for a setting that
	// exists only in a data group.
	Revision uint64
}

// Limits of a Setting, in bytes.
const (
	MaxSettingName  = 255
	MaxSettingValue = 64 << 10
)

// Encode returns the payload of the entry. Its version is that of the feature level that the
// value needs.
func (e Setting) Encode() []byte {
	return e.append([]byte{entryVersion(e.level())})
}

func (e Setting) append(dst []byte) []byte {
	dst = codec.AppendUint(codec.AppendUint(dst, uint64(e.Partition)), uint64(e.Channel))
	return codec.AppendUint(codec.AppendBytes(codec.AppendWord(dst, e.Name), e.Value), e.Revision)
}

// SettingOf returns the content of a KindSetting entry that has been applied.
func SettingOf(payload []byte) Setting { return decodeSettingFields(newLaterDecoder(payload)) }

func decodeSettingEntry(in []byte) (Setting, error) {
	d := newLaterDecoder(in)
	e := decodeSetting(d, LevelOf(in))
	return e, d.End()
}

// decodeSetting reads and checks a setting in an entry or checkpoint of the given feature level.
func decodeSetting(d *codec.Decoder, level Level) Setting {
	e := decodeSettingFields(d)
	if d.Err == nil {
		if err := e.check(level); err != nil {
			d.Fail(err)
		}
	}
	return e
}

func decodeSettingFields(d *codec.Decoder) Setting {
	e := Setting{Partition: d.Uint32(), Channel: d.Uint32(), Name: d.Text(MaxSettingName), Value: bytes.Clone(d.Bytes()), Revision: d.Uint()}
	if len(e.Value) > MaxSettingValue {
		d.Fail(fmt.Errorf("setting %q has %d bytes, which exceeds the maximum of %d", e.Name, len(e.Value), MaxSettingValue))
	}
	return e
}

func compareSettings(a, b Setting) int {
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Channel, b.Channel), cmp.Compare(a.Name, b.Name))
}

// Settings holds the settings of one group, sorted by partition, channel and name.
type Settings []Setting

// Find returns a setting. Its Value is empty if it is not set.
func (all Settings) Find(partition, channel uint32, name string) Setting {
	x := Setting{Partition: partition, Channel: channel, Name: name}
	if i, found := slices.BinarySearchFunc(all, x, compareSettings); found {
		return all[i]
	}
	return x
}

// Get returns the value of a setting, or nil if it is not set.
func (all Settings) Get(partition, channel uint32, name string) []byte {
	return all.Find(partition, channel, name).Value
}

// Of returns the settings of a channel, or those of the partition itself if channel is 0.
func (all Settings) Of(partition, channel uint32) Settings {
	lo, hi := all.between(partition, channel, channel)
	return all[lo:hi]
}

// between returns the range of a partition's settings whose channels are from first to last.
func (all Settings) between(partition, first, last uint32) (lo, hi int) {
	compare := func(i int, channel uint32) int {
		return cmp.Or(cmp.Compare(all[i].Partition, partition), cmp.Compare(all[i].Channel, channel))
	}
	return sort.Search(len(all), func(i int) bool { return compare(i, first) >= 0 }),
		sort.Search(len(all), func(i int) bool { return compare(i, last) > 0 })
}

func (all *Settings) set(e Setting) {
	if len(e.Value) == 0 {
		e.Value = nil
	}
	i, found := slices.BinarySearchFunc(*all, e, compareSettings)
	switch keep := e.Value != nil || e.Revision > 0; {
	case found && keep:
		(*all)[i] = e
	case found:
		*all = slices.Delete(*all, i, i+1)
	case keep:
		*all = slices.Insert(*all, i, e)
	}
}

// prune removes the settings whose owner no longer exists.
func (all *Settings) prune(hasOwner func(Setting) bool) {
	*all = slices.DeleteFunc(*all, func(x Setting) bool { return !hasOwner(x) })
}

// pruneOne is like prune if at most the given channel, or its whole partition, was deleted.
func (all *Settings) pruneOne(partition, channel uint32, hasOwner func(Setting) bool) {
	first, last := channel, channel
	if !hasOwner(Setting{Partition: partition}) {
		first, last = 0, math.MaxUint32
	} else if hasOwner(Setting{Partition: partition, Channel: channel}) {
		return
	}
	lo, hi := all.between(partition, first, last)
	*all = slices.Delete(*all, lo, hi)
}

// applySetting changes the original of a setting and gives it the next revision.
func (m *Metadata) applySetting(e Setting) {
	if m.hasOwner(e) && (e.Name != policy.Name || m.admitPolicy(e)) {
		e.Revision = m.Settings.Find(e.Partition, e.Channel, e.Name).Revision + 1
		m.Settings.set(e)
	}
}

// applySetting changes a setting of a data group, unless the entry is an outdated copy.
func (g *Group) applySetting(e Setting) {
	if old := g.Settings.Find(e.Partition, e.Channel, e.Name).Revision; g.HasOwner(e) && (old == 0 || e.Revision > old) {
		g.Settings.set(e)
	}
}

func (m *Metadata) hasOwner(x Setting) bool {
	if x.Partition == 0 {
		return x.Channel == 0
	}
	i, exists := m.findTopic(x.Partition)
	return exists && (x.Channel == 0 || m.Topics[i].Has(x.Channel))
}

// HasOwner reports whether the group has the partition or channel that a setting belongs to.
func (g *Group) HasOwner(x Setting) bool {
	if x.Partition == 0 {
		return x.Channel == 0
	}
	p := g.Partition(x.Partition)
	return p != nil && (x.Channel == 0 || p.Channel(x.Channel) != nil)
}
