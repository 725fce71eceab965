package sim

import (
	"slices"

	"pestle/history"
	"pestle/scenarios"
)

// recorder stores each process's history of a run, and passes the events of all processes
// to Options.Sink, merged in time order.
type recorder struct {
	merger  *history.Merger
	sink    func(*history.Event) error
	streams []stream      // stream 0 belongs to the harness
	failed  error         // first error from the merger or the sink
	next    history.Event // event passed to the sink; a field so that it is not allocated each time

	acks, consumes int64
	terms          map[uint32]uint64 // per Raft group, the latest term whose leader is in the history
}

// stream is the history of one process. It is stored in chunks to avoid copying as it
// grows.
type stream struct {
	name   string
	chunks [][]history.Event
	lines  uint64
	keeps  func(history.Event) bool // selects the events to store; nil for all
}

const chunkSize = 512 // events per chunk

func (s *stream) add(e history.Event) {
	if s.lines++; s.keeps != nil && !s.keeps(e) {
		return
	}
	last := len(s.chunks) - 1
	if last < 0 || len(s.chunks[last]) == chunkSize {
		s.chunks = append(s.chunks, make([]history.Event, 0, chunkSize))
		last++
	}
	s.chunks[last] = append(s.chunks[last], e)
}

func (s *stream) events() []history.Event { return slices.Concat(s.chunks...) }

// all iterates over the events without copying them.
func (s *stream) all(yield func(*history.Event) bool) {
	for _, chunk := range s.chunks {
		for i := range chunk {
			if !yield(&chunk[i]) {
				return
			}
		}
	}
}

func newRecorder(names []string, sink func(*history.Event) error) *recorder {
	r := &recorder{merger: history.NewMerger(names...), sink: sink}
	for _, name := range names {
		r.streams = append(r.streams, stream{name: name})
		if name != scenarios.Harness {
			r.merger.Close(name)
		}
	}
	return r
}

// open reopens a stream when its process is about to start.
func (r *recorder) open(number int) { r.merger.Reopen(r.streams[number].name) }

// close closes a stream after its process has exited.
func (r *recorder) close(number int) {
	r.merger.Close(r.streams[number].name)
	r.release()
}

// append adds e to a stream and returns it with its time, source and sequence number set.
func (r *recorder) append(now int64, number int, e history.Event) history.Event {
	s := &r.streams[number]
	if e.T == 0 {
		e.T = now
	}
	e.Src, e.Seq = s.name, s.lines+1
	s.add(e)
	switch e.Ev {
	case history.Ack:
		r.acks++
	case history.Consume:
		r.consumes++
	}
	if err := r.merger.Push(s.name, e); err != nil && r.failed == nil {
		r.failed = err
	}
	r.release()
	return e
}

func (r *recorder) release() {
	for r.failed == nil {
		var ok bool
		if r.next, ok = r.merger.Pop(); !ok {
			return
		}
		if r.sink != nil {
			r.failed = r.sink(&r.next)
		}
	}
}

// finish closes all streams and flushes the remaining events to the sink.
func (r *recorder) finish() {
	for i := range r.streams {
		r.merger.Close(r.streams[i].name)
	}
	r.release()
}
