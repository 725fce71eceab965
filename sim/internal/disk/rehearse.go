package disk

import (
	"slices"

	"pestle/history/random"
)

// Rehearse returns a copy of the disk in a random state that a power loss at this instant
// could leave. The copy has no active faults, and changes to either disk do not affect
// the other.
func (d *Disk) Rehearse(chance *random.Stream) *Disk {
	other := &Disk{
		options: d.options, latency: chance, faultRand: chance, crash: chance, lastID: d.lastID,
		pending: slices.Clone(d.pending), snapshots: slices.Clone(d.snapshots), inProgress: d.inProgress,
		names: slices.Clone(d.names), durable: slices.Clone(d.durable),
	}
	copies := map[uint64]*file{}
	replace := func(f **file) {
		if *f == nil {
			return
		}
		id := (*f).id
		if copies[id] == nil {
			copies[id] = (*f).clone()
		}
		*f = copies[id]
	}
	for _, list := range []directory{other.names, other.durable} {
		for i := range list {
			replace(&list[i].file)
		}
	}
	for i := range other.pending {
		replace(&other.pending[i].file)
	}
	replace(&other.inProgress.file)
	replace(&other.inProgress.was)
	other.inProgress.oldSectors = slices.Clone(d.inProgress.oldSectors)
	other.Crash(PowerLoss)
	return other
}

func (f *file) clone() *file {
	c := *f
	c.written, c.durable = f.written.clone(), f.durable.clone()
	c.dropped, c.damage = slices.Clone(f.dropped), slices.Clone(f.damage)
	return &c
}

func (m *image) clone() image {
	return image{pages: slices.Clone(m.share()), owned: make([]bool, len(m.pages))}
}
