package shrink

import (
	"context"
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/workload"
)

// Oracle runs a plan with the given scheduler seed and returns the outcome. An error means
// that the harness itself failed.
type Oracle func(ctx context.Context, plan scenarios.Plan, noise uint64) (Trial, error)

// Trial holds the results of one candidate run that the search needs.
type Trial struct {
	Verdict    checker.Verdict
	Faults     []faults.Entry // outcome of each fault, by ascending number; times are relative to the start of the chaos phase
	Sent       []workload.ID  // messages attempted before the drain phase, in order of first attempt
	Sentinels  int            // number of messages attempted during or after the drain phase
	WarmUp     int64          // duration of the warm-up, in ns
	ChaosBegan int64          // history timestamp of the start of the chaos phase
	TraceHash  string         // set only in the simulation
	Events     uint64         // number of simulator events; 0 outside the simulation

	Acked map[string]int64 // history timestamps of the acks of the messages in violations; not set in the simulation

	times    timeline
	suspects *reports.SuspectWatch // nil if the history has neither episodes nor real processes
	dir      string                // the run's directory, if it was kept
}

// Watch extracts from a run's history the facts that shrinking needs (a Trial). The zero
// value is ready to use.
type Watch struct {
	trial    Trial
	warmUp   int64 // start time of the warm-up
	draining bool
}

// watchWithSuspects returns a Watch that finds the suspects of a violation even in a run without episodes.
func watchWithSuspects() *Watch { return &Watch{trial: Trial{suspects: &reports.SuspectWatch{}}} }

// Observe processes the next event of the merged history.
func (w *Watch) Observe(e history.Event) {
	w.trial.times.observe(&e)
	if e.What == history.NoteEpisodeBegan && w.trial.suspects == nil {
		w.trial.suspects = &reports.SuspectWatch{}
	}
	if w.trial.suspects != nil {
		w.trial.suspects.Observe(&e)
	}
	switch {
	case e.Ev == history.Phase && e.What == history.PhaseWarmUp:
		w.warmUp = e.T
	case e.Ev == history.Phase && e.What == history.PhaseChaos:
		w.trial.ChaosBegan, w.trial.WarmUp = e.T, e.T-w.warmUp
	case e.Ev == history.Phase && e.What == history.PhaseDrain:
		w.draining = true
	case e.Ev == history.Attempt && e.Try == 1 && w.draining:
		w.trial.Sentinels++
	case e.Ev == history.Attempt && e.Try == 1:
		if id, err := workload.ParseID(e.ID); err == nil {
			w.trial.Sent = append(w.trial.Sent, id)
		}
	}
}

// Trial combines the observed events with the run's verdict, fault log and trace hash.
func (w *Watch) Trial(verdict checker.Verdict, entries []faults.Entry, traceHash string) Trial {
	t := w.trial
	t.Verdict, t.Faults, t.TraceHash = verdict, entries, traceHash
	return t
}

// BreaksInvariant reports whether a broker broke one of its internal invariants in the run.
func (t Trial) BreaksInvariant() bool {
	return slices.ContainsFunc(Symptoms(t.Verdict), func(s Symptom) bool { return s.Property == checker.Invariants })
}

// effective returns the time at which a fault took effect, relative to the start of the
// chaos phase, and false if it never did.
func (t Trial) effective(ref int) (int64, bool) {
	for _, e := range t.Faults {
		if e.Ref == ref {
			return e.Effective, e.Effective != faults.Never
		}
	}
	return 0, false
}

// Size measures a plan by the counts that shrinking tries to reduce.
type Size struct {
	Faults    int `json:"faults"`   // faults in the plan
	Messages  int `json:"messages"` // messages sent, including each producer's final message
	Producers int `json:"producers"`
	Consumers int `json:"consumers"`
}

func sizeOf(p scenarios.Plan, t Trial) Size {
	return Size{
		Faults: len(p.Faults), Messages: len(t.Sent) + t.Sentinels,
		Producers: len(p.Workload.Producers), Consumers: len(p.Workload.Consumers),
	}
}
