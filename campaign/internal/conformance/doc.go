// Package conformance checks that every kind of fault has the same observable effect in
// each world that supports it.
//
// A table gives, for each kind, a description of the effect, a small plan that shows it,
// and a predicate that checks it. The predicate receives a Run, which both worlds build
// from the same sources: the histories of the clients and the harness, the fault log, the
// brokers' statistics, and packet counters. A fault that behaves differently in simulation
// and in containers therefore fails in one of them.
//
//	for _, p := range conformance.Plans() {
//		run, err := conformance.Simulated(p.With())    // or Contained(ctx, p.With(), dir)
//		for _, s := range p.Stages {
//			err := s.Seen(run, run.Window(s))      // nil: the effect was observed
//		}
//		run, err = conformance.Simulated(p.Without())  // now every Seen must return an error
//	}
//
// Containers run on shared machines, where load can delay events but never make them early.
// Predicates therefore check only the order of events and minimum durations. Plan.Again
// retries the checks that failed because the machine was busy.
package conformance
