package disk

import (
	"slices"

	"pestle/faults/disk/lot"
)

// Crash is the way in which a node goes down.
type Crash uint8

// Kinds of crashes.
const (
	Kill      Crash = iota // the process dies, and the kernel keeps everything that it wrote
	PowerLoss              // a random part of the unsynced data is lost
)

// Loss counts the outcomes of the operations that were pending at a power loss. It is zero
// for Kill.
type Loss struct {
	Kept    int64 // operations that survived completely
	Torn    int64 // writes of which only some sectors survived
	Dropped int64 // operations that were lost completely
	Garbage int64 // sectors that now contain garbage
}

// Crash interrupts the operation in progress and, for PowerLoss, discards a random part of
// the unsynced data. Injected faults stay active.
func (d *Disk) Crash(how Crash) Loss {
	d.interrupt()
	if how == Kill {
		return Loss{}
	}
	return d.losePower(lot.Draw(d.crash, len(d.pending)))
}

// interrupt leaves the disk operation in progress half done, as a crash would.
func (d *Disk) interrupt() {
	c := &d.inProgress
	switch {
	case c.kind == creating && c.file != nil:
		switch d.crash.Below(3) {
		case 0:
			d.undoEntry()
		case 1:
			c.file.size = d.crash.Below(c.file.size/pageSize+1) * pageSize
			c.file.durableSize = c.file.size
		}
	case c.kind == removing && c.was != nil:
		if d.crash.Below(2) == 0 {
			d.undoEntry()
		}
	case c.kind == recycling && c.file != nil:
		switch d.crash.Below(3) {
		case 0:
			d.names.set(c.name, nil)
			d.addPending(operation{entry: true, name: c.name})
		case 1:
			d.recycle()
		}
	case c.kind == writing && c.n > 0:
		pages := (c.off+c.n-1)/pageSize - c.off/pageSize + 1
		kept := (c.off/pageSize+d.crash.Below(pages+1))*pageSize - c.off
		d.cutWrite(min(max(kept, 0), c.n))
	}
	c.kind, c.file, c.was, c.head = nothing, nil, nil, nil
}

// undoEntry reverts the directory update of the disk operation in progress.
func (d *Disk) undoEntry() {
	d.names.set(d.inProgress.name, d.inProgress.was)
	d.pending = d.pending[:len(d.pending)-1]
}

// cutWrite keeps only the first n bytes of the write in progress.
func (d *Disk) cutWrite(n int64) {
	c := d.inProgress
	if n == c.n {
		return
	}
	last := len(d.pending) - 1
	o := d.pending[last]
	p := slices.Clone(d.snapshot(&o)[o.off%sectorSize:][:n])
	c.file.written.write(o.sectors().off(), c.oldSectors)
	c.file.size = c.size
	d.pending, d.snapshots = d.pending[:last], d.snapshots[:o.at]
	d.put(c.file, c.off, p)
}

// losePower decides, with the random choices in l, which unsynced data survives a power
// loss. It makes that data durable and discards the rest.
func (d *Disk) losePower(l lot.Lot) Loss {
	var loss Loss
	for i := range d.pending {
		o := &d.pending[i]
		kept, whole := 0, 1
		if o.entry {
			if i < l.Name(o.name) {
				d.durable.move(o.name, o.file)
				kept = 1
			}
		} else {
			var garbage int64
			kept, garbage = d.persistPart(l, i)
			whole = int(o.sectors().to - o.sectors().from)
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
	d.forgetUnsynced()
	return loss
}

// persistPart makes durable those sectors of unsynced write i that survive the power loss,
// as chosen by l. It returns the number of sectors kept and the number filled with garbage.
func (d *Disk) persistPart(l lot.Lot, i int) (kept int, garbage int64) {
	o := &d.pending[i]
	f := o.file
	if i < l.Size(f.id) {
		f.durableSize = o.size
	}
	e := o.sectors()
	for s := e.from; s < e.to; s++ {
		content := d.snapshot(o)[(s-e.from)*sectorSize:][:sectorSize]
		switch {
		case i < l.Sector(f.id, s):
			lo, hi := max(o.off-s*sectorSize, 0), min(o.off+o.n-s*sectorSize, sectorSize)
			f.durable.write(s*sectorSize, content)
			f.rewrite(s*sectorSize+lo, content[lo:hi])
			kept++
		case l.Garbage(f.id, s):
			d.garble(f, s, content)
			garbage++
		}
	}
	return kept, garbage
}

// garble writes random bytes to the parts of a sector that a lost write would have changed.
func (d *Disk) garble(f *file, sector int64, content []byte) {
	var is [sectorSize]byte
	f.durable.read(sector*sectorSize, is[:])
	for i := range is {
		if is[i] != content[i] {
			is[i] = byte(d.crash.Uint64())
		}
	}
	f.durable.write(sector*sectorSize, is[:])
}

// forgetUnsynced discards all data that is not durable.
func (d *Disk) forgetUnsynced() {
	d.names = slices.Clone(d.durable)
	for i := range d.pending {
		if o := &d.pending[i]; !o.entry {
			o.file.revert(o.sectors())
		}
	}
	d.removePending(func(*operation) bool { return true })
	for _, e := range d.names {
		for _, x := range e.file.dropped {
			e.file.revert(x)
		}
		e.file.dropped = nil
		if e.file.durableSize < e.file.size {
			e.file.shrink()
		}
	}
}
