package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/codec"
)

// Setting is a named value that belongs to the cluster, a partition or a channel, such as a
// retry policy or a retention limit. It is also the log entry that sets the value, or
// removes it if Value is empty; that entry needs feature level 2. The entry has no effect
// if its owner does not exist, and a setting is deleted together with its owner.
//
// Every group has its own settings. A setting that affects how a data group's entries are
// applied must be stored in that group, because no group reads another.
type Setting struct {
	Partition uint32 // 0 for the whole group; in the metadata, a topic's first partition
	Channel   uint32 // 0 for the whole partition
	Name      string
	Value     []byte // opaque to this package
}

// Limits of a Setting, in bytes.
const (
	MaxSettingName  = 255
	MaxSettingValue = 64 << 10
)

// Encode returns the payload of the entry.
func (e Setting) Encode() []byte { return e.append([]byte{Version2}) }

func (e Setting) append(dst []byte) []byte {
	dst = codec.AppendUint(codec.AppendUint(dst, uint64(e.Partition)), uint64(e.Channel))
	return codec.AppendBytes(codec.AppendWord(dst, e.Name), e.Value)
}

func decodeSettingEntry(in []byte) (Setting, error) {
	d := newDecoder2(in)
	e := decodeSetting(d)
	return e, d.End()
}

func decodeSetting(d *codec.Decoder) Setting {
	e := Setting{Partition: d.Uint32(), Channel: d.Uint32(), Name: d.Text(MaxSettingName), Value: bytes.Clone(d.Bytes())}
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

// Get returns the value of a setting, or nil if it is not set.
func (all Settings) Get(partition, channel uint32, name string) []byte {
	if i, found := slices.BinarySearchFunc(all, Setting{partition, channel, name, nil}, compareSettings); found {
		return all[i].Value
	}
	return nil
}

func (all *Settings) set(e Setting) {
	i, found := slices.BinarySearchFunc(*all, e, compareSettings)
	if found {
		*all = slices.Delete(*all, i, i+1)
	}
	if len(e.Value) > 0 {
		*all = slices.Insert(*all, i, e)
	}
}

// prune removes the settings whose owner no longer exists.
func (all *Settings) prune(hasOwner func(Setting) bool) {
	*all = slices.DeleteFunc(*all, func(x Setting) bool { return !hasOwner(x) })
}

func (m *Metadata) hasOwner(x Setting) bool {
	if x.Partition == 0 {
		return x.Channel == 0
	}
	i, exists := m.findTopic(x.Partition)
	return exists && (x.Channel == 0 || m.Topics[i].Has(x.Channel))
}

func (g *Group) hasOwner(x Setting) bool {
	if x.Partition == 0 {
		return x.Channel == 0
	}
	p := g.Partition(x.Partition)
	return p != nil && (x.Channel == 0 || p.Channel(x.Channel) != nil)
}
