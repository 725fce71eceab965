package disk

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults/disk/powerloss"
)

// naive is a simple reference model of what may survive a power loss. For each directory
// entry, file size and sector, it keeps every value since the last sync, with the number of
// the operation that wrote the value.
type naive struct {
	operations int
	names      map[uint64]*parts[*naiveFile]
}

type naiveFile struct {
	written []byte
	size    parts[int]
	sectors map[int]*parts[string]
}

// parts is the history of one directory entry, file size or sector: its durable value, then
// its value after each later operation.
type parts[T any] struct {
	durable T
	later   []state[T]
}

type state[T any] struct {
	operation int
	is        T
}

// at returns the value as it was just before the operation with the given number.
func (p *parts[T]) at(cut int) T {
	is := p.durable
	for _, s := range p.later {
		if s.operation < cut {
			is = s.is
		}
	}
	return is
}

func (p *parts[T]) set(operation int, is T) { p.later = append(p.later, state[T]{operation, is}) }

func (m *naive) name(n uint64) *parts[*naiveFile] {
	if m.names[n] == nil {
		m.names[n] = &parts[*naiveFile]{}
	}
	return m.names[n]
}

// file returns file n as the running system sees it.
func (m *naive) file(n uint64) *naiveFile { return m.name(n).at(m.operations) }

func (m *naive) enter(n uint64, size int) {
	f := &naiveFile{written: make([]byte, size), sectors: map[int]*parts[string]{}}
	f.size.durable = size
	m.name(n).set(m.operations, f)
	m.operations++
}

func (m *naive) write(n uint64, off int, text string) {
	f := m.file(n)
	if missing := off + len(text) - len(f.written); missing > 0 {
		f.written = append(f.written, make([]byte, missing)...)
	}
	copy(f.written[off:], text)
	f.size.set(m.operations, len(f.written))
	for s := off / 512; s <= (off+len(text)-1)/512; s++ {
		f.sector(s).set(m.operations, padded(f.written, s))
	}
	m.operations++
}

func (f *naiveFile) sector(s int) *parts[string] {
	if f.sectors[s] == nil {
		f.sectors[s] = &parts[string]{durable: strings.Repeat("\x00", 512)}
	}
	return f.sectors[s]
}

// padded returns sector s of p, padded with zeros past the end of p.
func padded(p []byte, s int) string {
	p = p[min(len(p), s*512):min(len(p), s*512+512)]
	return string(p) + strings.Repeat("\x00", 512-len(p))
}

// sync makes the pending writes of file n durable or, if fails is true, drops them.
func (m *naive) sync(n uint64, fails bool) {
	f := m.file(n)
	if !fails {
		f.size.durable = f.size.at(m.operations)
	}
	f.size.later = nil
	for _, s := range f.sectors {
		if !fails {
			s.durable = s.at(m.operations)
		}
		s.later = nil
	}
}

// whyImpossible explains why a power loss, under the given model of which writes survive,
// cannot have left d in its current state. It returns "" if the state is allowed.
func (m *naive) whyImpossible(d *Disk, how powerloss.Policy) string {
	if how != powerloss.Prefix {
		return m.whyImpossibleBetween(d, how, 0, m.operations)
	}
	var why string
	for cut := range m.operations + 1 {
		if why = m.whyImpossibleBetween(d, how, cut, cut); why == "" {
			return ""
		}
	}
	return why + " (and more with other numbers of operations kept)"
}

// whyImpossibleBetween explains why a power loss cannot have left d in its current state,
// or returns "". Each directory entry, file size and sector may keep its value from any
// operation in the given range.
func (m *naive) whyImpossibleBetween(d *Disk, how powerloss.Policy, first, last int) string {
	for n := range uint64(4) {
		content, there := d.Content(n)
		why := fmt.Sprintf("file %d, there: %t, was never so", n, there)
		for cut := first; cut <= last && why != ""; cut++ {
			if f := m.name(n).at(cut); f == nil {
				if !there {
					why = ""
				}
			} else if there {
				why = f.whyImpossibleBetween(content, how, first, last)
			}
		}
		if why != "" {
			return why
		}
	}
	return ""
}

func (f *naiveFile) whyImpossibleBetween(content []byte, how powerloss.Policy, first, last int) string {
	some := func(holds func(cut int) bool) bool {
		for cut := first; cut <= last; cut++ {
			if holds(cut) {
				return true
			}
		}
		return false
	}
	if !some(func(cut int) bool { return f.size.at(cut) == len(content) }) {
		return fmt.Sprintf("the size %d was never so", len(content))
	}
	unit := 1
	if how <= powerloss.Paged {
		unit = 8
	}
	same := func(s, cut int) bool {
		was := padded([]byte(f.sector(s).at(cut))[:max(min(512, len(content)-s*512), 0)], 0)
		return padded(content, s) == was
	}
	for from := 0; from*512 < len(content); from += unit {
		if some(func(cut int) bool {
			for s := from; s < from+unit; s++ {
				if !same(s, cut) {
					return false
				}
			}
			return true
		}) {
			continue
		}
		if how != powerloss.Garbled || !f.onlyChangedBytesDiffer(content, from) {
			return fmt.Sprintf("sectors %d to %d were never so: %s", from, from+unit-1, short(content[from*512:min(len(content), from*512+unit*512)]))
		}
	}
	return ""
}

// onlyChangedBytesDiffer reports whether sector s has garbage only in bytes that a pending
// write would have changed.
func (f *naiveFile) onlyChangedBytesDiffer(content []byte, s int) bool {
	part := f.sector(s)
	for i := range min(512, len(content)-s*512) {
		changed := slices.ContainsFunc(part.later, func(v state[string]) bool { return v.is[i] != part.durable[i] })
		if !changed && content[s*512+i] != part.durable[i] {
			return false
		}
	}
	return true
}
