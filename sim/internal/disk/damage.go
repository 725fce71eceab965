package disk

import (
	"bytes"
	"cmp"
	"slices"
)

// damaged is a sector that a fault has corrupted: it no longer holds the data that was
// synced to it.
type damaged struct {
	sector int64
	kind   Kind // the fault that last damaged the sector; healing that fault restores it
	data   [sectorSize]byte
}

func (f *file) findDamage(sector int64) (int, bool) {
	return slices.BinarySearchFunc(f.damage, sector, func(s damaged, sector int64) int { return cmp.Compare(s.sector, sector) })
}

// medium returns the sectors in e as they are physically stored, including any corruption.
func (f *file) medium(e extent) []byte {
	p := make([]byte, e.size())
	f.durable.read(e.off(), p)
	f.overlay(e.off(), p)
	return p
}

// overlay copies the file's corrupted sectors over p, which holds the bytes at offset off.
// It reports whether any of them overlaps p.
func (f *file) overlay(off int64, p []byte) bool {
	if len(f.damage) == 0 {
		return false
	}
	end := off + int64(len(p))
	first, _ := f.findDamage(off / sectorSize)
	hit := false
	for _, s := range f.damage[first:] {
		at := s.sector * sectorSize
		lo, hi := max(off, at), min(end, at+sectorSize)
		if lo >= hi {
			break
		}
		copy(p[lo-off:hi-off], s.data[lo-at:hi-at])
		hit = true
	}
	return hit
}

// corrupt records that the disk physically holds the given wrong data at offset off. The
// data must be whole sectors.
func (f *file) corrupt(off int64, data []byte, kind Kind) {
	var clean [sectorSize]byte
	for ; len(data) > 0; off, data = off+sectorSize, data[sectorSize:] {
		i, found := f.findDamage(off / sectorSize)
		f.durable.read(off, clean[:])
		switch same := bytes.Equal(clean[:], data[:sectorSize]); {
		case same && found:
			f.damage = slices.Delete(f.damage, i, i+1)
			continue
		case same:
			continue
		case !found:
			f.damage = slices.Insert(f.damage, i, damaged{sector: off / sectorSize})
		}
		f.damage[i].kind = kind
		copy(f.damage[i].data[:], data)
	}
}

// rewrite updates the corrupted sectors after p was durably written at offset off. Bytes
// that p does not cover stay corrupted.
func (f *file) rewrite(off int64, p []byte) {
	if len(f.damage) == 0 {
		return
	}
	end := off + int64(len(p))
	var clean [sectorSize]byte
	for i := len(f.damage) - 1; i >= 0; i-- {
		s := &f.damage[i]
		at := s.sector * sectorSize
		lo, hi := max(off, at), min(end, at+sectorSize)
		if lo >= hi {
			continue
		}
		copy(s.data[lo-at:hi-at], p[lo-off:hi-off])
		f.durable.read(at, clean[:])
		if s.data == clean {
			f.damage = slices.Delete(f.damage, i, i+1)
		}
	}
}

// flipBit flips one random bit in a stored page, if there is one.
func (d *Disk) flipBit() {
	var stored int64
	d.eachFile(func(f *file) { stored += f.durable.stored() })
	if stored == 0 {
		return
	}
	skip := d.faultRand.Below(stored)
	d.eachFile(func(f *file) {
		n := f.durable.stored()
		if skip >= 0 && skip < n {
			start := f.durable.nth(skip) * pageSize
			off := start + d.faultRand.Below(min(pageSize, f.durableSize-start))
			e := sectorsOf(off, 1)
			data := f.medium(e)
			data[off%sectorSize] ^= 1 << d.faultRand.Below(8)
			f.corrupt(e.off(), data, BitRot)
			d.faults[BitRot].recordHit()
		}
		skip -= n
	})
}

// missed is the wrong data that the disk will hold at an offset after a lost or misdirected
// write.
type missed struct {
	off  int64
	data []byte // whole sectors
	kind Kind
}

// pickMissedWrites decides which writes of a sync of f are lost or misdirected. Each range
// of consecutive sectors counts as one write.
func (d *Disk) pickMissedWrites(f *file) []missed {
	if !d.faults[LostWrite].on && !d.faults[Misdirected].on {
		return nil
	}
	var stale, astray []missed
	for _, e := range d.runs(f) {
		places := f.size/sectorSize - (e.to - e.from) // number of other offsets at which the write fits
		switch {
		case d.faultHits(LostWrite):
			stale = append(stale, missed{e.off(), f.medium(e), LostWrite})
		case places > 0 && d.faultHits(Misdirected):
			stale = append(stale, missed{e.off(), f.medium(e), Misdirected})
			to := d.faultRand.Below(places)
			if to >= e.from {
				to++
			}
			astray = append(astray, missed{to * sectorSize, d.view(f, e.off(), e.size()), Misdirected})
		}
	}
	return append(stale, astray...)
}

// runs returns the sectors that a sync of f writes, merged into ascending ranges.
func (d *Disk) runs(f *file) []extent {
	var all []extent
	for i := range d.pending {
		if o := &d.pending[i]; !o.entry && o.file == f && o.n > 0 {
			all = append(all, o.sectors())
		}
	}
	slices.SortFunc(all, func(a, b extent) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
	joined := all[:0]
	for _, e := range all {
		if n := len(joined); n > 0 && e.from <= joined[n-1].to {
			joined[n-1].to = max(joined[n-1].to, e.to)
		} else {
			joined = append(joined, e)
		}
	}
	return joined
}

// Damaged reports whether a media fault has changed any of the n bytes at an offset of a
// file. Heal restores such bytes. Data that is missing without being damaged is permanently
// lost.
func (d *Disk) Damaged(name uint64, off, n int64) bool {
	clean, ok := d.CleanBytes(name, off, n)
	if !ok || n == 0 {
		return false
	}
	e := sectorsOf(off, n)
	return !bytes.Equal(clean, d.names.file(name).medium(e)[off-e.off():][:n])
}

// CleanBytes returns the n durable bytes at an offset of a file, ignoring media damage. It
// returns false if the file or the range does not exist.
func (d *Disk) CleanBytes(name uint64, off, n int64) ([]byte, bool) {
	return d.CleanBytesIn(nil, name, off, n)
}

// CleanBytesIn is like CleanBytes, but overwrites the given buffer if that is large enough.
func (d *Disk) CleanBytesIn(buffer []byte, name uint64, off, n int64) ([]byte, bool) {
	f := d.names.file(name)
	if f == nil || off < 0 || n < 0 || n > f.size-off {
		return nil, false
	}
	if buffer == nil || int64(cap(buffer)) < n {
		buffer = make([]byte, n)
	}
	f.durable.read(off, buffer[:n])
	return buffer[:n], true
}

// Edition identifies the durable content of a file. CleanBytes returns the same bytes for equal editions.
type Edition struct {
	file    *file
	size    int64
	changes uint64
}

// Edition returns the present edition of a file, or the zero value if the file does not exist.
func (d *Disk) Edition(name uint64) Edition {
	f := d.names.file(name)
	if f == nil {
		return Edition{}
	}
	return Edition{f, f.size, f.durable.changes}
}

// eachFile calls do, in a deterministic order, for each file that exists or that a crash
// could bring back.
func (d *Disk) eachFile(do func(*file)) {
	for _, e := range d.names {
		do(e.file)
	}
	for _, e := range d.durable {
		if !d.names.holds(e.file) {
			do(e.file)
		}
	}
	for i := range d.pending {
		if o := &d.pending[i]; o.entry && o.file != nil && !d.names.holds(o.file) && !d.durable.holds(o.file) {
			do(o.file)
		}
	}
}

// stored returns the number of allocated pages.
func (m *image) stored() int64 {
	var n int64
	for _, p := range m.pages {
		if p != nil {
			n++
		}
	}
	return n
}

// nth returns the index of the n-th allocated page, counting from 0.
func (m *image) nth(n int64) int64 {
	for i, p := range m.pages {
		if p == nil {
			continue
		}
		if n == 0 {
			return int64(i)
		}
		n--
	}
	panic("disk: page index is beyond the allocated pages")
}
