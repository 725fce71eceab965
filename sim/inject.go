package sim

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/run"
	"pestle/scenarios"
)

// injection holds the functions that inject and heal one kind of fault. Injecting does not
// by itself count as taking effect: the affected component calls faultTookEffect when the
// fault first changes its behaviour.
type injection struct {
	begin func(w *world, now int64, a action)
	end   func(w *world, now int64, a action) // nil if there is nothing to heal: the fault ends its process or is instantaneous
}

// action is a fault and its target.
type action struct {
	fault   faults.Fault
	process *process
}

// injectionOf returns the injection for a kind of fault, or false if the simulator does not
// support it.
func injectionOf(k faults.Kind) (injection, bool) {
	for _, of := range []func(faults.Kind) (injection, bool){processInjection, diskInjection, networkInjection, clockInjection} {
		if how, ok := of(k); ok {
			return how, true
		}
	}
	return injection{}, false
}

// checkFaults returns an error if the plan has a fault that the simulator cannot inject.
func (w *world) checkFaults() error {
	for _, f := range w.plan.Faults {
		spec, _ := faults.Find(f.Kind)
		if _, ok := injectionOf(f.Kind); !ok && !(spec.Class == faults.OfOperation && spec.In(scenarios.WorldSim)) {
			return fmt.Errorf("fault %d (%s) is not supported in simulation", f.Ref, f.Kind)
		}
		if w.process(f.Target) == nil && !faults.IsSelector(f.Target) {
			return fmt.Errorf("fault %d (%s) targets %s, but this run has no such process", f.Ref, f.Kind, f.Target)
		}
		if spec.Cluster && w.plan.Target.Nodes < 2 {
			return fmt.Errorf("fault %d (%s) requires a cluster, but the target has only one broker; increase target.nodes", f.Ref, f.Kind)
		}
	}
	return nil
}

func (w *world) injectFault(now int64, f faults.Fault) {
	how, _ := w.injections(f.Kind)
	p := w.process(f.Target)
	if spec, _ := faults.Find(f.Kind); spec.Class == faults.OfMedia {
		w.brokerOf(p).mediaFaulted = true
		w.watch.disabled = len(w.brokers) == 1
	}
	if how.end != nil {
		w.active = append(w.active, f)
	}
	how.begin(w, now, action{f, p})
	w.updateStableLeaders(now)
	w.noteDisturbances(now)
	w.notifyMachine(run.Event{Kind: run.Imposed, Ref: f.Ref})
}

func (w *world) healFault(now int64, f faults.Fault) {
	how, _ := w.injections(f.Kind)
	w.noteDisturbances(now)
	how.end(w, now, action{f, w.process(f.Target)})
	w.active = slices.DeleteFunc(w.active, func(a faults.Fault) bool { return a.Ref == f.Ref })
	w.notifyMachine(run.Event{Kind: run.Lifted, Ref: f.Ref})
}

// faultTookEffect records that the fault numbered ref has taken effect on a process or, if
// peer is not empty, on its link to that peer.
func (w *world) faultTookEffect(ref int, process, peer string) {
	w.notifyMachine(run.Event{Kind: run.Touched, Ref: ref, Process: process, Peer: peer})
}

// effectCallback returns a function that records that the given fault has taken effect on
// its target.
func (w *world) effectCallback(a action) func() {
	return func() { w.faultTookEffect(a.fault.Ref, a.process.name, "") }
}
