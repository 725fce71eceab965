// Package topics runs the side topics of workload.topics. Each topic has its own goroutine, which
// publishes, consumes and operates on it, often just before or after a fault. After the faults, it
// reads every replica and drains the topic. The package only records what happened; the property
// each-topic judges it.
//
//	g := topics.New(topics.Options{Topics: plan.Workload.Topics, System: system, Members: members, Note: note})
//	g.Create(ctx)
//	g.Start(ctx, chaos)
//	g.Cue(time.Second) // a fault is due in a second
//	g.Stop()           // the faults are over
//	<-g.Audit(ctx)
package topics

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"pestle/history"
	"pestle/history/random"
	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/systems"
)

// Options configure a Group.
type Options struct {
	Topics  []scenarios.SideTopic
	Menu    sidetopic.Menu
	System  systems.TopicOperator
	Members func() []systems.Node // returns the cluster's current members
	Note    func(history.Event)   // records a note; must be safe for concurrent use

	// Patience is how long each step of the audit may take without progress.
	Patience time.Duration
}

// Group is the side topics of one run.
type Group struct {
	Options
	topics []*topic

	stop     context.CancelFunc // nil before Start
	programs sync.WaitGroup

	cuedAt     atomic.Pointer[time.Time] // the moment of the latest cue, or else of Start
	planTime   atomic.Int64              // see Advance
	resting    atomic.Bool               // no topic takes a step
	holds      atomic.Int32              // while this is not 0, no topic begins an operation
	operations atomic.Int32              // number of the operations in progress
}

// New returns the group. It makes no call.
func New(o Options) *Group {
	g := &Group{Options: o}
	for _, plan := range o.Topics {
		replicas, _ := strconv.Atoi(plan.Settings[sidetopic.ReplicasSetting]) // the plan was validated
		r := random.New(plan.Seed, "steps")
		g.topics = append(g.topics, &topic{
			Group: g, plan: plan, random: r, firstReplicas: replicas, replicas: replicas,
			node: int(r.Below(1 << 16)), cues: make(chan time.Time, 1),
		})
	}
	return g
}

// Create creates every topic with its consumers and a few messages. If ctx ends first, a
// topic's program completes its creation.
func (g *Group) Create(ctx context.Context) {
	var all sync.WaitGroup
	for _, t := range g.topics {
		t.declare()
		all.Go(func() {
			if t.completeOperation(ctx) == nil {
				_ = t.publish(ctx, firstMessages) // the history has the outcome of each
			}
		})
	}
	all.Wait()
}

// declare records the topic's traits and rules, and plans its creation.
func (t *topic) declare() {
	t.record(runnote.TopicDeclared{Traits: strings.Join(t.plan.Traits(), " "), Replicas: t.replicas})
	for _, rule := range t.System.TopicRules(t.spec()) {
		n := runnote.TopicRule{Rule: rule}
		if rule == sidetopic.RuleLimit {
			n.Number = sidetopic.Limit
		}
		t.record(n)
	}
	t.planCreation()
}

// Start starts the topics' programs, for a chaos phase of the given length on the plan's clock.
func (g *Group) Start(ctx context.Context, chaos time.Duration) {
	running, stop := context.WithCancel(ctx)
	g.stop = stop
	g.cuedAt.Store(new(time.Now()))
	for _, t := range g.topics {
		g.programs.Go(func() { t.run(running, chaos) })
	}
}

// Advance says how far the chaos phase has come on the plan's clock, which stops while the run waits.
func (g *Group) Advance(planTime time.Duration) { g.planTime.Store(int64(planTime)) }

// Cue announces that a broker is about to go down or come back after the given time, or has just
// done so if that is 0. Some topics then take a step close to that moment.
func (g *Group) Cue(in time.Duration) {
	at := time.Now().Add(in)
	g.cuedAt.Store(&at)
	for _, t := range g.topics {
		select {
		case t.cues <- at:
		default: // the topic is busy
		}
	}
}

// Rest says whether the topics must take no steps.
func (g *Group) Rest(resting bool) { g.resting.Store(resting) }

// activeFor is how long after a cue the topics go on. Their load must not keep a slow broker from
// catching up while the run waits for it.
const activeFor = 15 * time.Second

func (g *Group) isResting() bool { return g.resting.Load() || time.Since(*g.cuedAt.Load()) > activeFor }

// HoldOperations keeps the topics from beginning operations until release is called. It waits a
// little for the operations in progress.
func (g *Group) HoldOperations(ctx context.Context) (release func()) {
	g.holds.Add(1)
	ctx, cancel := wait.WithTimeout(ctx, 2*attemptWithin)
	defer cancel()
	for g.operations.Load() > 0 && ctx.Err() == nil {
		wait.Sleep(ctx, retryPause)
	}
	return func() { g.holds.Add(-1) }
}

// Stop ends the topics' programs. An attempt in progress is completed.
func (g *Group) Stop() {
	if g.stop != nil {
		g.stop()
	}
}

// Audit examines every topic in the background. Call it after the faults. The result is closed
// when all are done.
func (g *Group) Audit(ctx context.Context) <-chan struct{} {
	g.Stop()
	done := make(chan struct{})
	go func() {
		defer close(done)
		g.programs.Wait()
		var all sync.WaitGroup
		turns := make(chan struct{}, auditsAtOnce)
		for _, t := range g.topics {
			all.Go(func() { t.audit(ctx, turns) })
		}
		all.Wait()
	}()
	return done
}
