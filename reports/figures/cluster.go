package figures

import (
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/history"
)

// This file decides whether anybody could serve a producer.

// service is what the brokers can do for one producer.
type service uint8

const (
	impossible service = iota // the time is left out
	starting                  // a majority is up, but not ready yet
	possible
)

// effect is an active fault on one process, or on one link if it has a peer.
type effect struct {
	ref          int
	kind         faults.Kind
	target, peer string
}

// cluster follows the brokers and the active faults.
type cluster struct {
	members []string
	effects []effect
	exited  map[string]bool // the brokers that have ended by themselves, and have not been restarted
	unready map[string]bool // the brokers that have been restarted, and are not ready
}

func newCluster(brokers int) cluster {
	c := cluster{exited: map[string]bool{}, unready: map[string]bool{}}
	for i := range brokers {
		c.members = append(c.members, string(faults.Broker)+"-"+strconv.Itoa(i+1))
	}
	return c
}

func hasRole(process string, role faults.Role) bool {
	is, _ := faults.RoleOf(process)
	return is == role
}

func isClient(process string) bool {
	return hasRole(process, faults.Producer) || hasRole(process, faults.Consumer)
}

// isAboutBroker reports whether a note changes the state of a broker.
func isAboutBroker(e *history.Event) bool {
	switch e.What {
	case history.NoteExited, history.NoteCrashed, history.NoteRestarted, history.NoteReady, history.NoteAdded, history.NoteRemoved:
		return hasRole(e.Target, faults.Broker)
	}
	return false
}

// note handles a note for which isAboutBroker is true.
func (c *cluster) note(e *history.Event) {
	switch e.What {
	case history.NoteAdded:
		c.join(e.Target)
	case history.NoteRemoved:
		c.members = slices.DeleteFunc(c.members, func(name string) bool { return name == e.Target })
	default:
		c.exited[e.Target] = e.What == history.NoteExited || e.What == history.NoteCrashed
		c.unready[e.Target] = e.What == history.NoteRestarted
	}
}

func (c *cluster) join(broker string) {
	if !slices.Contains(c.members, broker) {
		c.members = append(c.members, broker)
	}
}

func (c *cluster) fault(e *history.Event) {
	kind := faults.Kind(e.What)
	if e.Edge == history.EdgeEffective {
		c.effects = append(c.effects, effect{e.Ref, kind, e.Target, e.Peer})
		return
	}
	c.effects = slices.DeleteFunc(c.effects, func(x effect) bool { return x.ref == e.Ref && x.kind == kind })
}

// isDisturbed reports whether a fault is active, or a broker has yet to come back.
func (c *cluster) isDisturbed() bool {
	return len(c.effects) > 0 || slices.ContainsFunc(c.members, func(name string) bool { return c.exited[name] || c.unready[name] })
}

// impairs reports whether the fault keeps a process or link from working as usual. An operator's procedure
// does so only through its steps, which are faults of their own. A wrong clock stops no work.
func (x effect) impairs() bool {
	switch x.kind {
	case faults.Command:
		return true
	case faults.ClockJump, faults.ClockDrift:
		return false
	}
	return !faults.IsOperation(x.kind)
}

// isImpaired reports whether a fault is on the link between two processes. If peer is "", it reports
// whether one is on the process itself.
func (c *cluster) isImpaired(process, peer string) bool {
	return slices.ContainsFunc(c.effects, func(x effect) bool {
		return (x.target == process && x.peer == peer || x.target == peer && x.peer == process) && x.impairs()
	})
}

// majority returns the brokers that can form a majority: each that works and reaches enough others, and
// those others. It returns nil if there are none.
func (c *cluster) majority(mustBeReady bool) (brokers []string) {
	working := slices.DeleteFunc(slices.Clone(c.members), func(name string) bool {
		return c.exited[name] || mustBeReady && c.unready[name] || c.isImpaired(name, "")
	})
	for _, leader := range working {
		reached := slices.DeleteFunc(slices.Clone(working), func(name string) bool { return c.isImpaired(leader, name) })
		if 2*len(reached) > len(c.members) {
			brokers = append(brokers, reached...)
		}
	}
	slices.Sort(brokers)
	return slices.Compact(brokers)
}

// services returns a function that says what the brokers can now do for a client.
func (c *cluster) services() func(producer string) service {
	majority, level := c.majority(false), possible
	switch {
	case len(c.members) == 0: // the producers call an application, which may need any of its processes
		if slices.ContainsFunc(c.effects, effect.impairs) {
			level = impossible
		}
	case majority == nil:
		level = impossible
	case c.majority(true) == nil:
		level = starting
	}
	return func(producer string) service {
		isCutOff := func(broker string) bool { return c.isImpaired(producer, broker) }
		if c.isImpaired(producer, "") || slices.ContainsFunc(majority, isCutOff) {
			return impossible
		}
		return level
	}
}
