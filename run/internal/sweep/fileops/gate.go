package fileops

import (
	"slices"
	"sync"

	"pestle/internal/filepoint"
)

// Gate knows the calls that the faults of a run wait for, and the failures that are in force. It is safe
// for concurrent use.
type Gate struct {
	mu       sync.Mutex
	triggers []filepoint.Trigger
	failures map[string]*Failure // by broker
}

// Await sets the file points at which Awaits reports true. They must be valid.
func (g *Gate) Await(points []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.triggers = g.triggers[:0]
	for _, point := range points {
		trigger, _ := filepoint.ParseTrigger(point)
		g.triggers = append(g.triggers, trigger)
	}
}

// Awaits reports whether a fault may start at a call.
func (g *Gate) Awaits(c Call) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	name := c.Name()
	return slices.ContainsFunc(g.triggers, func(t filepoint.Trigger) bool { return t.Selects(name) })
}

// Fail begins a failure at a call, and returns the answer to that call.
func (g *Gate) Fail(c Call, fault filepoint.Fault) Answer {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failures == nil {
		g.failures = map[string]*Failure{}
	}
	g.failures[c.Broker] = &Failure{Fault: fault}
	return g.failures[c.Broker].Answer(c)
}

// Heal ends a broker's failure.
func (g *Gate) Heal(broker string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.failures, broker)
}

// Answer returns the answer to a call at which no failure begins.
func (g *Gate) Answer(c Call) Answer {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f := g.failures[c.Broker]; f != nil {
		return f.Answer(c)
	}
	return Proceed
}

// Interest returns the calls that the gate needs to see.
func (g *Gate) Interest() Interest {
	g.mu.Lock()
	defer g.mu.Unlock()
	isRead := func(t filepoint.Trigger) bool { return t.Op == filepoint.Read }
	switch {
	case len(g.failures) > 0 || slices.ContainsFunc(g.triggers, isRead):
		return AllCalls
	case len(g.triggers) > 0:
		return ExceptReads
	}
	return NoCalls
}
