package disk

import (
	"bytes"
	"slices"
)

// Mirror holds the result of Durable, and updates it by copying only the pages that have
// changed. It can follow several disks and their rehearsals in any order. The zero value
// mirrors an empty disk.
type Mirror struct {
	Files   []Kept // read-only, and valid until the next Update
	Version uint64 // changes whenever Files does

	copies []fileCopy // one for each of Files
}

// fileCopy is the content of a file, with the read-only pages that it was copied from.
type fileCopy struct {
	content []byte
	pages   []*page
}

// Update makes m.Files equal to d.Durable().
func (m *Mirror) Update(d *Disk) {
	entries := d.durable.finished()
	files, copies := make([]Kept, len(entries)), make([]fileCopy, len(entries))
	changed := len(entries) != len(m.Files)
	for i, e := range entries {
		c := &copies[i]
		old := slices.IndexFunc(m.Files, func(f Kept) bool { return f.Name == e.name })
		if old >= 0 {
			*c = m.copies[old]
		}
		changed = c.update(e.file) || changed || old != i
		files[i] = Kept{e.name, c.content}
	}
	if m.Files, m.copies = files, copies; changed {
		m.Version++
	}
}

// update makes c a copy of the durable content of f, and reports whether that changed it.
func (c *fileCopy) update(f *file) (changed bool) {
	if size := f.durableSize; c.content == nil || int64(len(c.content)) != size {
		*c, changed = fileCopy{make([]byte, size), make([]*page, (size+pageSize-1)/pageSize)}, true
	}
	pages := f.durable.share()
	var current page
	for i := range c.pages {
		var p *page
		if i < len(pages) {
			p = pages[i]
		}
		if p == c.pages[i] {
			continue
		}
		c.pages[i] = p
		f.durable.read(int64(i)*pageSize, current[:])
		part := c.content[i*pageSize : min(len(c.content), (i+1)*pageSize)]
		changed = changed || !bytes.HasPrefix(current[:], part)
		copy(part, current[:])
	}
	return changed
}
