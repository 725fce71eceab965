// Package placement decides from a plan which processes need a container, or a network address, of their
// own. A container costs the engine far more than a process does, at each start and at each kill. The
// package creates nothing.
//
//	switch placement.Of(plan, process) {
//	case placement.Alone: // a pod of two containers
//	case placement.WithAgent: // one container
//	case placement.Shared: // none
//	}
package placement

import (
	"slices"

	"pestle/faults"
	"pestle/scenarios"
)

// Place says where a process runs.
type Place int

// Values of a Place.
const (
	Alone     Place = iota // as the first process of a container, in the network of its agent's container
	WithAgent              // under a supervisor, in the container of its agent
	Shared                 // under a supervisor, beside other clients and without an agent
)

// Of returns the cheapest place in which a process gets all faults of a plan.
func Of(plan scenarios.Plan, p scenarios.Process) Place {
	planned := func(needs func(faults.Fault, scenarios.Process) bool) bool {
		return slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return needs(f, p) })
	}
	switch {
	case !isPestles(plan, p) || planned(needsContainer):
		return Alone
	case p.Role == faults.Broker || planned(needsAgent):
		return WithAgent
	}
	return Shared
}

// CountShared returns the number of a plan's processes whose place is Shared.
func CountShared(plan scenarios.Plan) int {
	return len(slices.DeleteFunc(scenarios.Cast(plan), func(p scenarios.Process) bool { return Of(plan, p) != Shared }))
}

// isPestles reports whether a process is Pestle's program, in a run whose faults are all in its plan.
func isPestles(plan scenarios.Plan, p scenarios.Process) bool {
	switch {
	case plan.Demands().HasService || plan.Target.Program != "" && scenarios.Own(plan.Target):
		return false
	case p.Role == faults.Broker:
		return plan.Compose == nil && scenarios.Own(plan.Target)
	}
	return (p.Role == faults.Producer || p.Role == faults.Consumer) && plan.Workload.ClientImage() == ""
}

// needsContainer reports whether a fault acts on the container of a process.
func needsContainer(f faults.Fault, p scenarios.Process) bool {
	spec, _ := faults.Find(f.Kind)
	setsClientsClock := spec.Class == faults.OfClock && p.Role != faults.Broker
	onContainer := f.Kind == faults.CPUSlow || f.Kind == faults.OutOfMemory || f.Kind == faults.Command || setsClientsClock
	return onContainer && faults.MayMeet(f.Target, p.Name)
}

// needsAgent reports whether a fault can hit the traffic between a client and a broker.
func needsAgent(f faults.Fault, client scenarios.Process) bool {
	spec, _ := faults.Find(f.Kind)
	spansAll := f.Kind == faults.Partition && f.Shape != faults.Isolate && f.Shape != faults.OneWay
	switch {
	case spec.Class != faults.OfNetwork || spec.Among == faults.Broker || f.Among == faults.Broker:
		return false
	case spansAll || f.Target == client.Name || f.Peer == client.Name:
		return true
	}
	return f.Peer == "" && f.OnBroker()
}
