package disk

import (
	"errors"
	"slices"
)

// This file is the system call interface of the disk. Unlike Create, Recycle and Remove,
// these calls sync nothing by themselves, and several may be in progress at once.

// Unfinished is set in the name of a file that is not part of the journal yet. Files and
// Durable leave such files out.
const Unfinished = uint64(1) << 63

// The errors of the system calls.
var (
	ErrNoSpace = errors.New("no space left on device")
	ErrIO      = errors.New("input/output error")
)

// Inode identifies a file independently of its name, as an open descriptor does. The zero
// value is no file.
type Inode struct{ f *file }

// Size returns the length of the file in bytes.
func (n Inode) Size() int64 { return n.f.size }

// Hangs reports whether a Stuck fault keeps a system call from starting.
func (d *Disk) Hangs() bool { return d.faultHits(Stuck) }

// Lies reports whether the disk only pretends to sync.
func (d *Disk) Lies() bool { return d.faults[Lying].on }

// Names returns the names of all files in ascending order, including unfinished ones.
func (d *Disk) Names() []uint64 {
	names := make([]uint64, len(d.names))
	for i, e := range d.names {
		names[i] = e.name
	}
	return names
}

// Lookup returns the file that has the given name, or false if there is none.
func (d *Disk) Lookup(name uint64) (Inode, bool) {
	f := d.names.file(name)
	return Inode{f}, f != nil
}

// DurableLookup is like Lookup, but ignores directory changes that are not durable.
func (d *Disk) DurableLookup(name uint64) (Inode, bool) {
	f := d.durable.file(name)
	return Inode{f}, f != nil
}

// Dirty reports whether the file has writes that are not durable.
func (d *Disk) Dirty(n Inode) bool { return d.dirty(n.f) }

// Link creates an empty file, replacing any file with the same name.
func (d *Disk) Link(name uint64) Inode {
	d.EndWrite()
	d.lastID++
	f := &file{id: d.lastID}
	d.names.set(name, f)
	d.addPending(operation{entry: true, name: name, file: f})
	return Inode{f}
}

// Rename atomically gives a file another name, and reports whether the file exists.
func (d *Disk) Rename(from, to uint64) bool {
	f := d.names.file(from)
	if f == nil {
		return false
	}
	d.EndWrite()
	d.names.move(to, f)
	d.addPending(operation{entry: true, name: to, file: f})
	return true
}

// Unlink removes a name, and reports whether it existed.
func (d *Disk) Unlink(name uint64) bool {
	if d.names.file(name) == nil {
		return false
	}
	d.EndWrite()
	d.names.set(name, nil)
	d.addPending(operation{entry: true, name: name})
	return true
}

// Extend grows a file to the given size with zeros, which use no memory. It returns the
// latency in ns.
func (d *Disk) Extend(n Inode, size int64) (latency int64, err error) {
	d.EndWrite()
	latency = d.draw(d.options.Create)
	if size > maxFile || d.lacksRoom(n.f, size) || d.callFails(Full, n.f, nil) {
		return latency, ErrNoSpace
	}
	n.f.size = max(n.f.size, size)
	d.addPending(operation{file: n.f, size: n.f.size})
	return latency, nil
}

// WriteAt stores a copy of p at an offset, like Write, and returns the number of bytes
// stored. A kill can cut the write short until EndWrite is called or another call changes
// the disk.
func (d *Disk) WriteAt(n Inode, off int64, p []byte) (stored int, latency int64, err error) {
	d.EndWrite()
	latency = d.draw(d.options.Write)
	size := int64(len(p))
	switch {
	case off < 0 || off > maxFile-size || d.lacksRoom(n.f, off+size) || off+size > n.f.size && d.callFails(Full, n.f, p):
		return 0, latency, ErrNoSpace
	case size > 0 && d.callFails(ShortWrite, n.f, p):
		p, err = p[:d.faultRand.Below(size)], ErrIO
	}
	d.begin(writing, 0)
	d.put(n.f, off, p)
	return len(p), latency, err
}

// EndWrite ends the write that is in progress, if there is one.
func (d *Disk) EndWrite() {
	if d.inProgress.kind == writing {
		d.Complete()
	}
}

// Flush is a sync in progress. It has no effect until it is passed to EndSync.
type Flush struct {
	Latency int64 // time until the sync ends, in ns

	file    *file // nil for the directory
	fails   bool
	ignored bool // the disk only pretends to sync
}

// BeginSync starts to sync a file, or the directory if n is the zero Inode. Syncing a file
// does not make its name durable.
func (d *Disk) BeginSync(n Inode) Flush {
	span, dirty := d.options.Remove, slices.ContainsFunc(d.pending, func(o operation) bool { return o.entry })
	if n.f != nil {
		span, dirty = d.options.Sync, d.dirty(n.f)
	}
	s := Flush{Latency: d.draw(span) + d.storeTime(n.f), file: n.f, fails: dirty && d.callFails(SyncError, n.f, nil)}
	if !s.fails && (dirty && d.faultHits(Lying) || d.Lies()) {
		s.Latency, s.ignored = 0, true
	}
	return s
}

// EndSync completes a sync. A failed sync of a file drops its data as Sync does. After a
// failed sync of the directory, its changes are still pending.
func (d *Disk) EndSync(s Flush) error {
	d.EndWrite()
	switch {
	case s.fails:
		if s.file != nil {
			d.dropDirty(s.file)
		}
		return ErrIO
	case s.ignored:
	case s.file == nil:
		d.syncDirectory()
	default:
		d.persist(s.file)
	}
	return nil
}

// BeginRead returns the latency of a read in ns, and ErrIO if the read fails.
func (d *Disk) BeginRead(n Inode) (latency int64, err error) {
	latency = d.draw(d.options.Read)
	if d.FailsRead(n) {
		err = ErrIO
	}
	return latency, err
}

// FailsRead reports whether a fault fails the next read of a file.
func (d *Disk) FailsRead(n Inode) bool { return d.callFails(ReadError, n.f, nil) }

// ReadAt fills p from an offset of a file, including any damage from faults. It returns
// the number of bytes read, which is less than len(p) at the end of the file.
func (d *Disk) ReadAt(n Inode, off int64, p []byte) int {
	if off < 0 || off >= n.f.size {
		return 0
	}
	p = p[:min(int64(len(p)), n.f.size-off)]
	d.fillView(n.f, off, p)
	return len(p)
}

// FirstUnfinished returns the name of an unfinished file, or false if there is none.
func (d *Disk) FirstUnfinished() (uint64, bool) {
	if i := len(d.names.finished()); i < len(d.names) {
		return d.names[i].name, true
	}
	return 0, false
}
