package driver

import (
	"slices"
	"sync/atomic"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/direct"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/target"
)

// This file records who leads the workload's topic, as evidence of a partition and of a change of
// leader. A system that relays deliveries has the notes of elections.go instead.

const (
	leaderEvery = time.Second // pause between two polls
	// leaderLookout is how long the polls go on after a broker's fault has begun or ended. It covers
	// the elections of all built-in systems.
	leaderLookout = 15 * time.Second
)

// leaderWatch is the state of the polls for the leader.
type leaderWatch struct {
	enabled bool
	noted   string       // the broker in the latest note
	until   atomic.Int64 // time on the history's clock until which the polls go on
}

// followLeader handles a line that the harness writes. The polls begin with the chaos phase.
func (l *runner) followLeader(e history.Event) {
	beginsChaos := e.Ev == history.Phase && e.What == history.PhaseChaos
	if beginsChaos && l.needsLeaderPolls() {
		l.leader.enabled = true
		go l.pollLeader(slices.Clone(l.nodes[:l.Plan.Target.Size()]))
	}
	role, _ := faults.RoleOf(e.Target)
	switch {
	case beginsChaos, e.Ev == history.Fault && role == faults.Broker:
		l.leader.until.Store(stream.Now() + int64(leaderLookout))
	case e.Ev == history.Phase && e.What == history.PhaseDrain: // the drain has its own polls
		l.leader.until.Store(0)
	}
}

func (l *runner) needsLeaderPolls() bool {
	_, relays := l.system.(systems.Relaying)
	_, leaderless := l.Plan.Target.Refuses("", target.Leader)
	testsBroker := !l.Plan.Demands().IsUsers
	return testsBroker && !relays && !leaderless && l.Plan.Target.Size() > 1
}

func (l *runner) pollLeader(nodes []systems.Node) {
	for again := true; again; again = wait.Sleep(l.ctx, leaderEvery) {
		if stream.Now() > l.leader.until.Load() {
			continue
		}
		ctx, cancel := wait.WithTimeout(direct.Patient(l.ctx), leadershipTimeout)
		survey := l.system.Survey(ctx, nodes, l.Plan.Workload.Topic)
		cancel()
		l.post(func() { l.noteLeader(survey.Leader) })
	}
}

// noteLeader records the leader that any status poll has shown, if it is another than before.
func (l *runner) noteLeader(broker string) {
	if !l.leader.enabled || l.verifying || broker == "" || broker == l.leader.noted {
		return
	}
	l.leader.noted = broker
	l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteLeader, Target: broker}))
}
