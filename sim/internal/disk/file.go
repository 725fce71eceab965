package disk

// file is one journal file. It is separate from its name, because a crash can bring a file
// back after its name was given to another file.
type file struct {
	id uint64 // unique; never reused

	written image // content in the kernel's page cache
	size    int64 // size in bytes, as the running system sees it

	durable     image // content on the medium, ignoring damage
	durableSize int64

	dropped []extent // sectors whose unsynced data a failed sync dropped: still readable, but never written back

	damage []damaged // sectors that a fault has corrupted, in ascending order

	heldMessages bool // the result of holdsMessages, once it is true
}

// extent is a range of consecutive sectors.
type extent struct{ from, to int64 } // to is exclusive

// sectorsOf returns the sectors that hold n > 0 bytes at an offset.
func sectorsOf(off, n int64) extent {
	return extent{off / sectorSize, (off + n + sectorSize - 1) / sectorSize}
}

func (e extent) off() int64  { return e.from * sectorSize }
func (e extent) size() int64 { return (e.to - e.from) * sectorSize }

// revert resets the written content of the sectors in e to their durable content.
func (f *file) revert(e extent) {
	var sector [sectorSize]byte
	for at := e.off(); at < e.off()+e.size(); at += sectorSize {
		f.durable.read(at, sector[:])
		f.written.write(at, sector[:])
	}
}

// shareEqualPages keeps one copy of each page that ends within e, if its written and its durable content are
// equal. A page that ends later would soon be written again.
func (f *file) shareEqualPages(e extent) {
	end := min((e.off()+e.size())/pageSize, int64(len(f.written.pages)), int64(len(f.durable.pages)))
	for i := e.off() / pageSize; i < end; i++ {
		written, durable := f.written.pages[i], f.durable.pages[i]
		if written != nil && durable != nil && *written == *durable {
			f.written.pages[i] = durable
			f.written.owned[i], f.durable.owned[i] = false, false
		}
	}
}

// shrink truncates the file to its durable size.
func (f *file) shrink() {
	f.size = f.durableSize
	f.written.truncate(f.size)
	f.durable.truncate(f.size)
	for len(f.damage) > 0 && f.damage[len(f.damage)-1].sector*sectorSize >= f.size {
		f.damage = f.damage[:len(f.damage)-1]
	}
}

// image is the content of a file, stored in pages. Nil pages, pages past the last one, and
// the part of the last page past the end of the file all read as zeros.
type image struct {
	pages []*page
	owned []bool // for each page: nothing else refers to it, so it may be changed in place

	changes uint64 // number of writes and truncations
}

type page [pageSize]byte

// read fills p with the bytes at an offset.
func (m *image) read(off int64, p []byte) {
	for len(p) > 0 {
		i, at := off/pageSize, off%pageSize
		n := min(int64(len(p)), pageSize-at)
		if i < int64(len(m.pages)) && m.pages[i] != nil {
			copy(p[:n], m.pages[i][at:])
		} else {
			clear(p[:n])
		}
		p, off = p[n:], off+n
	}
}

// write stores p at an offset.
func (m *image) write(off int64, p []byte) {
	m.changes++
	for len(p) > 0 {
		i, at := off/pageSize, off%pageSize
		n := min(int64(len(p)), pageSize-at)
		copy(m.writable(i)[at:], p[:n])
		p, off = p[n:], off+n
	}
}

// writable returns page i, after allocating it or copying it if necessary.
func (m *image) writable(i int64) *page {
	if missing := i + 1 - int64(len(m.pages)); missing > 0 {
		m.pages, m.owned = append(m.pages, make([]*page, missing)...), append(m.owned, make([]bool, missing)...)
	}
	if !m.owned[i] {
		own := new(page)
		if m.pages[i] != nil {
			*own = *m.pages[i]
		}
		m.pages[i], m.owned[i] = own, true
	}
	return m.pages[i]
}

// share returns the pages, whose content never changes from now on. The slice itself is valid
// until the next write.
func (m *image) share() []*page {
	clear(m.owned)
	return m.pages
}

// truncate zeroes all bytes from offset size on.
func (m *image) truncate(size int64) {
	m.changes++
	whole := (size + pageSize - 1) / pageSize
	if whole >= int64(len(m.pages)) {
		whole = int64(len(m.pages))
	}
	clear(m.pages[whole:])
	m.pages, m.owned = m.pages[:whole], m.owned[:whole]
	if last := size / pageSize; last < whole && m.pages[last] != nil {
		clear(m.writable(last)[size%pageSize:])
	}
}
