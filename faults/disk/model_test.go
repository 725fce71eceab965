package disk

import (
	"bytes"
	"fmt"
	"slices"

	"pestle/faults/disk/powerloss"
)

// model is a simple reference model of the power-loss rules in sim/internal/disk's package comment.
// For each part of the disk it stores every state since the last sync, with the number of
// the operation that produced it.
type model struct {
	operations int
	names      map[string]*parts[*modelFile]
}

type modelFile struct {
	written []byte
	size    parts[int]
	sectors map[int]*parts[[]byte]
}

// parts is the history of one directory entry, file size or sector: its durable state and
// the unsynced states that followed.
type parts[T any] struct {
	durable T
	later   []state[T]
}

type state[T any] struct {
	operation int
	is        T
}

// at returns the state of this directory entry, file size or sector if only the operations
// numbered below the cutoff survive.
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

// settle models a sync: the latest state becomes durable or, if the sync fails, the
// unsynced states are discarded.
func (p *parts[T]) settle(fails bool) {
	if !fails && len(p.later) > 0 {
		p.durable = p.later[len(p.later)-1].is
	}
	p.later = nil
}

func newModel() *model { return &model{names: map[string]*parts[*modelFile]{}} }

func (m *model) name(n string) *parts[*modelFile] {
	if m.names[n] == nil {
		m.names[n] = &parts[*modelFile]{}
	}
	return m.names[n]
}

// file returns the named file as the running system sees it, including unsynced changes.
func (m *model) file(n string) *modelFile { return m.name(n).at(m.operations) }

func (m *model) create(n string) {
	m.name(n).set(m.operations, &modelFile{sectors: map[int]*parts[[]byte]{}})
	m.operations++
}

func (m *model) remove(n string) {
	m.name(n).set(m.operations, nil)
	m.operations++
}

func (m *model) rename(from, to string) {
	f := m.file(from)
	m.name(from).set(m.operations, nil)
	m.name(to).set(m.operations, f)
	m.operations++
}

func (m *model) write(n string, off int, p []byte) {
	f := m.file(n)
	if missing := off + len(p) - len(f.written); missing > 0 {
		f.written = append(f.written, make([]byte, missing)...)
	}
	copy(f.written[off:], p)
	f.size.set(m.operations, len(f.written))
	for s := off / sectorSize; s <= (off+len(p)-1)/sectorSize; s++ {
		f.sector(s).set(m.operations, padded(f.written, s))
	}
	m.operations++
}

func (m *model) sync(n string, fails bool) {
	f := m.file(n)
	f.size.settle(fails)
	for _, s := range f.sectors {
		s.settle(fails)
	}
}

func (m *model) syncNames() {
	for _, p := range m.names {
		p.settle(false)
	}
}

func (f *modelFile) sector(s int) *parts[[]byte] {
	if f.sectors[s] == nil {
		f.sectors[s] = &parts[[]byte]{durable: make([]byte, sectorSize)}
	}
	return f.sectors[s]
}

// padded returns a copy of sector s of p, padded with zeros past the end.
func padded(p []byte, s int) []byte {
	out := make([]byte, sectorSize)
	copy(out, p[min(len(p), s*sectorSize):])
	return out
}

// violation returns why a power loss under the given policy cannot have left these files,
// or "" if it can.
func (m *model) violation(left map[string][]byte, how powerloss.Policy) string {
	if how != powerloss.Prefix {
		return m.violationInRange(left, how, 0, m.operations)
	}
	var why string
	for cut := range m.operations + 1 {
		if why = m.violationInRange(left, how, cut, cut); why == "" {
			return ""
		}
	}
	return why + " (and more with other numbers of operations kept)"
}

// violationInRange returns why a power loss cannot have left these files, or "" if it can.
// The given range bounds how many operations may survive in each directory entry, file size
// and sector.
func (m *model) violationInRange(left map[string][]byte, how powerloss.Policy, first, last int) string {
	for name := range left {
		if m.names[name] == nil {
			return name + " was never made"
		}
	}
	for name, part := range m.names {
		content, there := left[name]
		why := fmt.Sprintf("%s, there: %t, was never so", name, there)
		for cut := first; cut <= last && why != ""; cut++ {
			if f := part.at(cut); f == nil && !there {
				why = ""
			} else if f != nil && there {
				why = f.objectionTo(content, how, first, last)
			}
		}
		if why != "" {
			return name + ": " + why
		}
	}
	return ""
}

func (f *modelFile) objectionTo(content []byte, how powerloss.Policy, first, last int) string {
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
		unit = pageSize / sectorSize
	}
	for from := 0; from*sectorSize < len(content); from += unit {
		if some(func(cut int) bool {
			for s := from; s < from+unit; s++ {
				was := f.sector(s).at(cut)[:max(min(sectorSize, len(content)-s*sectorSize), 0)]
				if !bytes.Equal(padded(content, s), padded(was, 0)) {
					return false
				}
			}
			return true
		}) {
			continue
		}
		if how != powerloss.Garbled || !f.onlyChangedBytesDiffer(content, from) {
			return fmt.Sprintf("sectors %d to %d were never so", from, from+unit-1)
		}
	}
	return ""
}

// onlyChangedBytesDiffer reports whether sector s has garbage only in bytes that a pending
// write would have changed.
func (f *modelFile) onlyChangedBytesDiffer(content []byte, s int) bool {
	part := f.sector(s)
	for i := range min(sectorSize, len(content)-s*sectorSize) {
		changed := slices.ContainsFunc(part.later, func(v state[[]byte]) bool { return v.is[i] != part.durable[i] })
		if !changed && content[s*sectorSize+i] != part.durable[i] {
			return false
		}
	}
	return true
}
