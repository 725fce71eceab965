package disk

import "pestle/faults/disk/powerloss"

// medium is a Disk as a powerloss.Medium.
type medium struct{ *Disk }

func (m medium) Operation(i int) powerloss.Operation {
	o := &m.pending[i]
	if o.entry {
		return powerloss.Operation{IsEntry: true, Name: o.name}
	}
	return powerloss.Operation{File: o.file.id, First: o.sectors().from, After: m.snapshot(o)}
}

func (m medium) KeepEntry(i int) { m.persistOne(&m.pending[i]) }

func (m medium) KeepSize(i int) { m.pending[i].file.durableSize = m.pending[i].size }

func (m medium) KeepSector(i int, sector int64, content []byte) {
	o, start := &m.pending[i], sector*sectorSize
	from, to := max(o.off-start, 0), min(o.off+o.n-start, sectorSize)
	o.file.durable.write(start, content)
	o.file.rewrite(start+from, content[from:to])
}

func (m medium) ReadDurable(i int, sector int64, into []byte) {
	m.pending[i].file.durable.read(sector*sectorSize, into)
}

func (m medium) StoreGarbage(i int, sector int64, content []byte) {
	m.pending[i].file.durable.write(sector*sectorSize, content)
}
