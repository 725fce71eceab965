package disk

import (
	"slices"

	"pestle/faults/disk/powerloss"
)

// Crash is the way in which a node goes down.
type Crash uint8

// Kinds of crashes.
const (
	Kill      Crash = iota // the process dies, and the kernel keeps everything that it wrote
	PowerLoss              // a random part of the unsynced data is lost
)

// Crash interrupts the operation in progress and, for PowerLoss, discards a random part of
// the unsynced data. Injected faults stay active. The result is zero for Kill.
func (d *Disk) Crash(how Crash) powerloss.Loss {
	d.interrupt()
	if how == Kill {
		return powerloss.Loss{}
	}
	return d.losePower(powerloss.Draw(d.crash, len(d.pending)))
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
func (d *Disk) losePower(l powerloss.Lot) powerloss.Loss {
	loss := l.Apply(medium{d}, d.crash)
	d.forgetUnsynced()
	return loss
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
