package history

import (
	"fmt"
	"slices"
	"strings"
)

// Sequence checks that the events of one stream are in order: time never decreases and each
// source's line numbers increase. Gaps are allowed, so that a history with missing lines
// can still be checked. The zero value is ready to use.
type Sequence struct {
	last Event // Previous event; only T, Src and Seq are set.
	any  bool
	seqs map[string]uint64 // last Seq of each source other than the previous event's
}

// Check accepts e as the next event of the stream, or returns an error if it is out of
// order.
func (s *Sequence) Check(e *Event) error {
	if s.any && !s.last.Before(e) {
		return fmt.Errorf("seq %d of %.80q (t %d) does not come after seq %d of %.80q (t %d): sort the lines by t, then src, then seq, and remove repeated lines",
			e.Seq, e.Src, e.T, s.last.Seq, s.last.Src, s.last.T)
	}
	had := s.last.Seq
	if e.Src != s.last.Src { // In a single process's file, this happens only on the first line.
		if s.seqs == nil {
			s.seqs = make(map[string]uint64)
		}
		s.seqs[s.last.Src] = had
		had = s.seqs[e.Src]
	}
	if e.Seq <= had {
		return fmt.Errorf("seq %d of %.80q comes after its seq %d: the sequence number (seq) must increase within each source (src)", e.Seq, e.Src, had)
	}
	s.last.T, s.last.Src, s.last.Seq, s.any = e.T, e.Src, e.Seq, true
	return nil
}

// Merger merges several growing streams into the order of Event.Before. It buffers an event
// until no open stream can produce an earlier one, so the order does not depend on how fast
// each stream is read. An idle process writes NoteTick events so that it does not block the
// others.
type Merger struct {
	streams  []*mergeStream // Sorted by name.
	released Event
	any      bool
}

type mergeStream struct {
	name  string
	open  bool
	order Sequence
	queue []Event // Buffered events; those before index head were already returned.
	head  int
}

func (s *mergeStream) empty() bool { return s.head == len(s.queue) }

// take returns the first event, and reuses the queue's memory once it is empty.
func (s *mergeStream) take() Event {
	e := s.queue[s.head]
	s.queue[s.head] = Event{}
	if s.head++; s.empty() {
		s.queue, s.head = s.queue[:0], 0
	}
	return e
}

// NewMerger returns a Merger of the named streams, all open and empty. Names
// must differ.
func NewMerger(names ...string) *Merger {
	m := &Merger{}
	for _, name := range names {
		m.streams = append(m.streams, &mergeStream{name: name, open: true})
	}
	slices.SortFunc(m.streams, func(a, b *mergeStream) int { return strings.Compare(a.name, b.name) })
	return m
}

// Push adds the next event of a stream. It returns an error if the stream is unknown or
// closed, if the event is out of order, or if Pop has already returned a later event. The
// last case can occur when a stream is reopened too late.
func (m *Merger) Push(name string, e Event) error {
	s := m.stream(name)
	switch {
	case s == nil:
		return fmt.Errorf("history stream %q is not one of the streams being merged", name)
	case !s.open:
		return fmt.Errorf("history stream %q got line %d after it was closed", name, e.Seq)
	case m.any && !m.released.Before(&e):
		return fmt.Errorf("history stream %q: line %d (t %d) arrived too late: events up to t %d were already checked",
			name, e.Seq, e.T, m.released.T)
	}
	if err := s.order.Check(&e); err != nil {
		return fmt.Errorf("history stream %q: %w", name, err)
	}
	if len(s.queue) == cap(s.queue) && s.head > len(s.queue)/2 {
		s.queue, s.head = append(s.queue[:0], s.queue[s.head:]...), 0
	}
	s.queue = append(s.queue, e)
	return nil
}

// Close marks a stream as inactive, so that Pop does not wait for it. Call it after the
// process has exited and its last event was pushed.
func (m *Merger) Close(name string) { m.setOpen(name, false) }

// Reopen marks a closed stream as active again, so that Pop waits for it. Call it before
// restarting the stream's process.
func (m *Merger) Reopen(name string) { m.setOpen(name, true) }

func (m *Merger) setOpen(name string, open bool) {
	if s := m.stream(name); s != nil {
		s.open = open
	}
}

func (m *Merger) stream(name string) *mergeStream {
	i, found := slices.BinarySearchFunc(m.streams, name, func(s *mergeStream, name string) int {
		return strings.Compare(s.name, name)
	})
	if !found {
		return nil
	}
	return m.streams[i]
}

// Pop returns the next event in merged order. It returns false if no event is buffered or
// an open stream could still produce an earlier one.
func (m *Merger) Pop() (Event, bool) {
	var first *mergeStream
	for _, s := range m.streams {
		if !s.empty() && (first == nil || s.queue[s.head].Before(&first.queue[first.head])) {
			first = s
		}
	}
	if first == nil {
		return Event{}, false
	}
	e := &first.queue[first.head]
	for _, s := range m.streams {
		if s.open && s.empty() && s.mayBring(e) {
			return Event{}, false
		}
	}
	m.released, m.any = first.take(), true
	return m.released, true
}

// mayBring reports whether the stream could still produce an event that sorts before e.
func (s *mergeStream) mayBring(e *Event) bool {
	if !s.order.any {
		return true
	}
	next := Event{T: s.order.last.T, Src: s.order.last.Src, Seq: s.order.last.Seq + 1}
	return next.Before(e)
}
