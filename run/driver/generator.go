package driver

import (
	"pestle/history"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/run/internal/brokers/generatordriver"
)

// sideRef is the number under which the side topics hold back history lines, as a fault
// does. No fault has it.
const sideRef = -1

// prepareSideTopics sets up the run's side topics, if it has any. They run on the main loop.
func (l *runner) prepareSideTopics() {
	transport, ok := l.system.(generatordriver.Transport)
	if !ok || len(l.SideTopics) == 0 {
		return
	}
	l.side = generatordriver.New(l.ctx, generatordriver.Options{
		Plan: l.Plan, Kinds: l.SideTopics, Nodes: l.nodes, Transport: transport, Post: l.post,
		Note: func(e history.Event) { l.check(l.history.note(e)) },
		Hold: func(from int64) { l.history.settle(sideRef, from) },
	})
}

// trackSideBrokers keeps the side topics' list of serving brokers current.
func (l *runner) trackSideBrokers(ev run.Event) {
	if l.side != nil && (ev.Kind == run.Ready || ev.Kind == run.Exited) {
		l.side.SetServing(ev.Process, ev.Kind == run.Ready && ev.Text == "")
	}
}

// advanceSideTopics starts the side topics with the warm-up, and stops their producers with
// the drain phase.
func (l *runner) advanceSideTopics(phase string) {
	switch {
	case l.side == nil:
	case phase == history.PhaseWarmUp:
		l.history.expect(sideRef)
		l.side.Start()
	case phase == history.PhaseDrain:
		l.side.Stop()
	}
}

// finishSideTopics waits, after the drain phase, until the side topics have listed what
// is left. It blocks the run's state machine.
func (l *runner) finishSideTopics() {
	if l.side == nil {
		return
	}
	for ; l.side.Listing() && l.failed == nil; wait.Sleep(l.ctx, cycle) {
		l.collectReports()
	}
	l.side.Shutdown()
}
