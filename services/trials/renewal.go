package trials

import (
	"slices"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/services"
)

// This file keeps the state that a trial leaves in an instance from hiding a later failure.
//
// A client that has reconnected once may behave differently from a fresh one. Both states have bugs of
// their own, and a restart can take many seconds. So the first trial of each class meets fresh instances,
// and the others meet worn ones. A trial that a worn instance has survived only by exiting is repeated.

const renewalName = "deploy/idle"

// renewal decides when worn instances are restarted.
type renewal struct {
	*bench
	tried     []appnote.Class // the classes whose next trial needs no fresh instances
	repeated  []string        // the names of the trials that have been repeated
	began     int64           // when the latest trial began
	wornExits int             // fleet.wornExits at that time
}

// restart returns the trial that restarts some idle instances. It is a trial of its own, because it may fail.
func (n *renewal) restart(instances []*instance) *trial {
	t := n.newTrial(appnote.Deployment, renewalName, "a graceful stop of the idle application")
	t.run = n.lazily(decide(func() task { return t.strike(faults.Stop, inOrder(), namesOf(instances)...) }))
	return t
}

// requested returns that trial if standard.only names it.
func (n *renewal) requested() []*trial {
	if n.plan.Standard.Only != renewalName {
		return nil
	}
	return []*trial{n.restart(n.fleet.instances)}
}

// before returns the restart that must precede a trial, or nil.
func (n *renewal) before(t *trial) *trial {
	if !troublesPeers(t.class) || slices.Contains(n.tried, t.class) {
		return nil
	}
	n.tried = append(n.tried, t.class)
	worn := slices.DeleteFunc(slices.Clone(n.fleet.instances), func(in *instance) bool { return !in.worn })
	mayStop := n.plan.Standard.Has(services.StandardDeployments) || n.plan.Standard.Has(services.StandardRestarts)
	if len(worn) == 0 || !mayStop {
		return nil
	}
	return n.restart(worn)
}

// begin is called when a trial begins.
func (n *renewal) begin() {
	n.began = n.world.Now()
	n.wornExits = n.fleet.wornExits
}

// needsRepeat is called when a trial is over. It reports whether the trial must be repeated on fresh instances.
func (n *renewal) needsRepeat(t *trial) bool {
	if !t.troublesPeers {
		return false
	}
	for _, in := range n.fleet.instances {
		wasHit := t.step == 0 || in.name == t.hit.Instance
		in.worn = in.worn || wasHit && in.startedAt < n.began
	}
	if n.fleet.wornExits == n.wornExits || slices.Contains(n.repeated, t.name) {
		return false
	}
	n.repeated = append(n.repeated, t.name)
	n.tried = slices.DeleteFunc(n.tried, func(class appnote.Class) bool { return class == t.class })
	return true
}
