package disk

import "slices"

// operation is a pending update that is not yet durable: a directory entry if entry is
// true, otherwise a write.
type operation struct {
	entry bool
	name  uint64 // for a directory entry, the file number
	file  *file  // the file written, or the entry's new target (nil for a removal)
	off   int64  // byte offset of the write
	n     int64  // length of the write; 0 if the file only grows
	size  int64  // file size after the write
	at    int    // offset in Disk.snapshots of the sectors' content after this write
}

func (o *operation) sectors() extent { return sectorsOf(o.off, o.n) }

// snapshot returns the content of o's sectors just after that write.
func (d *Disk) snapshot(o *operation) []byte { return d.snapshots[o.at : o.at+int(o.sectors().size())] }

// addPending appends a pending operation. If the list is full, it first writes back the
// older half.
func (d *Disk) addPending(o operation) {
	if len(d.pending) >= maxPending {
		d.writeBack(maxPending / 2)
	}
	d.pending = append(d.pending, o)
}

// writeBack makes the given number of oldest pending operations durable, like the kernel's
// background writeback.
func (d *Disk) writeBack(first int) {
	for i := range d.pending[:first] {
		d.persistOne(&d.pending[i])
	}
	left := first
	d.removePending(func(*operation) bool { left--; return left >= 0 })
}

// persistOne makes one operation durable.
func (d *Disk) persistOne(o *operation) {
	if o.entry {
		d.durable.move(o.name, o.file)
		return
	}
	o.file.durable.write(o.sectors().off(), d.snapshot(o))
	o.file.shareEqualPages(o.sectors())
	o.file.durableSize = o.size
	o.file.rewrite(o.off, d.snapshot(o)[o.off%sectorSize:][:o.n])
}

// removePending removes the unsynced operations that the predicate selects.
func (d *Disk) removePending(gone func(*operation) bool) {
	kept, end := 0, 0
	for i := range d.pending {
		o := &d.pending[i]
		if gone(o) {
			continue
		}
		if !o.entry {
			from := d.snapshot(o)
			o.at = end
			end += copy(d.snapshots[end:], from)
		}
		d.pending[kept] = *o
		kept++
	}
	clear(d.pending[kept:])
	d.pending, d.snapshots = d.pending[:kept], d.snapshots[:end]
}

// put writes p to f and records it as the write in progress.
func (d *Disk) put(f *file, off int64, p []byte) {
	c := &d.inProgress
	c.file, c.off, c.n, c.size = f, off, int64(len(p)), f.size
	if len(p) == 0 {
		return
	}
	e := sectorsOf(off, c.n)
	c.oldSectors = slices.Grow(c.oldSectors[:0], int(e.size()))[:e.size()]
	f.written.read(e.off(), c.oldSectors)
	f.written.write(off, p)
	f.size = max(f.size, off+c.n)
	d.addPending(operation{file: f, off: off, n: c.n, size: f.size, at: len(d.snapshots)})
	d.snapshots = append(d.snapshots, c.oldSectors...)
	copy(d.snapshots[len(d.snapshots)-len(c.oldSectors)+int(off%sectorSize):], p)
}

// dirty reports whether f has pending writes.
func (d *Disk) dirty(f *file) bool {
	return slices.ContainsFunc(d.pending, func(o operation) bool { return !o.entry && o.file == f })
}

// persist makes the pending writes of f durable.
func (d *Disk) persist(f *file) {
	missed := d.pickMissedWrites(f)
	for i := range d.pending {
		if o := &d.pending[i]; !o.entry && o.file == f {
			d.persistOne(o)
		}
	}
	for _, m := range missed {
		f.corrupt(m.off, m.data, m.kind)
	}
	d.removePending(func(o *operation) bool { return !o.entry && o.file == f })
}

// dropDirty marks the pending writes of f as clean without storing them on the medium.
func (d *Disk) dropDirty(f *file) {
	d.removePending(func(o *operation) bool {
		if o.entry || o.file != f {
			return false
		}
		f.dropped = append(f.dropped, o.sectors())
		return true
	})
}

// SyncDirectory makes all directory entries durable. A process calls it at startup, because
// it may have been killed after creating a file but before the file's name was durable.
func (d *Disk) SyncDirectory() {
	if !d.faultHits(Lying) {
		d.syncDirectory()
	}
}

// syncDirectory makes all directory entries durable and discards the pending writes of
// removed files.
func (d *Disk) syncDirectory() {
	for i := range d.pending {
		if d.pending[i].entry {
			d.persistOne(&d.pending[i])
		}
	}
	d.removePending(func(o *operation) bool { return o.entry || !d.durable.holds(o.file) })
}
