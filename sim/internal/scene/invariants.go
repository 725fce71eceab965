package scene

import (
	"fmt"
	"slices"

	"pestle/broker/core"
	"pestle/broker/index"
	"pestle/broker/step"
	"pestle/checker"
	"pestle/sim/invariant"
)

// The invariants that only scenes have.
const (
	comesToRest   = "comes-to-rest"
	keepsRunning  = "keeps-running"
	servesAgain   = "serves-again"
	keepsProtocol = "keeps-protocol"
)

// auditEvery is how often a leader's channels are checked for overdue messages.
const auditEvery = 250 * millisecond

// Violation is the first failed check of an execution.
type Violation struct {
	Property string `json:"property"`
	Code     string `json:"code"` // the cause, or the name of the invariant
	Detail   string `json:"detail"`
}

// Violation returns the violation that has ended the execution, or nil.
func (w *World) Violation() *Violation { return w.violation }

func (w *World) fail(name, format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{checker.Invariants, name, fmt.Sprintf(format, args...)}
	}
}

func (w *World) report(b *invariant.Breach) {
	if b != nil {
		w.fail(b.Name, "%s", b.Detail)
	}
}

// recoverPanic turns a panic into a violation. Defer it in every exported method that steps a core.
func (w *World) recoverPanic() {
	if why := recover(); why != nil {
		w.fail(keepsRunning, "panic: %v", why)
	}
}

func viewOf(c *core.Core, group uint32) invariant.View {
	v := c.View(group)
	return invariant.View{
		Leads: v.Role == step.Leader, Term: v.Term, Commit: v.Commit, Agreed: v.Agreed, Applied: v.Applied, Last: v.Last, LastTerm: v.LastTerm, Held: v.Held, Chain: v.Chain,
		Vote: v.Vote, GaveTerm: v.GaveTerm, Gave: v.Gave, Members: v.Members,
	}
}

// checkStep checks a node after a step in which it passed the given points.
func (n *node) checkStep(points []step.Point) {
	w, c := n.world, n.core
	if what := c.Anomaly(); what != "" {
		w.fail(invariant.ValidEntries, "%s met an entry that no correct broker proposes: %s", n.name, what)
	}
	if work := c.Idle(); work != "" {
		w.fail(invariant.NoIdling, "%s is idle although it has %s", n.name, work)
	}
	if why := c.Quarantined(); why != "" && !n.leaving {
		w.fail(invariant.Quarantine, "%s quarantined itself although its disk has lost no data: %s", n.name, why)
	}
	if w.now >= n.auditedAt+auditEvery && c.TakesPart() {
		n.auditedAt = w.now
		w.report(n.observer.Audit(len(w.faults) == 0))
	}
	for group := range uint32(c.GroupCount()) {
		n.checkGroup(group, points)
	}
}

func (n *node) checkGroup(group uint32, points []step.Point) {
	w, v := n.world, viewOf(n.core, group)
	if slices.Contains(points, step.PointMembersChanged) {
		w.report(w.watch.Votes(group, v.Applied, n.core.Voters(group)))
	}
	applied := w.watch.Applied(group)
	w.report(w.watch.Show(uint64(n.id), group, v))
	if group > 0 {
		clock, stamp := n.core.LogTime(group)
		if slices.Contains(points, step.PointSnapshotInstalled) { // a heartbeat may have advanced the clock since
			clock = min(clock, stamp)
		}
		w.report(w.watch.Time(uint64(n.id), group, clock, stamp))
	}
	// These checks recover every disk, which costs too much for the many longer schedules.
	if v.Applied > applied && w.began != 0 && !w.ending && w.deviations <= 1 {
		w.checkMajority(group)
		n.checkState()
	}
}

// checkState runs the checks that visit all that a node holds.
func (n *node) checkState() {
	w, c := n.world, n.core
	if !n.serves() {
		return
	}
	if wrong := c.Miscounted(); wrong != "" {
		w.fail(invariant.NoLeaks, "%s has a wrong counter: %s", n.name, wrong)
	}
	w.report(invariant.OfStatistics(c.Stats(), w.readyCountOf))
	for group := range uint32(c.GroupCount()) {
		if v := c.View(group); v.Whole {
			w.report(w.watch.Holds(uint64(n.id), group, v.Applied, c.State(group, n.disk.readDurable)))
		}
		if group > 0 {
			n.checkMessages(group)
		}
	}
}

func (n *node) checkMessages(group uint32) {
	if topic, offset, found := n.core.Surplus(group); found {
		n.world.fail(invariant.LetGo, "%s stores message %d of topic %s, which no channel needs", n.name, offset, topic)
	}
	for b := range n.core.Bodies(group, n.disk.readDurable) {
		if !index.Intact(n.disk.readDurable(b.Where, b.Size), b.Sum) {
			n.world.fail(invariant.Readable, "%s expects a message at offset %d of journal file %d, but the message is not durable there", n.name, b.Where.Offset, b.Where.File)
		}
	}
}

func (n *node) checkFact(f step.Fact) { n.world.report(n.observer.Observe(n.world.now, &f)) }

// Position implements promise.Node, like the next two methods.
func (n *node) Position(group uint32) step.Fact {
	if int(group) >= n.core.GroupCount() {
		return step.Fact{}
	}
	return n.core.Position(group)
}

func (n *node) ReadyClients(list []string, partition, channel uint32, limit int) []string {
	return n.core.ReadyClients(list, partition, channel, limit)
}

func (n *node) Intact() bool { return true }

func (n *node) Stopping() bool { return n.core.Stopping != step.Serving }
