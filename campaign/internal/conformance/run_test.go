package conformance

import (
	"errors"
	"slices"

	"pestle/campaign"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
)

// Run is the result of running a plan in the simulator or in containers. All times are ns
// since fault injection began; earlier times are negative.
type Run struct {
	World   string
	Plan    scenarios.Plan
	Events  []history.Event // merged history of all processes
	Faults  []faults.Entry  // the outcome of each planned fault, ordered by fault number
	LeftOut []string        // reasons why planned faults were skipped
	Orderly map[int]bool    // whether the fault's target exited gracefully, by fault number
	Samples []Sample        // the brokers' statistics, in time order
	Met     Met
	Verdict checker.Verdict
}

// Sample is an excerpt of one broker's statistics at one time.
type Sample struct {
	T          int64 // time of the request; the statistics are no older than this
	Broker     string
	Quarantine string           // why the broker has stopped participating in Raft; "" if it has not
	Connected  map[string]int64 // connection time by client, in Unix ns on the broker's wall clock
	Votes      map[uint64]bool  // by node ID: whether the peer is a voter in the groups that this broker leads
}

// Met counts the packets that faults duplicated or corrupted.
type Met struct{ Doubled, Damaged int64 }

// Window is the time span of a fault. The fault started between Asked and From, was
// certainly active until To, and was healed by Ended. The next fault was requested at Next.
type Window struct {
	Fault                        faults.Fault
	Asked, From, To, Ended, Next int64
}

// errNoChaos means that a run ended before fault injection began.
var errNoChaos = errors.New("the run has not come to its chaos")

// setHistory runs the checker over the events and stores them, with times relative to the
// start of fault injection.
func (r *Run) setHistory(events []history.Event) error {
	check := checker.New(campaign.Config(r.Plan, r.World))
	for _, e := range events {
		if err := check.Observe(&e); err != nil {
			return err
		}
	}
	r.Verdict = check.Verdict()
	i := slices.IndexFunc(events, func(e history.Event) bool { return e.Ev == history.Phase && e.What == history.PhaseChaos })
	if i < 0 {
		return errNoChaos
	}
	r.Events = slices.Clone(events)
	began := events[i].T
	for i := range r.Events {
		r.Events[i].T -= began
	}
	for i := range r.Samples {
		r.Samples[i].T -= began
	}
	return nil
}

// Window returns the time span of a test case's fault. If the fault did not occur in this
// run, it returns the planned span.
func (r *Run) Window(s Stage) Window {
	f := s.Fault
	i := slices.IndexFunc(r.Plan.Faults, func(o faults.Fault) bool {
		return o.Kind == f.Kind && o.Target == f.Target && o.Anchor.At == f.Anchor.At
	})
	if i < 0 || r.Faults[i].Effective == faults.Never || r.Faults[i].Ended == faults.Never {
		at := f.Anchor.At
		return Window{Fault: f, Asked: at, From: at, To: at + f.For, Ended: at + f.For, Next: at + f.For + s.rest()}
	}
	e := r.Faults[i]
	f.Ref = e.Ref
	// A fault is healed no earlier than f.For after it was requested.
	w := Window{Fault: f, Asked: e.Asked, From: e.Effective, To: max(e.Effective, e.Asked+f.For), Ended: e.Ended, Next: hour}
	for _, other := range r.Faults {
		if other.Effective != faults.Never && other.Asked > e.Ended {
			w.Next = min(w.Next, other.Asked)
		}
	}
	return w
}

// Happened reports whether a test case's fault took effect and ended.
func (r *Run) Happened(s Stage) bool { return r.Window(s).Fault.Ref != 0 }
