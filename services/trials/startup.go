package trials

import (
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
)

// This file starts and stops the programs of a service in order.

const (
	// declareWithin is the time that a service gets to create its topics; see services.Target.Adopted.
	declareWithin = 30 * second
	// mostEarlyExits is the number of exits for each instance, before the first effect, that ends the run.
	mostEarlyExits = 5
)

func (t *Test) start(p faults.Process) {
	t.started[p.Name] = true
	t.run.Start(p.Name)
}

// startNextProgram starts the instances of the service's next program, if all earlier ones
// are ready. It reports whether all programs are ready.
func (t *Test) startNextProgram() bool {
	if t.startsTogether() {
		return t.startUnblocked()
	}
	if !t.run.Settled(faults.Application) {
		return false
	}
	next := slices.IndexFunc(t.instances, func(p faults.Process) bool { return !t.started[p.Name] && !p.Spare })
	if next < 0 {
		return true
	}
	for _, p := range t.instances[next:] {
		if p.Service == t.instances[next].Service && !p.Spare {
			t.start(p)
		}
	}
	return false
}

// startsTogether reports whether the host knows all dependencies between the service's programs.
// A scenario's own ready or prepare may rely on the order of its list.
func (t *Test) startsTogether() bool {
	a := t.plan.Application
	reliesOnOrder := func(s services.Service) bool { return s.Ready != nil || len(s.Prepare) > 0 }
	return t.startsAfter != nil && a != nil && !slices.ContainsFunc(a.Processes, reliesOnOrder)
}

// startUnblocked starts each instance that need not wait for another. It reports whether all are ready.
func (t *Test) startUnblocked() bool {
	allStarted := true
	for _, p := range t.instances {
		blocks := func(other faults.Process) bool {
			comesFirst := other.Store || slices.Contains(t.startsAfter[p.Name], other.Name)
			return !p.Store && !other.Spare && comesFirst && t.run.Presence(other.Name) != Running
		}
		switch {
		case p.Spare || t.started[p.Name]:
		case slices.ContainsFunc(t.instances, blocks):
			allStarted = false
		default:
			t.start(p)
		}
	}
	return allStarted && t.run.Settled(faults.Application)
}

// Exited takes in an exit of an instance that no fault caused. Many services exit when they lose their
// broker, and rely on a supervisor, so the run restarts the instance.
func (t *Test) Exited(instance, words string) {
	t.run.Note(appnote.Exited{Instance: instance, How: words})
	mayNeedOthers := t.run.Phase() == history.PhaseBoot && t.startsTogether()
	if !t.awaitsFirstEffect() || mayNeedOthers {
		return
	}
	t.earlyExits++
	if t.earlyExits >= mostEarlyExits*t.plan.Application.Instances {
		t.run.Fail("the application exited " + strconv.Itoa(t.earlyExits) + " times before its first effect; " + instance + ": " + words)
	}
}

// storesStage returns the stage that stops the stores, after the processes that use them.
func (t *Test) storesStage() Stage {
	stores := slices.DeleteFunc(slices.Clone(t.instances), func(p faults.Process) bool { return !p.Store })
	return Stage{
		Enter: func() {
			for _, p := range stores {
				t.run.Retire(p.Name)
			}
		},
		Done: func() bool {
			return !slices.ContainsFunc(stores, func(p faults.Process) bool { return t.run.Presence(p.Name) != Gone })
		},
	}
}
