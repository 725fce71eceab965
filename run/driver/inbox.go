package driver

import (
	"slices"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/scenarios"
)

// inbox tails the run's history streams and passes their events to sink in merged order.
type inbox struct {
	tails  []tail // a slice, not a map, so that the read order is deterministic
	merger *history.Merger
	sink   func(*history.Event) error
}

type tail struct {
	name   string
	file   *stream.Tail
	closed bool
}

func newInbox(dir string, names []string, sink func(*history.Event) error) *inbox {
	b := &inbox{merger: history.NewMerger(names...), sink: sink}
	for _, name := range names {
		t := tail{name: name, file: stream.NewTail(rundir.History(dir, name))}
		if name != scenarios.Harness {
			t.closed = true
			b.merger.Close(name)
		}
		b.tails = append(b.tails, t)
	}
	return b
}

// open resumes reading the stream of a process that is about to start.
func (b *inbox) open(name string) {
	b.merger.Reopen(name)
	b.tail(name).closed = false
}

// close reads the last lines of an exited process and marks its stream closed.
func (b *inbox) close(name string, observe func(history.Event)) error {
	t := b.tail(name)
	if err := b.drain(t, observe); err != nil {
		return err
	}
	t.closed = true
	b.merger.Close(name)
	return nil
}

func (b *inbox) tail(name string) *tail {
	for i := range b.tails {
		if b.tails[i].name == name {
			return &b.tails[i]
		}
	}
	panic("driver: no history stream for " + name)
}

// read reads the events written since the previous call. observe receives them at once; the
// sink receives them as soon as their merged order is certain.
func (b *inbox) read(observe func(history.Event)) error {
	for i := range slices.Backward(b.tails) { // the harness's notes about an input must follow its send
		if b.tails[i].closed {
			continue
		}
		if err := b.drain(&b.tails[i], observe); err != nil {
			return err
		}
	}
	return b.release()
}

func (b *inbox) drain(t *tail, observe func(history.Event)) error {
	for {
		events, err := t.file.Read()
		if err != nil {
			return err
		}
		if len(events) == 0 {
			return nil
		}
		for _, e := range events {
			observe(e)
			if err := b.merger.Push(t.name, e); err != nil {
				return err
			}
		}
	}
}

func (b *inbox) release() error {
	for e, ok := b.merger.Pop(); ok; e, ok = b.merger.Pop() {
		if err := b.sink(&e); err != nil {
			return err
		}
	}
	return nil
}

// finish reads every stream to its end, passes all remaining events to the sink and closes
// the files.
func (b *inbox) finish(observe func(history.Event)) error {
	for i := range b.tails {
		t := &b.tails[i]
		if !t.closed {
			if err := b.close(t.name, observe); err != nil {
				return err
			}
		}
		if err := t.file.Close(); err != nil {
			return err
		}
	}
	return b.release()
}
