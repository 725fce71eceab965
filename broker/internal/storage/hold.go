package storage

import (
	"maps"
	"slices"

	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Hold keeps messages readable after the replicated state has discarded them, until a backup has
// copied them. It keeps their index entries and their journal files, and nothing of it is durable.
type Hold struct {
	// Broken is set once the Writer has ended the hold, because a full disk needed its files.
	Broken bool

	parts   map[uint32]*heldPart // by partition ID
	limited bool                 // the hold gains no further partitions
	files   map[uint64]int64     // number of held messages, by journal file
}

// heldPart is what a Hold keeps of one partition.
type heldPart struct {
	wanted   state.Span
	messages index.Index
}

// NewHold starts to hold every message that is stored now or later.
func (w *Writer) NewHold() *Hold {
	h := &Hold{parts: map[uint32]*heldPart{}, files: map[uint64]int64{}}
	w.holds = append(w.holds, h)
	return h
}

// EndHold lets go of all messages of h.
func (w *Writer) EndHold(h *Hold) {
	w.holds = slices.DeleteFunc(w.holds, func(other *Hold) bool { return other == h })
	*h = Hold{Broken: h.Broken, limited: true}
}

// Holds returns the number of holds that have not ended.
func (w *Writer) Holds() int { return len(w.holds) }

// Limit lets go of the messages outside the ranges, of which a partition has at most one.
func (h *Hold) Limit(ranges []step.Range) {
	wanted := map[uint32]state.Span{}
	for _, r := range ranges {
		if h.part(r.Partition) != nil {
			wanted[r.Partition] = state.Span{Lo: r.From, Hi: r.UpTo}
		}
	}
	h.limited = true
	for _, id := range slices.Sorted(maps.Keys(h.parts)) {
		h.Narrow(id, wanted[id])
	}
}

// Narrow lets go of a partition's messages outside a range of offsets.
func (h *Hold) Narrow(partition uint32, wanted state.Span) {
	x := h.parts[partition]
	if x == nil {
		return
	}
	x.wanted = wanted
	x.messages.Forget(0, wanted.Lo, nil, h.use)
	x.messages.Forget(wanted.Hi, index.End, nil, h.use)
	if wanted.Lo >= wanted.Hi {
		delete(h.parts, partition)
	}
}

// part returns nil if the hold wants nothing of a partition.
func (h *Hold) part(id uint32) *heldPart {
	if h.parts[id] == nil && !h.limited && id != 0 {
		h.parts[id] = &heldPart{wanted: state.Span{Hi: index.End}}
	}
	return h.parts[id]
}

// take holds the wanted messages among those of an index with offsets in [lo, hi).
func (h *Hold) take(l *index.Index, lo, hi uint64) {
	if x := h.part(l.Partition); x != nil {
		l.CopyTo(&x.messages, max(lo, x.wanted.Lo), min(hi, x.wanted.Hi), h.use)
	}
}

func (h *Hold) use(file uint64, messages, _ int64) {
	h.files[file] += messages
	if h.files[file] == 0 {
		delete(h.files, file)
	}
}

// FetchHeld is like Fetch, but also finds the messages that only h has.
func (w *Writer) FetchHeld(h *Hold, f *Fetch, fx *step.Effects) {
	// The stored messages are held too, because they may be discarded during the reads.
	if p := w.Group(f.Group).Partition(f.Partition); p != nil {
		left := f.Most
		p.Messages.From(f.From, func(m index.Message) bool {
			if left == 0 {
				f.UpTo = min(f.UpTo, m.Offset)
			}
			left--
			return m.Offset < f.UpTo
		})
		h.take(&p.Messages, f.From, f.UpTo)
	}
	f.held = &index.Index{}
	if x := h.part(f.Partition); x != nil {
		f.held = &x.messages
	}
	w.Fetch(f, fx)
}

// WriteSoon makes everything that is in the journal Readable before long, even with Memory durability.
func (w *Writer) WriteSoon() { w.urgent = w.urgent || len(w.open) > 0 }

// isHeld reports whether a Hold keeps the oldest file, which the state no longer needs. On a full
// disk it breaks such holds instead.
func (w *Writer) isHeld() bool {
	for _, h := range slices.Clone(w.holds) {
		if h.files[w.Files[0].Seq] == 0 {
			continue
		}
		if !w.diskFull() {
			return true
		}
		h.Broken = true
		w.EndHold(h)
	}
	return false
}
