// Package disk simulates the journal directory of one node, in memory. Written data is not
// durable until it is synced. The package models the state that a crash leaves, media and
// system call faults, and the latency of each operation. It has no clock, schedules nothing
// and does not interpret the bytes. All randomness comes from the caller's PRNG stream, so
// the same operations and faults give the same bytes, even across crashes.
//
// # Data model
//
//	names    file number → file; one directory as the running system sees it
//	         and one as it is stored on the medium
//	file     a size, a written image and a durable image, each made of 4 KiB
//	         pages; a page that was never written reads as zeros and uses no memory
//	pending  operations that are written but not durable, in order: directory
//	         entries, and writes with the resulting content of each 512-byte
//	         sector that they touch
//	damage   sectors in which a fault has made the medium differ from the durable
//	         image; stored separately so that healing can restore them
//
// # Operations in progress
//
// Create, Recycle, Write, Sync and Remove are called changes. At most one change is in
// progress at a time. Except for Recycle, a change is visible to readers as soon as it is
// issued. The caller ends it by calling Complete after the latency in its Outcome has
// passed, even if the change failed. A change makes nothing durable before Complete. A
// crash before Complete leaves the change half done:
//
//	create   no file, a shorter file or the whole file, with a pending directory entry
//	write    any number of its leading pages are written, and pending
//	sync     all the data is still pending
//	remove   the file is still there, or gone with a pending directory entry
//	recycle  the file has its old name and content; or no name, with a pending
//	         directory entry; or its new name and header
//
// A simulated broker does not use these compound operations. Its real data directory code
// makes the single system calls in inode.go, such as Link, Rename and BeginSync.
//
// Reads may be issued at any time. A stuck Outcome means that the operation has not
// started: do not call Complete, and repeat the call after the fault is healed.
//
// # Crashes
//
// Kill keeps every written byte, because the kernel has it. PowerLoss keeps what package
// powerloss chooses of the pending operations.
//
// # Example
//
//	d := disk.New(random.New(seed, "disk", "broker-1"), disk.Typical())
//	out := d.Create(1, 16<<20)
//	d.Complete() // out.Latency ns later; now the file is durable
//	d.Write(1, 0, batch)
//	d.Complete()
//	d.Sync(1)
//	d.Crash(disk.PowerLoss) // before Complete: all, part or none of the batch survives
//	for _, file := range d.Files() {
//		content, _ := d.Content(file) // the data that a restarted node finds
//	}
//
//det:ring0
package disk

import (
	"fmt"
	"slices"

	"pestle/faults/disk/powerloss"
	"pestle/history/random"
)

const (
	sectorSize = powerloss.SectorSize
	pageSize   = powerloss.PageSize

	maxFile    = 1 << 30 // maximum file size in bytes; more indicates a bug in the caller
	maxPending = powerloss.MaxPending
)

// Outcome is the result of issuing a disk operation.
type Outcome struct {
	Latency int64 // time until the operation completes or fails, in ns
	Stuck   bool  // the operation cannot start until the disk is healed; no other field is set
	Failed  bool
	Text    string // error message: the operation, the file and the system error
	Data    []byte // result of a successful Read; owned by the caller
}

// Disk is the simulated disk of one node.
type Disk struct {
	options    Options
	throughput int64          // bytes per second that a sync stores; 0 means unlimited
	capacity   int64          // most bytes in all files; 0 means unlimited
	latency    *random.Stream // PRNG for latencies; separate, so that a fault does not shift later latencies
	faultRand  *random.Stream // PRNG that decides whether and where a fault takes effect
	crash      *random.Stream // PRNG that decides which data survives a crash

	names   directory // the directory as the running system sees it
	durable directory // the directory as it is stored on the medium
	lastID  uint64

	pending   []operation
	snapshots []byte // sector contents of the pending writes

	inProgress change
	faults     [kinds]fault
}

// New returns an empty disk. It draws from stream once.
func New(stream *random.Stream, options Options) *Disk {
	options.check()
	key := stream.Uint64()
	return &Disk{
		options:   options,
		latency:   random.New(key, "latency"),
		faultRand: random.New(key, "fault"),
		crash:     random.New(key, "crash"),
	}
}

// changeKind is the type of the disk operation in progress.
type changeKind uint8

const (
	nothing changeKind = iota
	creating
	writing
	syncing
	removing
	recycling
)

// change is the operation in progress, which Complete ends.
type change struct {
	kind       changeKind
	notDurable bool  // the operation failed or the disk only pretended to sync, so nothing becomes durable
	drop       bool  // a sync failed: its dirty data is marked clean without being stored
	file       *file // the file being created, recycled, written or synced
	name       uint64
	to         uint64 // for Recycle: the file's new name
	head       []byte // for Recycle: the file's new header
	was        *file  // for Create and Remove: the file that had the name before
	off        int64  // for Write: byte offset
	n          int64  // for Write: length in bytes
	size       int64  // for Write: file size before the write
	oldSectors []byte // for Write: previous content of the affected sectors; the buffer is reused
}

func (d *Disk) begin(kind changeKind, name uint64) {
	if d.inProgress.kind != nothing {
		panic(fmt.Sprintf("disk: cannot change file %d while a change of file %d is in progress: call Complete first", name, d.inProgress.name))
	}
	d.inProgress = change{kind: kind, name: name, oldSectors: d.inProgress.oldSectors[:0]}
}

// Complete ends the Create, Recycle, Write, Sync or Remove that is in progress. It panics
// if there is none.
func (d *Disk) Complete() {
	c := &d.inProgress
	switch c.kind {
	case nothing:
		panic("disk: Complete called with no change in progress")
	case creating, removing:
		if !c.notDurable {
			d.syncDirectory()
		}
	case recycling:
		if !c.notDurable {
			d.recycle()
		}
	case syncing:
		if c.drop {
			d.dropDirty(c.file)
		} else if !c.notDurable {
			d.persist(c.file)
		}
	}
	c.kind, c.file, c.was, c.head = nothing, nil, nil, nil
}

// fail marks the disk operation in progress as failed and returns its Outcome.
func (d *Disk) fail(latency int64, format string, args ...any) Outcome {
	d.inProgress.notDurable = true
	return Outcome{Latency: latency, Failed: true, Text: fmt.Sprintf(format, args...)}
}

// Create creates a zero-filled file of the given size, replacing any file with the same
// number, and syncs the file and the directory. It fails if the disk is full.
func (d *Disk) Create(name uint64, size int64) Outcome {
	if d.faultHits(Stuck) {
		return Outcome{Stuck: true}
	}
	d.begin(creating, name)
	took := d.draw(d.options.Create)
	if size < 0 || size > maxFile {
		return d.fail(took, "create journal file %d of %d bytes: the size must be 0 to %d", name, size, maxFile)
	}
	if d.callFails(Full, nil, nil) {
		return d.fail(took, "create journal file %d of %d bytes: no space left on device", name, size)
	}
	d.lastID++
	f := &file{id: d.lastID, size: size, durableSize: size}
	d.setEntry(name, f)
	return Outcome{Latency: took}
}

// Remove deletes a file and syncs the directory. It fails if the file does not exist.
func (d *Disk) Remove(name uint64) Outcome {
	if d.faultHits(Stuck) {
		return Outcome{Stuck: true}
	}
	d.begin(removing, name)
	took := d.draw(d.options.Remove)
	if d.names.file(name) == nil {
		return d.fail(took, "remove journal file %d: file does not exist", name)
	}
	d.setEntry(name, nil)
	return Outcome{Latency: took}
}

// Recycle reuses a fully durable file under a new name. It writes the given header at the
// start of the file and then renames it, syncing after each step. It fails if the old name
// does not exist or the new name does. The disk takes ownership of the header.
func (d *Disk) Recycle(from, to uint64, head []byte) Outcome {
	if d.faultHits(Stuck) {
		return Outcome{Stuck: true}
	}
	d.begin(recycling, from)
	took := d.draw(d.options.Create)
	f := d.names.file(from)
	if f == nil || d.names.file(to) != nil || int64(len(head)) > f.size {
		return d.fail(took, "recycle journal file %d as %d: the source is missing or shorter than the new header, or the destination already exists", from, to)
	}
	c := &d.inProgress
	c.file, c.to, c.head = f, to, head
	return Outcome{Latency: took}
}

// recycle completes a Recycle.
func (d *Disk) recycle() {
	c := d.inProgress
	d.rename(c.name, nil)
	d.put(c.file, 0, c.head)
	if !d.faultHits(Lying) {
		d.persist(c.file)
	}
	d.rename(c.to, c.file)
}

// rename points a name at f, or removes the name if f is nil, and syncs the directory.
func (d *Disk) rename(name uint64, f *file) {
	d.names.set(name, f)
	d.addPending(operation{entry: true, name: name, file: f})
	if !d.faultHits(Lying) {
		d.syncDirectory()
	}
}

// setEntry points a name at f, or removes the name if f is nil, as part of the disk
// operation in progress.
func (d *Disk) setEntry(name uint64, f *file) {
	c := &d.inProgress
	c.file, c.was, c.notDurable = f, d.names.file(name), d.faultHits(Lying)
	d.names.set(name, f)
	d.addPending(operation{entry: true, name: name, file: f})
}

// Write stores a copy of p at an offset. Writing past the end extends the file and fills
// any gap with zeros; that fails if the disk is full. A short write stores only part of p
// and fails.
func (d *Disk) Write(name uint64, off int64, p []byte) Outcome {
	if d.faultHits(Stuck) {
		return Outcome{Stuck: true}
	}
	d.begin(writing, name)
	took := d.draw(d.options.Write)
	f, n := d.names.file(name), int64(len(p))
	switch {
	case f == nil:
		return d.fail(took, "write %d bytes at offset %d of journal file %d: file does not exist", n, off, name)
	case off < 0 || off > maxFile-n:
		return d.fail(took, "write %d bytes at offset %d of journal file %d: the range must be within 0 to %d", n, off, name, maxFile)
	case off+n > f.size && d.callFails(Full, f, p):
		return d.fail(took, "write %d bytes at offset %d of journal file %d of %d bytes: no space left on device", n, off, name, f.size)
	case n > 0 && d.callFails(ShortWrite, f, p):
		kept := d.faultRand.Below(n)
		d.put(f, off, p[:kept])
		return d.fail(took, "write %d bytes at offset %d of journal file %d: only %d were written: input/output error", n, off, name, kept)
	}
	d.put(f, off, p)
	return Outcome{Latency: took}
}

// Sync makes a file's writes durable. As on Linux, a failure is reported only once: the
// pending data is marked clean and stays readable, but a power loss discards it unless it
// is written again.
func (d *Disk) Sync(name uint64) Outcome {
	if d.faultHits(Stuck) {
		return Outcome{Stuck: true}
	}
	d.begin(syncing, name)
	f := d.names.file(name)
	took := d.draw(d.options.Sync) + d.storeTime(f)
	if f == nil {
		return d.fail(took, "sync journal file %d: file does not exist", name)
	}
	d.inProgress.file = f
	dirty := d.dirty(f)
	if dirty && d.callFails(SyncError, f, nil) {
		d.inProgress.drop = true
		return d.fail(took, "sync journal file %d: input/output error", name)
	}
	if dirty && d.faultHits(Lying) {
		d.inProgress.notDurable = true
		return Outcome{}
	}
	return Outcome{Latency: took}
}

// Read returns n bytes at an offset, including any damage from faults. It fails if the
// range extends past the end of the file.
func (d *Disk) Read(name uint64, off, n int64) Outcome {
	if d.faultHits(Stuck) {
		return Outcome{Stuck: true}
	}
	took := d.draw(d.options.Read)
	f := d.names.file(name)
	var why string
	switch {
	case f == nil:
		why = "file does not exist"
	case off < 0 || n < 0 || n > f.size-off:
		why = fmt.Sprintf("the file has only %d bytes", f.size)
	case d.callFails(ReadError, f, nil):
		why = "input/output error"
	default:
		return Outcome{Latency: took, Data: d.view(f, off, n)}
	}
	return Outcome{Latency: took, Failed: true, Text: fmt.Sprintf("read %d bytes at offset %d of journal file %d: %s", n, off, name, why)}
}

// Files returns the numbers of the existing files in ascending order.
func (d *Disk) Files() []uint64 {
	return d.Names()[:len(d.names.finished())]
}

// Size returns the length of a file in bytes, or false if the file does not exist.
func (d *Disk) Size(name uint64) (int64, bool) {
	f := d.names.file(name)
	if f == nil {
		return 0, false
	}
	return f.size, true
}

// Content returns a whole file as a restarted node would find it, including damage, or
// false if the file does not exist. Unlike Read, it has no latency and no read errors.
func (d *Disk) Content(name uint64) ([]byte, bool) {
	f := d.names.file(name)
	if f == nil {
		return nil, false
	}
	return d.view(f, 0, f.size), true
}

// view returns the bytes that the running system sees: the medium's content, overlaid with
// pending writes. The caller must have checked the range.
func (d *Disk) view(f *file, off, n int64) []byte {
	p := make([]byte, n)
	d.fillView(f, off, p)
	return p
}

// fillView is like view, but fills p.
func (d *Disk) fillView(f *file, off int64, p []byte) {
	n := int64(len(p))
	f.written.read(off, p)
	if !f.overlay(off, p) {
		return
	}
	for i := range d.pending {
		if o := &d.pending[i]; o.file == f && !o.entry {
			lo, hi := max(off, o.off), min(off+n, o.off+o.n)
			if lo < hi {
				copy(p[lo-off:hi-off], d.snapshots[o.at+int(lo-o.off+o.off%sectorSize):])
			}
		}
	}
}

// directory lists the files of a disk in ascending order of number.
type directory []entry

type entry struct {
	name uint64
	file *file
}

func (l directory) find(name uint64) (int, bool) {
	return slices.BinarySearchFunc(l, name, func(e entry, name uint64) int {
		switch {
		case e.name < name:
			return -1
		case e.name > name:
			return 1
		}
		return 0
	})
}

// file returns the file with the given name, or nil if there is none.
func (l directory) file(name uint64) *file {
	if i, found := l.find(name); found {
		return l[i].file
	}
	return nil
}

// set points a name at f, or removes the name if f is nil.
func (l *directory) set(name uint64, f *file) {
	i, found := l.find(name)
	switch {
	case found && f != nil:
		(*l)[i].file = f
	case found:
		*l = slices.Delete(*l, i, i+1)
	case f != nil:
		*l = slices.Insert(*l, i, entry{name, f})
	}
}

// move is like set, but also removes any other name of f.
func (l *directory) move(name uint64, f *file) {
	*l = slices.DeleteFunc(*l, func(e entry) bool { return e.file == f })
	l.set(name, f)
}

// finished returns the entries whose names do not have the Unfinished bit.
func (l directory) finished() directory {
	i, _ := l.find(Unfinished)
	return l[:i]
}

// holds reports whether any entry refers to f.
func (l directory) holds(f *file) bool {
	return slices.ContainsFunc(l, func(e entry) bool { return e.file == f })
}
