package topics

import (
	"context"
	"slices"
	"time"

	"pestle/internal/sidetopic"
	"pestle/internal/wait"
	"pestle/systems"
)

// This file decides what a topic does, and when.

const (
	firstMessages = 9
	mostAtOnce    = 6    // messages in one step
	mostMessages  = 1000 // a topic that has sent this many takes no more steps

	shortestPause, longestPause = time.Second, 7 * time.Second // between two steps without a cue

	// betweenOperations keeps a burst of faults from causing more operations than a cluster can apply.
	betweenOperations = 2 * time.Second

	// The chances, in permille, that a topic follows a cue, and that a step is an operation.
	followsCue, operatesOnCue, operatesOtherwise = 300, 700, 150
)

// run takes steps until ctx is done or the topic's time is up. Each topic stops at another time,
// because a later operation can erase what a fault has broken.
func (t *topic) run(ctx context.Context, chaos time.Duration) {
	if t.completeOperation(ctx) != nil { // its creation
		return
	}
	var operatedAt time.Time
	lifetime := t.between(chaos/3, chaos*3/2)
	for time.Duration(t.planTime.Load()) < lifetime && t.sent < mostMessages {
		operates, ok := t.awaitStep(ctx)
		switch {
		case !ok:
			return
		case t.isResting():
		case operates && len(t.plan.Operations) > 0 && time.Since(operatedAt) >= betweenOperations:
			t.operate(ctx)
			operatedAt = time.Now()
		default:
			t.passTraffic(ctx)
		}
	}
}

func (t *topic) between(lo, hi time.Duration) time.Duration {
	return time.Duration(t.random.Between(int64(lo), int64(hi)))
}

// awaitStep waits for the time of the next step, and says whether it is an operation. It returns
// false if ctx is done.
func (t *topic) awaitStep(ctx context.Context) (operates, ok bool) {
	idle := wait.After(t.between(shortestPause, longestPause))
	for {
		select {
		case <-ctx.Done():
			return false, false
		case <-idle:
			return t.random.Permille(operatesOtherwise), true
		case moment := <-t.cues:
			isStale := time.Since(moment) > time.Second
			if !isStale && t.random.Permille(followsCue) {
				return t.random.Permille(operatesOnCue), wait.Sleep(ctx, t.timeUntilNear(moment))
			}
		}
	}
}

// timeUntilNear returns how long to wait for a step just before a moment, or just after one that has
// come. The distance is between 8 ms and a second, with each power of two equally likely, so that a
// fault meets the topics' operations at different stages.
func (t *topic) timeUntilNear(moment time.Time) time.Duration {
	least := 8 * time.Millisecond << t.random.Below(7)
	distance := t.between(least, 2*least)
	if ahead := time.Until(moment); ahead > 0 {
		return max(0, ahead-distance)
	}
	return distance
}

// passTraffic publishes or consumes a few messages. The history has the outcome.
func (t *topic) passTraffic(ctx context.Context) {
	count := int(t.random.Between(1, mostAtOnce))
	switch roll := t.random.Below(10); {
	case roll < 6:
		_ = t.publish(ctx, count)
	case roll < 9:
		_, _ = t.consume(ctx, sidetopic.LaneFast, count, count-int(t.random.Below(2)))
	default:
		_, _ = t.consume(ctx, sidetopic.LaneSlow, 2, 1)
	}
}

// operate carries out one operation, and then publishes at once, without waiting for its effect.
func (t *topic) operate(ctx context.Context) {
	t.operations.Add(1)
	defer t.operations.Add(-1)
	if t.holds.Load() > 0 {
		return
	}
	lane := pick(t, sidetopic.ConsumedLanes())
	switch name := pick(t, t.plan.Operations); name {
	case sidetopic.RecreateTopic:
		t.begin(ctx, systems.TopicRequest{Name: sidetopic.DeleteTopic}, t.planCreation)
	case sidetopic.RecreateConsumer:
		t.begin(ctx, systems.TopicRequest{Name: sidetopic.DeleteConsumer, Lane: lane}, func() {
			t.remaining = append(t.remaining, systems.TopicRequest{Name: sidetopic.CreateConsumer, Lane: lane})
		})
	case sidetopic.Trim, sidetopic.DeleteMessage:
		t.remove(ctx, name)
	case sidetopic.Scale:
		others := slices.DeleteFunc(slices.Clone(t.Menu.Scales), func(n int) bool { return n == t.replicas })
		replicas := pick(t, others)
		if t.request(ctx, systems.TopicRequest{Name: name, Replicas: replicas}, "") == nil {
			t.replicas = replicas
		}
	default:
		_ = t.request(ctx, systems.TopicRequest{Name: name, Lane: lane}, "")
	}
	if t.completeOperation(ctx) == nil {
		_ = t.publish(ctx, len(sidetopic.Lanes()))
	}
}

func pick[T any](t *topic, of []T) T { return of[t.random.Below(int64(len(of)))] }

// begin makes the deletion with which a re-creation begins, and plans the rest. A deletion without
// an answer must be repeated until it has one.
func (t *topic) begin(ctx context.Context, deletion systems.TopicRequest, planRest func()) {
	switch err := t.request(ctx, deletion, ""); {
	case changedNothing(err):
		return
	case err != nil:
		t.remaining = append(t.remaining, deletion)
	}
	planRest()
}

// planCreation plans the requests that create the topic and its consumers.
func (t *topic) planCreation() {
	t.acked = nil
	t.replicas = t.firstReplicas
	t.remaining = append(t.remaining, systems.TopicRequest{Name: sidetopic.CreateTopic})
	for _, lane := range sidetopic.ConsumedLanes() {
		t.remaining = append(t.remaining, systems.TopicRequest{Name: sidetopic.CreateConsumer, Lane: lane})
	}
}

// remove deletes any acknowledged message, or trims a lane up to one of the older ones.
func (t *topic) remove(ctx context.Context, name string) {
	choices := t.acked
	if name == sidetopic.Trim {
		choices = choices[:len(choices)*2/3]
	}
	if len(choices) > 0 {
		m := pick(t, choices)
		_ = t.request(ctx, systems.TopicRequest{Name: name, Lane: m.lane, Position: m.position}, m.id)
	}
}

// completeOperation repeats each remaining request of an operation until the system accepts it.
func (t *topic) completeOperation(ctx context.Context) error {
	for len(t.remaining) > 0 {
		err := retry(ctx, func() error { return t.request(ctx, t.remaining[0], "") })
		if err != nil {
			return err
		}
		t.remaining = t.remaining[1:]
	}
	return nil
}
