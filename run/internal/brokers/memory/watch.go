package memory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

const (
	pollEvery, pollWithin = 200 * time.Millisecond, time.Second
	findWithin            = 15 * time.Second
	changeWithin          = 10 * time.Second
	// mostTries is the number of failed attempts after which a limit is taken to be fixed.
	mostTries = 10
)

// Containers is a host whose brokers run in containers that their owner has defined.
type Containers interface {
	// MemoryLimit returns the limit that the owner has given to a broker's container, in bytes, or 0.
	MemoryLimit(broker string) int64
	// SetMemoryLimit changes that limit. It may block, and is safe for concurrent use.
	SetMemoryLimit(ctx context.Context, broker string, bytes int64) error
}

// Brokers names what to watch.
type Brokers struct {
	System     systems.InMemory
	Nodes      []systems.Node
	Topic      string
	Containers Containers // may be nil
}

// Limit describes the tightest limit on the memory of one broker.
type Limit struct {
	Broker string
	Phrase string // it names the limit, and says what happens there
	Killed string // the hint for a broker that the kernel has killed, or "" if its container has no limit
}

// Reports receives what a Watch sees, from its goroutine.
type Reports struct {
	Evicted func(broker string) // It has deleted the topic.
	Full    func(broker string) // It has done that or refused a publish, for the first time in an episode.
	Stuck   func(error)         // A broker keeps refusing publishes at the setup's own limit.

	Lowered  func(clause string) // A limit is lower than the setup's.
	Fixed    func(error)         // A limit cannot be lowered.
	Restored func()              // The limits are the setup's again, on each broker that answers.
}

// Watch polls the brokers that have a limit. A broker forgets its counts at a restart, so one look at the end
// would not do.
type Watch struct {
	Limits []Limit // empty if no broker has one

	brokers  []*broker
	asked    atomic.Int64 // a run.MemoryStage
	reported run.MemoryStage
	failures int
}

// Find reads the limits of the brokers.
func Find(ctx context.Context, all Brokers) (*Watch, error) {
	w := &Watch{reported: run.RestoreMemory}
	w.Ask(run.RestoreMemory)
	for _, n := range all.Nodes {
		b := &broker{Brokers: all, node: n, stage: run.RestoreMemory}
		err := wait.Ready(ctx, wait.Limits{Within: findWithin}, func(ctx context.Context) (err error) {
			b.latest, err = b.read(ctx)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("read the limit on the memory of %s: %w", n.Name, err)
		}
		b.own.setting, b.evictedBefore = b.latest.Limit, b.latest.Evicted
		if all.Containers != nil {
			b.own.container = all.Containers.MemoryLimit(n.Name)
		}
		b.set = b.own
		if b.own.tightest() > 0 {
			w.brokers, w.Limits = append(w.brokers, b), append(w.Limits, b.describeLimit())
		}
	}
	return w, nil
}

func (b *broker) describeLimit() Limit {
	limit := Limit{Broker: b.node.Name, Phrase: b.own.describe(b.latest)}
	if b.own.container > 0 {
		ofContainer := limits{container: b.own.container}
		limit.Killed = "The kernel killed the broker at its " + ofContainer.name(b.latest) + ". " + b.latest.Remedy
	}
	return limit
}

// Ask makes Run bring the limits to a stage. It is safe for concurrent use.
func (w *Watch) Ask(stage run.MemoryStage) { w.asked.Store(int64(stage)) }

// Run polls until ctx ends.
func (w *Watch) Run(ctx context.Context, report Reports) {
	for wait.Sleep(ctx, pollEvery) {
		w.poll(ctx, report)
	}
}

func (w *Watch) poll(ctx context.Context, report Reports) {
	stage := run.MemoryStage(w.asked.Load())
	var failed error
	for _, b := range w.brokers {
		asking, cancel := wait.WithTimeout(ctx, pollWithin)
		now, err := b.read(asking)
		cancel()
		if err == nil {
			b.compare(now, report)
		}
		changing, cancel := wait.WithTimeout(ctx, changeWithin)
		failed = errors.Join(failed, b.enter(changing, stage))
		cancel()
	}
	w.announce(stage, failed, report)
}

// announce reports the outcome of a stage once.
func (w *Watch) announce(stage run.MemoryStage, failed error, report Reports) {
	if stage == w.reported {
		return
	}
	if stage == run.LowerMemory && failed != nil && w.failures < mostTries {
		w.failures++
		return
	}
	w.reported, w.failures = stage, 0
	lowered := slices.IndexFunc(w.brokers, func(b *broker) bool { return b.set != b.own })
	switch {
	case stage == run.RestoreMemory:
		report.Restored()
	case stage == run.LowerMemory && failed != nil:
		report.Fixed(failed)
	case lowered >= 0:
		b := w.brokers[lowered]
		report.Lowered("the " + b.own.name(b.latest) + " was lowered to " + describeSize(b.set.tightest()) + " while the backlog grew")
	}
}
