package sweep

import (
	"cmp"
	"slices"
	"sync"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/run"
	"pestle/scenarios"
)

// recorder writes all streams of a trial's history, and its journal of faults. It is safe for
// concurrent use.
type recorder struct {
	mu       sync.Mutex
	streams  map[string]*stream.Writer // nil after close
	origin   int64
	latest   int64
	entries  []faults.Entry
	progress run.Progress
	err      error // the first failure to open or write a stream
}

func newRecorder(dir string, sources []string, secrets *secret.Hider) *recorder {
	r := &recorder{streams: map[string]*stream.Writer{}, origin: stream.Now()}
	for _, source := range sources {
		w, err := stream.OpenWriter(rundir.History(dir, source), source)
		if err != nil {
			r.err = err
			continue
		}
		w.Secrets = secrets
		r.streams[source] = w
	}
	return r
}

func (r *recorder) write(source string, e history.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writeLocked(source, e)
}

func (r *recorder) writeLocked(source string, e history.Event) {
	if r.streams[source] == nil {
		return
	}
	r.latest = max(r.latest+1, stream.Now()) // equal times would be ordered by their sources
	e.T = r.latest
	_, err := r.streams[source].Append(e)
	r.err = cmp.Or(r.err, err)
	switch e.Ev {
	case history.Ack:
		r.progress.Acks++
	case history.Consume:
		r.progress.Consumes++
	case history.Phase:
		r.progress.Phase = e.What
	}
}

// note writes a note of the harness.
func (r *recorder) note(what string, e history.Event) { r.noteOf(scenarios.Harness, what, e) }

func (r *recorder) noteOf(source, what string, e history.Event) {
	e.Ev = history.Note
	e.What = what
	r.write(source, e)
}

func (r *recorder) phase(name string) {
	r.write(scenarios.Harness, history.Event{Ev: history.Phase, What: name})
}

// beginFault records that a fault has taken effect. It lasts until endFaults.
func (r *recorder) beginFault(kind faults.Kind, broker, evidence string) {
	r.beginVariant(kind, "", broker, evidence)
}

// beginVariant is beginFault with a text for the history's event. It returns the fault's number.
func (r *recorder) beginVariant(kind faults.Kind, variant, broker, evidence string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	ref := len(r.entries) + 1
	r.writeLocked(scenarios.Harness, history.Event{Ev: history.Fault, What: string(kind), Target: broker, Edge: history.EdgeEffective, Ref: ref, Text: variant})
	at := r.latest - r.origin
	r.entries = append(r.entries, faults.Entry{Ref: ref, Kind: kind, Target: broker, Asked: at, Effective: at, Ended: faults.Never, Note: evidence})
	return ref
}

func (r *recorder) endFaults() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, e := range r.entries {
		if e.Ended == faults.Never {
			r.writeLocked(scenarios.Harness, history.Event{Ev: history.Fault, What: string(e.Kind), Target: e.Target, Edge: history.EdgeEnded, Ref: e.Ref})
			r.entries[i].Ended = r.latest - r.origin
		}
	}
}

func (r *recorder) journal() []faults.Entry {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.entries)
}

func (r *recorder) counts() run.Progress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.progress
}

// close ends the history, and returns the first error of any stream.
func (r *recorder) close() error {
	r.phase(history.PhaseEnd)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.streams {
		r.err = cmp.Or(r.err, w.Close())
	}
	r.streams = nil
	return r.err
}
