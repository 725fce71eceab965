package disk

import (
	"maps"
	"slices"
	"strconv"

	"pestle/faults/disk/lot"
	"pestle/history/random"
)

// Loss counts the outcomes of the unsynced operations in a power loss.
type Loss struct {
	Kept    int64 `json:"kept"`    // operations that survived completely
	Torn    int64 `json:"torn"`    // writes of which only some sectors survived
	Dropped int64 `json:"dropped"` // operations that were lost completely
	Garbage int64 `json:"garbage"` // sectors that were left with garbage
}

// lose applies a random power loss to the disk model: some unsynced operations become
// durable and the rest are discarded. The caller must then roll back the real files and
// call the method settle.
func (m *medium) lose(l lot.Lot) Loss {
	var loss Loss
	groups := m.groups()
	for i := range m.Pending {
		o := &m.Pending[i]
		kept, whole := 0, 1
		if o.isEntry() {
			if i < l.Name(random.New(l.Key, groups[o.Entries[0].Name]).Uint64()) {
				kept = 1
				for _, e := range o.Entries {
					set(m.Durable, e)
				}
			}
		} else {
			var garbage int64
			kept, garbage = m.persistPart(l, i)
			whole = len(o.After) / sectorSize
			loss.Garbage += garbage
		}
		switch kept {
		case whole:
			loss.Kept++
		case 0:
			loss.Dropped++
		default:
			loss.Torn++
		}
	}
	m.Pending, m.Losing = nil, true
	return loss
}

// persistPart makes durable those sectors of pending write i that survive the power loss l.
// It returns the number of surviving sectors and the number left with garbage.
func (m *medium) persistPart(l lot.Lot, i int) (kept int, garbage int64) {
	o := &m.Pending[i]
	f := m.Files[o.File]
	if i < l.Size(o.File) {
		f.DurableSize = o.Size
	}
	o.sectors(func(s int64, after []byte) {
		switch {
		case i < l.Sector(o.File, s):
			f.Base[s] = after
			kept++
		case l.Garbage(o.File, s):
			f.Base[s] = garble(f.Base[s], after, random.New(random.Mix(random.Mix(l.Key^o.File)^uint64(s)), strconv.Itoa(i)))
			garbage++
		}
	})
	return kept, garbage
}

// whole returns a copy of a sector's content, padded with zeros to the full sector size.
func whole(base []byte) []byte {
	p := make([]byte, sectorSize)
	copy(p, base)
	return p
}

// garble returns a copy of a sector with random values in the bytes that a lost write would
// have changed.
func garble(is, after []byte, draw *random.Stream) []byte {
	out := whole(is)
	for i := range out {
		if out[i] != after[i] {
			out[i] = byte(draw.Uint64())
		}
	}
	return out
}

// groups maps each name in a pending directory change to a group that is kept or lost as a
// whole. Both names of a rename share a group, so the file survives under one of them.
func (m *medium) groups() map[string]string {
	groups := map[string]string{}
	for i := range m.Pending {
		list := m.Pending[i].Entries
		if len(list) == 0 {
			continue
		}
		into := list[0].Name
		for _, e := range list {
			old, known := groups[e.Name]
			groups[e.Name] = into
			for name, g := range groups {
				if known && g == old {
					groups[name] = into
				}
			}
		}
	}
	return groups
}

// survivors returns the sorted IDs of the files that have a durable name.
func (m *medium) survivors() []uint64 {
	return slices.Compact(slices.Sorted(maps.Values(m.Durable)))
}

// settle completes a power loss by making the durable state the current state.
func (m *medium) settle() {
	m.Names, m.Losing = maps.Clone(m.Durable), false
	m.collect()
	for _, f := range m.Files {
		f.Size = f.DurableSize
		maps.DeleteFunc(f.Damage, func(s int64, _ *damage) bool {
			_, rolledBack := f.Base[s]
			return rolledBack || s*sectorSize >= f.Size
		})
		clear(f.Base)
	}
}
