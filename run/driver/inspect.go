package driver

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/reports/evidence"
	"pestle/systems"
)

const (
	inspectWithin = 15 * time.Second // timeout for one node's account of its state
	maxSnapshots  = 6                // snapshots before the one at the end of the run

	inspectAbsentWithin = 5 * time.Second  // the same timeout while the run waits for the answers
	absentTogether      = 30 * time.Second // brokers that are given up within this time share a snapshot

	// Replicas differ if they do so unchanged in this many further comparisons.
	compareRounds, comparePause = 5, 2 * time.Second
)

// stallWatch detects that acks or deliveries have stopped while no fault is active.
type stallWatch struct {
	watching  bool
	lastAck   int64
	delivered map[string]int64 // time of each channel's latest delivery
}

// observe returns a phrase such as "when acks had stopped" for the first event of a quiet
// window at which there has been no progress for longer than patience, and otherwise "".
func (w *stallWatch) observe(e history.Event, channels []string, patience int64) (reason string) {
	switch {
	case e.Ev == history.Phase:
		w.watching = e.What == history.PhaseWarmUp || e.What == history.PhaseQuiet
		w.lastAck, w.delivered = e.T, map[string]int64{}
		for _, channel := range channels {
			w.delivered[channel] = e.T
		}
	case !w.watching:
	case e.Ev == history.Ack:
		w.lastAck = e.T
	case e.Ev == history.Consume:
		w.delivered[e.Channel] = e.T
	case e.T-w.lastAck > patience:
		reason = "when acks had stopped"
	default:
		for _, channel := range channels {
			if e.T-w.delivered[channel] > patience {
				reason = "when deliveries on channel " + channel + " had stopped"
			}
		}
	}
	w.watching = w.watching && reason == ""
	return reason
}

// inspections holds what the brokers have said about their own state.
type inspections struct {
	stalls    stallWatch
	channels  []string // those of Pestle's consumers
	described []string // also the application's
	started   int      // number of snapshots requested so far
	state     evidence.State

	absentUntil int64 // until then, the latest snapshot of inspectAbsent stands for further brokers
}

func (l *runner) inspection(compare bool) systems.Inspection {
	if l.inspections.described == nil {
		l.inspections.described = l.Plan.Workload.Channels()
		for _, c := range l.Plan.Workload.Consumers {
			if !slices.Contains(l.inspections.channels, c.Channel) {
				l.inspections.channels = append(l.inspections.channels, c.Channel)
			}
		}
	}
	all := l.Plan.Target.Undeclared && !l.Plan.Target.Existing() // an existing cluster has other people's queues too
	return systems.Inspection{Topic: l.Plan.Workload.Topic, Channels: l.inspections.described, All: all, Compare: compare}
}

// inspectIfStuck asks the brokers for their state, in the background, if an event shows that
// the run makes no progress.
func (l *runner) inspectIfStuck(e history.Event) {
	of := l.inspection(false)
	reason := l.inspections.stalls.observe(e, l.inspections.channels, max(l.Plan.Phases.Recovery, int64(time.Second)))
	if reason == "" || l.inspections.started == maxSnapshots || l.ctx.Err() != nil {
		return
	}
	l.inspections.started++
	nodes := l.cluster.Members()
	go func() {
		snapshot := l.snapshot(l.ctx, nodes, of, reason)
		l.post(func() { l.saveSnapshot(snapshot) })
	}()
}

// inspectAbsent asks the brokers for their state when one has not come back. It blocks, because
// the run may kill that broker next. Brokers that are given up together share one snapshot.
func (l *runner) inspectAbsent(broker string) {
	if l.inspections.started == maxSnapshots || l.ctx.Err() != nil || stream.Now() < l.inspections.absentUntil {
		return
	}
	l.inspections.started++
	ctx, cancel := wait.WithTimeout(l.ctx, inspectAbsentWithin)
	defer cancel()
	l.saveSnapshot(l.snapshot(ctx, l.cluster.Members(), l.inspection(false), "when "+broker+" had not come back"))
	l.inspections.absentUntil = stream.Now() + int64(absentTogether)
}

func (l *runner) saveSnapshot(s evidence.Snapshot) {
	if l.Plan.Target.Absent() {
		return
	}
	l.inspections.state.Snapshots = append(l.inspections.state.Snapshots, s)
	l.check(evidence.WriteState(l.Dir, l.inspections.state))
}

// snapshot asks all nodes at once.
func (l *runner) snapshot(ctx context.Context, nodes []systems.Node, of systems.Inspection, reason string) evidence.Snapshot {
	ctx, cancel := wait.WithTimeout(ctx, inspectWithin)
	defer cancel()
	of.Nodes = nodes
	s := evidence.Snapshot{T: stream.Now(), Reason: reason, Nodes: make([]evidence.NodeView, len(nodes))}
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() {
			view, err := inspect(ctx, l.system, n, of)
			s.Nodes[i] = evidence.NewNodeView(n.Name, view, err)
		})
	}
	all.Wait()
	return s
}

// inspect returns a node's view. A system that is not an Inspector gets its usual status poll.
func inspect(ctx context.Context, system systems.System, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	if inspector, ok := system.(systems.Inspector); ok {
		return inspector.Inspect(ctx, n, of)
	}
	if ready, apart := system.Ready(ctx, n); apart != "" {
		v.Addf("not part of the cluster: %s", apart)
	} else if !ready {
		v.Addf("not ready")
	}
	left := system.Survey(ctx, []systems.Node{n}, of.Topic).Left
	if len(left) == 0 {
		v.Addf("reports no backlog figures")
	}
	for _, channel := range slices.Sorted(maps.Keys(left)) {
		v.Addf("channel %s: unfinished messages %d", channel, left[channel])
	}
	return v, nil
}

// inspectAtEnd records the brokers' state after the drain, and compares their replicas. If
// they differ although the system promises otherwise, it writes each of them to the history. It
// blocks the run.
func (l *runner) inspectAtEnd() {
	var final evidence.Snapshot
	var compared []string
	var differences []evidence.Difference
	nodes, of := l.cluster.Members(), l.inspection(true)
	l.whileTicking(func() {
		final, compared, differences = compareReplicas(
			func() evidence.Snapshot { return l.snapshot(l.ctx, nodes, of, "at the end of the run") },
			func() bool { return wait.Sleep(l.ctx, comparePause) })
	})
	for _, e := range replicaNotes(differences) {
		l.check(l.history.note(e))
	}
	l.inspections.state.Compared, l.inspections.state.Differences = compared, differences
	l.saveSnapshot(final)
}

// compareReplicas takes snapshots until the replicas agree or their differences have lasted.
// pause waits between two snapshots, and returns false if the run has ended.
func compareReplicas(take func() evidence.Snapshot, pause func() bool) (last evidence.Snapshot, compared []string, lasting []evidence.Difference) {
	for round := 0; round == 0 || len(lasting) > 0 && round <= compareRounds; round++ {
		if round > 0 && !pause() {
			return last, nil, nil
		}
		last = take()
		names, now := evidence.Compare(last.Nodes)
		if round == 0 {
			lasting = now
		} else {
			lasting = evidence.Lasting(lasting, now)
		}
		// Replicas that are still changing have neither agreed nor differed.
		compared = slices.DeleteFunc(names, func(name string) bool {
			named := func(d evidence.Difference) bool { return d.Of == name }
			return slices.ContainsFunc(now, named) && !slices.ContainsFunc(lasting, named)
		})
	}
	return last, compared, lasting
}

// replicaNotes describes the copies of everything that has diverged against the system's promise.
func replicaNotes(differences []evidence.Difference) (notes []history.Event) {
	for _, d := range differences {
		for _, c := range d.Copies {
			if d.Promised && c.Content != "" {
				notes = append(notes, history.Event{Ev: history.Note, What: history.NoteReplica, Target: c.Process, Pos: d.Of + " at " + c.Position, Text: c.Content})
			}
		}
	}
	return notes
}
