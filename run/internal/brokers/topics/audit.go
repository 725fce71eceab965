package topics

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
	"pestle/internal/wait"
	"pestle/systems"
)

// This file examines a topic after the faults.

const (
	auditsAtOnce = 12  // topics whose replicas are read at the same time
	drainAtOnce  = 100 // messages in one delivery of the drain

	// otherLeaders is how often a drained consumer gets another leader. Each must remember its finishes.
	otherLeaders = 2
)

// audit shows that the topic works, reads its replicas, and drains it. The topic takes a place in
// turns while it reads.
func (t *topic) audit(ctx context.Context, turns chan struct{}) {
	if !t.insist(ctx, "completing an operation", "", t.completeOperation) {
		return
	}
	probe := func(ctx context.Context) error {
		return retry(ctx, func() error { return t.publish(ctx, len(sidetopic.Lanes())) })
	}
	if !t.insist(ctx, "a publish", "", probe) {
		return
	}
	t.awaitCatchUp(ctx)
	turns <- struct{}{}
	t.readReplicas(ctx)
	<-turns
	for _, lane := range sidetopic.ConsumedLanes() {
		if t.drain(ctx, lane) && slices.Contains(t.Menu.Operations, sidetopic.ElectConsumer) && t.replicas > 1 {
			t.askOtherLeaders(ctx, lane)
		}
	}
}

// insist gives a step that retries by itself its time, and records if it fails.
func (t *topic) insist(ctx context.Context, what, lane string, step func(context.Context) error) bool {
	patient, cancel := wait.WithTimeout(ctx, t.Patience)
	defer cancel()
	err := step(patient)
	if err != nil && ctx.Err() == nil {
		t.record(runnote.TopicWait{What: sidetopic.NoteStuck, Lane: lane, InVain: int64(t.Patience), Detail: what + ": " + oneLine(err)})
	}
	return err == nil
}

// readReplicas records what each replica stores.
func (t *topic) readReplicas(ctx context.Context) {
	patient, cancel := wait.WithTimeout(ctx, t.Patience)
	defer cancel()
	var replicas []systems.ReplicaContent
	err := retry(patient, func() (err error) {
		replicas, err = t.System.ReadReplicas(ctx, t.Members(), t.plan.Name, nil)
		return err
	})
	if err != nil {
		replicas = []systems.ReplicaContent{{Unread: oneLine(err)}}
	}
	for _, r := range replicas {
		if r.Unread != "" {
			t.note(history.Event{What: sidetopic.NoteUnread, Target: r.Node, Text: r.Unread})
			continue
		}
		for _, m := range r.Messages {
			position := m.Position[strings.LastIndex(m.Position, "/")+1:]
			t.note(history.Event{What: sidetopic.NoteHeld, Target: r.Node, ID: idOf(m.ID + m.Body), Pos: position})
		}
		for _, lane := range t.System.LanesIn(r.Part) {
			t.note(history.Event{What: sidetopic.NoteRead, Target: r.Node, Channel: lane})
		}
	}
	t.note(history.Event{What: sidetopic.NoteCompared})
}

// awaitCatchUp records if the system itself keeps saying that a replica is missing or behind.
func (t *topic) awaitCatchUp(ctx context.Context) {
	reporter, reports := t.System.(systems.CatchUpReporter)
	if !reports {
		return
	}
	patient, cancel := wait.WithTimeout(ctx, t.Patience)
	defer cancel()
	var lags []systems.Lag
	err := retry(patient, func() (err error) {
		lags, err = reporter.Lagging(ctx, t.Members(), t.plan.Name)
		if err == nil && len(lags) > 0 {
			return errors.New(strings.TrimPrefix(lags[0].Node+": "+lags[0].Detail, ": "))
		}
		return err
	})
	if err != nil && len(lags) > 0 && ctx.Err() == nil {
		t.record(runnote.TopicWait{What: sidetopic.NoteBehind, InVain: int64(t.Patience), Detail: "the catch-up of its replicas: " + oneLine(err)})
	}
}

// drain finishes a lane's messages until the consumer has no backlog, or gets nothing new for the
// time of its patience. It reports whether the backlog is gone.
func (t *topic) drain(ctx context.Context, lane string) bool {
	seen := map[string]bool{}
	for progressAt := time.Now(); ctx.Err() == nil; {
		known := len(seen)
		received, _ := t.consume(ctx, lane, drainAtOnce, drainAtOnce) // the backlog shows a failure
		for _, id := range received {
			seen[id] = true
		}
		backlog, err := t.backlog(ctx, lane)
		waited := time.Since(progressAt)
		switch {
		case err == nil && backlog == 0:
			t.record(runnote.TopicWait{What: sidetopic.NoteDrained, Lane: lane})
			return true
		case len(seen) > known:
			progressAt = time.Now()
		case waited < t.Patience:
			wait.Sleep(ctx, min(retryPause+waited/10, longestRetry))
		case err == nil:
			t.record(runnote.TopicWait{What: sidetopic.NoteDrained, Lane: lane, InVain: int64(waited)})
			return false
		default:
			t.record(runnote.TopicWait{What: sidetopic.NoteStuck, Lane: lane, InVain: int64(waited), Detail: "reading the consumer of lane " + lane + ": " + oneLine(err)})
			return false
		}
	}
	return false
}

func (t *topic) backlog(ctx context.Context, lane string) (backlog int64, err error) {
	err = t.attempt(ctx, func(ctx context.Context, session systems.TopicSession) error {
		return within(ctx, func(ctx context.Context) (err error) {
			backlog, err = session.Backlog(ctx, lane)
			return err
		})
	})
	return backlog, err
}

// askOtherLeaders moves the leadership of a drained consumer, and receives what each new leader still offers.
func (t *topic) askOtherLeaders(ctx context.Context, lane string) {
	ctx, cancel := wait.WithTimeout(ctx, t.Patience/4)
	defer cancel()
	for range otherLeaders {
		if t.request(ctx, systems.TopicRequest{Name: sidetopic.ElectConsumer, Lane: lane}, "") != nil {
			return
		}
		_ = retry(ctx, func() error { // a consumer that does not answer again has shown nothing wrong
			backlog, err := t.backlog(ctx, lane)
			if err == nil && backlog > 0 {
				_, _ = t.consume(ctx, lane, drainAtOnce, drainAtOnce)
				return errors.New("it has a backlog")
			}
			return err
		})
	}
}
