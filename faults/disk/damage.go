package disk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"pestle/faults"
)

// corruption is the wrong content that bit rot, a lost write or a misdirected write puts
// into one sector.
type corruption struct {
	sectorDamage        // identifies the sector; Clean is its correct content
	holds        []byte // the corrupted content
}

// extent is the range of sectors [from, to).
type extent struct{ from, to int64 }

// pendingExtents returns the sectors that a sync of file would write, as sorted and merged
// extents.
func (m *medium) pendingExtents(file, upto uint64) []extent {
	var all []extent
	for i := range m.Pending {
		if o := &m.Pending[i]; !o.isEntry() && o.File == file && o.Seq <= upto {
			all = append(all, extent{o.First, o.First + int64(len(o.After)/sectorSize)})
		}
	}
	slices.SortFunc(all, func(a, b extent) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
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

// drawBadWrites randomly decides which writes of a sync are lost or misdirected, and
// returns the resulting corruption. Each run of adjacent sectors counts as one write to the
// device.
func (d *Disk) drawBadWrites(f *File, upto uint64) (list []corruption, err error) {
	if d.faults[faults.LostWrite] == nil && d.faults[faults.MisdirectedWrite] == nil {
		return nil, nil
	}
	node := d.m.Files[f.id]
	var astray []corruption
	for _, e := range d.m.pendingExtents(f.id, upto) {
		places := node.Size/sectorSize - (e.to - e.from) // number of other positions at which the extent fits
		switch {
		case d.shouldInject(faults.LostWrite):
			err = d.loseWrite(&list, f, e, d.faults[faults.LostWrite].Ref)
		case places > 0 && d.shouldInject(faults.MisdirectedWrite):
			fault := d.faults[faults.MisdirectedWrite]
			to := fault.draw.Below(places)
			if to >= e.from {
				to++
			}
			err = errors.Join(d.loseWrite(&list, f, e, fault.Ref), d.misdirectWrite(&astray, f, e, to, fault.Ref))
		}
		if err != nil {
			return nil, err
		}
	}
	return append(list, astray...), nil
}

// loseWrite appends the corruption that leaves extent e with its old durable content. Only
// newly written bytes are reverted, so damage from an earlier fault remains.
func (d *Disk) loseWrite(list *[]corruption, f *File, e extent, ref int) error {
	for s := e.from; s < e.to; s++ {
		now, err := d.sector(f.file, s)
		if err != nil {
			return err
		}
		ideal, holds, before := now, slices.Clone(now), whole(d.m.Files[f.id].Base[s])
		if damage := d.m.Files[f.id].Damage[s]; damage != nil {
			ideal = damage.Clean
		}
		for i := range holds {
			if ideal[i] != before[i] {
				holds[i] = before[i]
			}
		}
		*list = append(*list, corruption{sectorDamage{File: f.id, Sector: s, Clean: now, Ref: ref}, holds})
	}
	return nil
}

// misdirectWrite appends the corruption that results from writing extent e at the wrong
// sector. It skips sectors with other unsynced data, because those will be written again.
func (d *Disk) misdirectWrite(list *[]corruption, f *File, e extent, to int64, ref int) error {
	for s := e.from; s < e.to; s++ {
		at := to + s - e.from
		if _, pending := d.m.Files[f.id].Base[at]; pending && (at < e.from || at >= e.to) {
			continue
		}
		now, err := d.sector(f.file, s)
		if err != nil {
			return err
		}
		there, err := d.sector(f.file, at)
		if err != nil {
			return err
		}
		*list = append(*list, corruption{sectorDamage{File: f.id, Sector: at, Clean: there, Ref: ref}, now})
	}
	return nil
}

// sector reads one sector from the real file, bypassing faults.
func (d *Disk) sector(f *os.File, sector int64) ([]byte, error) {
	p := make([]byte, sectorSize)
	_, err := readFull(f, p, sector*sectorSize)
	return p, err
}

// corrupt writes the corrupted sectors to the real files. It records each one first, so
// that the damage can be healed even if the process is killed in between.
func (d *Disk) corrupt(list []corruption) error {
	for _, w := range list {
		node := d.m.Files[w.File]
		if node == nil {
			continue
		}
		if before := node.Damage[w.Sector]; before != nil {
			w.Clean = before.Clean
		}
		if bytes.Equal(w.Clean, w.holds) {
			continue
		}
		w.Clean = slices.Clone(w.Clean)
		if err := d.store.note(record{Hurt: &w.sectorDamage}); err != nil {
			return err
		}
		if err := d.overwrite(w.File, w.Sector, w.holds); err != nil {
			return err
		}
	}
	return nil
}

// overwrite writes p to a sector of a real file, without extending the file.
func (d *Disk) overwrite(file uint64, sector int64, p []byte) error {
	f, err := os.OpenFile(d.store.link(file), os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("inject or undo the corruption of a file: %w", err)
	}
	size := d.m.Files[file].Size
	_, err = f.WriteAt(p[:min(sectorSize, size-sector*sectorSize)], sector*sectorSize)
	return errors.Join(err, f.Close())
}

// heal undoes the damage of a fault.
func (d *Disk) heal(ref int) error {
	for _, h := range d.m.damaged(ref) {
		if err := d.overwrite(h.File, h.Sector, d.m.Files[h.File].Damage[h.Sector].Clean); err != nil {
			return err
		}
		if err := d.store.note(record{Hurt: &h}); err != nil {
			return err
		}
	}
	return nil
}

// flipBits injects bit rot: it flips random bits in durable, non-zero pages.
func (d *Disk) flipBits(fault *fault) error {
	pages, err := d.durablePages()
	if err != nil || len(pages) == 0 {
		return err
	}
	for range fault.Count {
		at := pages[fault.draw.Below(int64(len(pages)))]
		node := d.m.Files[at.file]
		off := at.sector*sectorSize + fault.draw.Below(min(pageSize, node.Size-at.sector*sectorSize))
		f, err := os.Open(d.store.link(at.file))
		if err != nil {
			return fmt.Errorf("inject bit rot: %w", err)
		}
		clean, err := d.sector(f, off/sectorSize)
		f.Close()
		if err != nil {
			return fmt.Errorf("inject bit rot: %w", err)
		}
		holds := slices.Clone(clean)
		holds[off%sectorSize] ^= 1 << fault.draw.Below(8)
		if err := d.corrupt([]corruption{{sectorDamage{File: at.file, Sector: off / sectorSize, Clean: clean, Ref: fault.Ref}, holds}}); err != nil {
			return err
		}
		d.recordHit(fault)
	}
	return nil
}

// sectorRef identifies one sector of a file.
type sectorRef struct {
	file   uint64
	sector int64
}

// durablePages returns the first sector of each page that is fully durable and not all
// zeros.
func (d *Disk) durablePages() (pages []sectorRef, err error) {
	for _, file := range d.m.survivors() {
		content, err := os.ReadFile(d.store.link(file))
		if err != nil {
			return nil, fmt.Errorf("find stored data to corrupt: %w", err)
		}
		base := d.m.Files[file].Base
		for first := int64(0); first*sectorSize < int64(len(content)); first += pageSize / sectorSize {
			page := content[first*sectorSize : min(int64(len(content)), first*sectorSize+pageSize)]
			pending := false
			for s := range int64(pageSize / sectorSize) {
				_, is := base[first+s]
				pending = pending || is
			}
			if !pending && slices.ContainsFunc(page, func(b byte) bool { return b != 0 }) {
				pages = append(pages, sectorRef{file, first})
			}
		}
	}
	return pages, nil
}
