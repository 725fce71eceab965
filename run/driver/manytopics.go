package driver

import (
	"context"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/run/internal/brokers/topics"
	"pestle/systems"
)

const (
	// topicPatience is how long a side topic of workload.topics may take for each step after the faults.
	topicPatience = time.Minute

	// createTopicsWithin is how long the boot waits for those topics. A slower one is created during the faults.
	createTopicsWithin = 15 * time.Second

	// cueLead is how long before a broker goes down or comes back the topics are told.
	cueLead = time.Second
)

// manyTopics connects the side topics of workload.topics to the run.
type manyTopics struct {
	group   *topics.Group   // nil if the plan has none
	wanted  context.Context // done when the run is over or interrupted
	audited <-chan struct{} // nil before the audit has begun
	cuedFor time.Duration   // on the plan's clock, the latest future moment that the topics were told
}

// prepareManyTopics sets up the side topics of workload.topics, if the plan has any. The end of ctx
// interrupts their audit.
func (l *runner) prepareManyTopics(ctx context.Context) {
	operator, ok := l.system.(systems.TopicOperator)
	if !ok || len(l.Plan.Workload.Topics) == 0 {
		return
	}
	wanted, cancel := context.WithCancel(l.ctx)
	context.AfterFunc(ctx, cancel)
	l.many.wanted = wanted
	l.many.group = topics.New(topics.Options{
		Topics: l.Plan.Workload.Topics, Menu: l.Plan.Target.TopicMenu(), System: operator, Members: l.cluster.Members,
		Patience: max(topicPatience, 2*time.Duration(l.Plan.Phases.Recovery)),
		Note:     func(e history.Event) { l.post(func() { l.check(l.history.note(e)) }) },
	})
}

// createManyTopics creates those topics, and returns how long that took, in ns.
func (l *runner) createManyTopics() int64 {
	if l.many.group == nil {
		return 0
	}
	began := stream.Now()
	ctx, cancel := wait.WithTimeout(l.ctx, createTopicsWithin)
	defer cancel()
	l.many.group.Create(ctx)
	return stream.Now() - began
}

// advanceManyTopics lets the topics work during the faults, and audits them beside the drain.
func (l *runner) advanceManyTopics(phase string) {
	switch group := l.many.group; {
	case group == nil:
	case phase == history.PhaseChaos:
		group.Start(l.ctx, time.Duration(l.Plan.Phases.Chaos))
	case phase == history.PhaseQuiet, phase == history.PhaseQuietEnd:
		group.Rest(phase == history.PhaseQuiet)
	case phase == history.PhaseHeal:
		group.Stop()
	case phase == history.PhaseDrain && l.many.audited == nil:
		l.many.audited = group.Audit(l.many.wanted)
	}
}

// cueManyTopics tells the topics the time, and when a broker is about to go down or come back.
func (l *runner) cueManyTopics() {
	if l.many.group == nil {
		return
	}
	planTime := time.Duration(l.machine.PlanTime())
	l.many.group.Advance(planTime)
	at, planned := l.machine.NextBrokerChange()
	ahead := time.Duration(at - stream.Now())
	// While the run waits for a broker, the plan's clock stops, and its next fault stays just ahead.
	isNew := planTime+ahead > l.many.cuedFor+cueLead/2
	if planned && isNew && ahead > 0 && ahead <= cueLead {
		l.many.cuedFor = planTime + ahead
		l.many.group.Cue(ahead)
	}
}

// cueAfter tells the topics if an effect has just made a broker go down or come back.
func (l *runner) cueAfter(e *run.Effect) {
	changesBroker := e.Kind == run.Start && l.node(e.Process).Name != "" || (e.Kind == run.Impose || e.Kind == run.Lift) && e.Fault.OnBroker()
	if l.many.group != nil && changesBroker {
		l.many.group.Cue(0)
	}
}

// holdManyTopics keeps the topics' operations from undoing a change of the cluster's members,
// which moves the replicas of every topic.
func (l *runner) holdManyTopics(ctx context.Context) (release func()) {
	if l.many.group == nil {
		return func() {}
	}
	return l.many.group.HoldOperations(ctx)
}

// awaitManyTopics waits until every topic is audited. It blocks the run's state machine.
func (l *runner) awaitManyTopics() {
	if l.many.audited != nil {
		l.awaitNotes(func() { <-l.many.audited })
	}
}
