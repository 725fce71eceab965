package disk

import (
	"bytes"
	"maps"
	"slices"

	"pestle/faults/disk/powerloss"
)

const (
	sectorSize = powerloss.SectorSize
	pageSize   = powerloss.PageSize

	// Above these limits the oldest pending operations become durable, as with kernel
	// writeback.
	maxPending      = powerloss.MaxPending // number of operations
	maxPendingBytes = 32 << 20             // total size of their sectors
)

// medium models the storage device: which data is durable and which is written but
// unsynced. It does no I/O, so replaying the same records gives the same state. Its fields
// are exported so that gob can save them to disk.
type medium struct {
	Seq     uint64 // sequence number of the last operation
	LastID  uint64 // ID of the newest file; IDs are never reused
	Names   map[string]uint64
	Durable map[string]uint64 // the durable directory: file IDs by name
	Files   map[uint64]*inode
	Pending []operation
	Losing  bool // the power was lost, and the real files are not rolled back yet
}

// inode is the state of one file, independent of its name.
type inode struct {
	Size        int64 // current size in bytes, including unsynced writes
	DurableSize int64
	Base        map[int64][]byte  // durable content of each sector with unsynced changes; empty means zeros
	Damage      map[int64]*damage // corrupted sectors, by sector number
}

// damage describes a sector of the real file that a fault has corrupted. The in-memory
// model keeps the correct content, so a rollback after a power loss removes the damage.
type damage struct {
	Clean []byte // the content to restore when the fault is healed
	Ref   int
}

// operation is a write or directory change that is not durable yet.
type operation struct {
	Seq     uint64
	Entries []entry // the directory changes; empty for a write
	File    uint64
	First   int64  // first sector of the write
	After   []byte // content of the affected sectors after the write
	Size    int64  // size of the file after the write
}

// entry is a directory change that binds Name to a file ID, or removes Name if File is 0.
type entry struct {
	Name string
	File uint64
}

func (o *operation) isEntry() bool { return len(o.Entries) > 0 }

// sectors runs the callback with the number and new content of each sector of a write.
func (o *operation) sectors(do func(sector int64, after []byte)) {
	for at := 0; at < len(o.After); at += sectorSize {
		do(o.First+int64(at/sectorSize), o.After[at:at+sectorSize])
	}
}

func newMedium() *medium { return (&medium{}).initMaps() }

// initMaps allocates the nil maps of m. gob omits empty maps when it encodes.
func (m *medium) initMaps() *medium {
	if m.Names == nil {
		m.Names = map[string]uint64{}
	}
	if m.Durable == nil {
		m.Durable = map[string]uint64{}
	}
	if m.Files == nil {
		m.Files = map[uint64]*inode{}
	}
	for _, f := range m.Files {
		f.initMaps()
	}
	return m
}

func (f *inode) initMaps() *inode {
	if f.Base == nil {
		f.Base = map[int64][]byte{}
	}
	if f.Damage == nil {
		f.Damage = map[int64]*damage{}
	}
	return f
}

// record is one logged change to the model of the disk. Exactly one of its fields is set.
type record struct {
	Snapshot *medium
	Adopt    *adopted
	Enter    []entry // directory changes; an unknown file ID creates an empty file
	Write    *written
	Truncate *cut
	Synced   *synced
	Entered  uint64 // a directory sync made the directory changes up to this sequence number durable
	Hurt     *sectorDamage
	Lost     *powerloss.Lot
	Settled  bool // the real files have been rolled back after a power loss
}

// adopted records an existing file that was not tracked before. Its name and content count
// as durable.
type adopted struct {
	Name string
	File uint64
	Size int64
}

// written records a write of N bytes at Off. Before and After are the old and new content
// of the affected sectors, starting at sector First.
type written struct {
	File          uint64
	Off, N, First int64
	Before, After []byte // an empty Before means all zeros
}

// cut records a change of a file's size other than by a write, such as a truncation.
type cut struct {
	File uint64
	Size int64
}

// synced records a finished sync of a file, covering operations up to sequence number Upto.
type synced struct {
	File uint64
	Upto uint64
	Drop bool // the sync failed: the writes are marked clean but are not durable
}

// sectorDamage records that a fault corrupted one sector of a real file, or that the sector
// was healed.
type sectorDamage struct {
	File   uint64
	Sector int64
	Clean  []byte // the sector's correct content; empty means that it was healed
	Ref    int
}

// apply updates the model with the change in r.
func (m *medium) apply(r *record) {
	switch {
	case r.Snapshot != nil:
		*m = *r.Snapshot.initMaps()
	case r.Adopt != nil:
		a := r.Adopt
		m.LastID = max(m.LastID, a.File)
		m.Files[a.File] = (&inode{Size: a.Size, DurableSize: a.Size}).initMaps()
		m.Names[a.Name], m.Durable[a.Name] = a.File, a.File
	case r.Enter != nil:
		m.enter(r.Enter)
	case r.Write != nil:
		m.write(r.Write)
	case r.Truncate != nil:
		m.truncate(r.Truncate)
	case r.Synced != nil:
		m.synced(r.Synced)
	case r.Entered > 0:
		m.persist(func(o *operation) bool { return o.isEntry() && o.Seq <= r.Entered })
	case r.Hurt != nil:
		m.applyDamage(r.Hurt)
	case r.Lost != nil:
		m.lose(*r.Lost)
	case r.Settled:
		m.settle()
	}
}

func (m *medium) enter(list []entry) {
	for _, e := range list {
		set(m.Names, e)
		if e.File != 0 && m.Files[e.File] == nil {
			m.LastID = max(m.LastID, e.File)
			m.Files[e.File] = (&inode{}).initMaps()
		}
	}
	m.addPending(operation{Entries: list})
}

func set(names map[string]uint64, e entry) {
	if e.File == 0 {
		delete(names, e.Name)
	} else {
		names[e.Name] = e.File
	}
}

func (m *medium) write(w *written) {
	f := m.Files[w.File]
	if f == nil {
		return // the file is durably removed but still open
	}
	f.Size = max(f.Size, w.Off+w.N)
	o := operation{File: w.File, First: w.First, After: w.After, Size: f.Size}
	o.sectors(func(s int64, after []byte) {
		d, at := f.Damage[s], (s-o.First)*sectorSize
		if _, known := f.Base[s]; !known {
			f.Base[s] = nil
			if d != nil {
				f.Base[s] = slices.Clone(d.Clean)
			} else if len(w.Before) > 0 {
				f.Base[s] = w.Before[at : at+sectorSize]
			}
		}
		if d != nil {
			d.overwrite(after, w.Off-s*sectorSize, w.N)
			if bytes.Equal(d.Clean, after) {
				delete(f.Damage, s)
			}
			copy(after, d.Clean)
		}
	})
	m.addPending(o)
}

// overwrite applies a write to the saved correct content of a corrupted sector. Otherwise
// healing would undo the write. The offset is relative to the sector's start.
func (d *damage) overwrite(after []byte, off, n int64) {
	if lo, hi := max(off, 0), min(off+n, sectorSize); lo < hi {
		copy(d.Clean[lo:hi], after[lo:hi])
	}
}

// addPending appends o to the unsynced operations. If there are too many, it makes the
// older half durable, as kernel writeback would.
func (m *medium) addPending(o operation) {
	m.Seq++
	o.Seq = m.Seq
	m.Pending = append(m.Pending, o)
	held := 0
	for i := range m.Pending {
		held += len(m.Pending[i].After)
	}
	if len(m.Pending) > maxPending || held > maxPendingBytes && len(m.Pending) > 1 {
		upto := m.Pending[len(m.Pending)/2-1].Seq
		m.persist(func(o *operation) bool { return o.Seq <= upto })
	}
}

// truncate sets a file's size. The change is immediately durable. A file that is shortened
// can still lose its unsynced end, which would otherwise turn into zeros in every model.
func (m *medium) truncate(c *cut) {
	f := m.Files[c.File]
	if f == nil {
		return
	}
	grows := c.Size > f.Size
	resized := func(earlier int64) int64 {
		if grows {
			return c.Size
		}
		return min(earlier, c.Size)
	}
	f.Size, f.DurableSize = c.Size, resized(f.DurableSize)
	end := roundUp(c.Size) / sectorSize
	maps.DeleteFunc(f.Base, func(s int64, _ []byte) bool { return s >= end })
	maps.DeleteFunc(f.Damage, func(s int64, _ *damage) bool { return s >= end })
	m.Pending = slices.DeleteFunc(m.Pending, func(o operation) bool { return !o.isEntry() && o.File == c.File && o.First >= end })
	for i := range m.Pending {
		if o := &m.Pending[i]; !o.isEntry() && o.File == c.File {
			o.After = o.After[:min(int64(len(o.After)), (end-o.First)*sectorSize)]
			o.Size = resized(o.Size) // an earlier write must not undo the new size when it becomes durable
		}
	}
}

// dirty reports whether the file has pending writes.
func (m *medium) dirty(file uint64) bool {
	return slices.ContainsFunc(m.Pending, func(o operation) bool { return !o.isEntry() && o.File == file })
}

func (m *medium) synced(s *synced) {
	of := func(o *operation) bool { return !o.isEntry() && o.File == s.File && o.Seq <= s.Upto }
	if s.Drop {
		m.Pending = slices.DeleteFunc(m.Pending, func(o operation) bool { return of(&o) })
		return
	}
	m.persist(of)
}

// persist makes durable the unsynced operations that the predicate selects.
func (m *medium) persist(which func(*operation) bool) {
	touched := map[uint64]map[int64]bool{} // sectors written by those operations, by file
	m.Pending = slices.DeleteFunc(m.Pending, func(o operation) bool {
		if !which(&o) {
			return false
		}
		for _, e := range o.Entries {
			set(m.Durable, e)
		}
		if f := m.Files[o.File]; f != nil {
			f.DurableSize = o.Size
			if touched[o.File] == nil {
				touched[o.File] = map[int64]bool{}
			}
			o.sectors(func(s int64, after []byte) { f.Base[s], touched[o.File][s] = after, true })
		}
		return true
	})
	for i := range m.Pending { // sectors with other pending writes still need their saved durable content
		if o := &m.Pending[i]; touched[o.File] != nil {
			o.sectors(func(s int64, _ []byte) { delete(touched[o.File], s) })
		}
	}
	for file, sectors := range touched {
		for s := range sectors {
			delete(m.Files[file].Base, s)
		}
	}
	m.collect()
}

// collect forgets the files that are unlinked and that no power loss could bring back.
func (m *medium) collect() {
	held := map[uint64]bool{}
	for _, names := range []map[string]uint64{m.Names, m.Durable} {
		for _, file := range names {
			held[file] = true
		}
	}
	for i := range m.Pending {
		for _, e := range m.Pending[i].Entries {
			held[e.File] = true
		}
	}
	maps.DeleteFunc(m.Files, func(file uint64, _ *inode) bool { return !held[file] })
	m.Pending = slices.DeleteFunc(m.Pending, func(o operation) bool { return !o.isEntry() && m.Files[o.File] == nil })
}

func (m *medium) applyDamage(h *sectorDamage) {
	f := m.Files[h.File]
	if len(h.Clean) > 0 {
		f.Damage[h.Sector] = &damage{Clean: h.Clean, Ref: h.Ref}
		return
	}
	delete(f.Damage, h.Sector)
}

// damaged returns the sectors that the fault ref has corrupted, sorted by file and sector.
func (m *medium) damaged(ref int) (list []sectorDamage) {
	for _, file := range slices.Sorted(maps.Keys(m.Files)) {
		f := m.Files[file]
		for _, s := range slices.Sorted(maps.Keys(f.Damage)) {
			if f.Damage[s].Ref == ref {
				list = append(list, sectorDamage{File: file, Sector: s, Ref: ref})
			}
		}
	}
	return list
}
