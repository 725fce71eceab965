package disk

import (
	"maps"
	"slices"

	"pestle/faults/disk/powerloss"
	"pestle/history/random"
)

// lose applies a random power loss to the disk model: some unsynced operations become
// durable and the rest are discarded. The caller must then roll back the real files and
// call the method settle.
func (m *medium) lose(l powerloss.Lot) powerloss.Loss {
	loss := l.Apply(losing{m, l.Key, m.groups()}, random.New(l.Key, "garbage")) // a replay of the ledger has only l
	m.Pending, m.Losing = nil, true
	return loss
}

// losing is a medium as a powerloss.Medium.
type losing struct {
	m      *medium
	key    uint64            // with which a group's name becomes a number
	groups map[string]string // see medium.groups
}

func (l losing) Operation(i int) powerloss.Operation {
	o := &l.m.Pending[i]
	if o.isEntry() {
		return powerloss.Operation{IsEntry: true, Name: random.New(l.key, l.groups[o.Entries[0].Name]).Uint64()}
	}
	return powerloss.Operation{File: o.File, First: o.First, After: o.After}
}

func (l losing) KeepEntry(i int) {
	for _, e := range l.m.Pending[i].Entries {
		set(l.m.Durable, e)
	}
}

func (l losing) fileOf(i int) *inode { return l.m.Files[l.m.Pending[i].File] }

func (l losing) KeepSize(i int) { l.fileOf(i).DurableSize = l.m.Pending[i].Size }

func (l losing) KeepSector(i int, sector int64, content []byte) { l.fileOf(i).Base[sector] = content }

func (l losing) ReadDurable(i int, sector int64, into []byte) { copy(into, l.fileOf(i).Base[sector]) }

func (l losing) StoreGarbage(i int, sector int64, content []byte) { l.fileOf(i).Base[sector] = content }

// whole returns a copy of a sector's content, padded with zeros to the full sector size.
func whole(base []byte) []byte {
	p := make([]byte, sectorSize)
	copy(p, base)
	return p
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
