package driver

import (
	"context"
	"time"

	"pestle/history"
	"pestle/internal/wait"
	"pestle/systems"
)

const (
	leftoverPause   = time.Second      // pause between two listings of a work queue
	leftoverTimeout = 30 * time.Second // timeout of one listing
	leftoverErrors  = 3                // consecutive failed listings after which the harness gives up
)

// noteLeftovers records the messages that a work queue still stores after the drain. It
// blocks the run, and takes long only if there are any.
func (l *runner) noteLeftovers() {
	queue, ok := l.system.(systems.WorkQueue)
	if !ok || queue.RemovalTime() == 0 || l.Plan.Target.Undeclared {
		return
	}
	nodes, topic := l.members(""), l.Plan.Workload.Topic
	found := make(chan []systems.Leftover)
	go func() { found <- awaitRemoval(l.ctx, queue, nodes, topic) }()
	for {
		select {
		case list := <-found:
			for _, m := range list {
				l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteLeftOver, Topic: topic, ID: m.ID, Pos: m.Position, Text: m.Place}))
			}
			return
		case <-wait.After(tickEvery):
			l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteTick}))
		}
	}
}

// awaitRemoval returns the messages that stay in a work queue for the whole time that the
// system may take to remove them. It returns none if the queue cannot be listed; other
// properties then report the backlog or the outage.
func awaitRemoval(ctx context.Context, queue systems.WorkQueue, nodes []systems.Node, topic string) []systems.Leftover {
	deadline := time.Now().Add(queue.RemovalTime())
	for failures := 0; failures < leftoverErrors; {
		overdue := time.Now().After(deadline)
		listing, cancel := wait.WithTimeout(ctx, leftoverTimeout)
		list, err := queue.Leftovers(listing, nodes, topic)
		cancel()
		if failures++; err == nil {
			if len(list) == 0 || overdue {
				return list
			}
			failures = 0
		}
		if !wait.Sleep(ctx, leftoverPause) {
			return nil
		}
	}
	return nil
}
