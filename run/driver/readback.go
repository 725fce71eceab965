package driver

import (
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
	"pestle/workload"
)

// Reading a topic back gets up to readBackTries attempts, within a total of readBackWithin.
const readBackWithin, readBackTries = time.Minute, 3

// declareRetention records the retention of the workload's topic, if it has one. It is in
// the history, and not derived from the plan, so that a saved run is always checked against
// the limits that were known when it ran.
func (l *runner) declareRetention() error {
	retention := l.system.Promises().Retention
	if retention == (checker.Retention{}) {
		return nil
	}
	return l.history.note(retention.Event(l.Plan.Workload.Topic))
}

// readBack records the messages that the topic still holds, or that it could not be read.
// It applies only to systems that retain consumed messages. It blocks the
// run, which is harmless because the producers have finished.
func (l *runner) readBack(within time.Duration) {
	keeper, keeps := l.system.(systems.Keeper)
	if !keeps || l.Plan.Target.Undeclared {
		return
	}
	ctx, cancel := wait.WithTimeout(l.ctx, within)
	defer cancel()
	note := func(e history.Event) {
		e.Ev, e.Topic = history.Note, l.Plan.Workload.Topic
		l.check(l.history.note(e))
	}
	seen := map[[2]string]bool{} // a retry reads the topic from the start again
	for try := 1; ; try++ {
		err := keeper.Kept(ctx, l.members(""), l.Plan.Workload.Topic, func(id, position string) {
			if _, err := workload.ParseID(id); err != nil && l.Plan.Demands().SendsMalformed {
				return
			}
			if key := [2]string{id, position}; !seen[key] {
				seen[key] = true
				note(history.Event{What: history.NoteKept, ID: id, Pos: position})
			}
		})
		switch {
		case err == nil:
			note(history.Event{What: history.NoteReadBack})
			return
		case try == readBackTries || ctx.Err() != nil:
			note(history.Event{What: history.NoteUnreadable, Text: err.Error()})
			return
		}
		wait.Sleep(l.ctx, time.Second) // leadership may be changing
	}
}

// seekLoss reads the topic during the drain, and tells the state machine if it lacks a message. The
// history gets only the read that follows the drain.
func (l *runner) seekLoss(nodes []systems.Node) {
	keeper, keeps := l.system.(systems.Keeper)
	if !keeps || l.WouldMiss == nil || l.Plan.Target.Undeclared {
		return
	}
	ctx, cancel := wait.WithTimeout(l.ctx, readBackWithin)
	defer cancel()
	topic, ids := l.Plan.Workload.Topic, map[string]bool{}
	for try := 1; keeper.Kept(ctx, nodes, topic, func(id, _ string) { ids[id] = true }) != nil; try++ {
		if try == readBackTries || !wait.Sleep(ctx, time.Second) {
			return
		}
	}
	l.post(func() {
		if l.WouldMiss(topic, ids) {
			l.enqueue(run.Event{Kind: run.LossFound, Text: checker.BacklogNotAwaited})
		}
	})
}
