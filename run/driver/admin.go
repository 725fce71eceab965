package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/target"
)

// administration is the driver's state for administrative calls and command faults.
type administration struct {
	cluster  cluster
	task     *task                // the latest task, or nil
	calls    int                  // number of calls so far
	commands map[int]*userCommand // the active command faults, by number

	// These fields belong to the goroutine of the task in progress.
	topics        []*adminTopic
	topicMessages int // number of messages published to the side topics
	actions       int // number of named actions so far
}

// cannotAdminister returns why the system's adapter cannot carry out an administrative fault,
// or "" if it can.
func (l *runner) cannotAdminister(f faults.Fault) string {
	_, ok := l.system.(systems.Administrator)
	if f.Kind == faults.Topics {
		_, ok = l.system.(systems.TopicAdmin)
	}
	if !ok {
		return "Pestle's adapter for " + l.Plan.Target.Kind + " does not implement this operation"
	}
	return ""
}

// administer starts the calls of a task in the background.
func (l *runner) administer(f faults.Fault, todo run.Task) {
	members, available, intact := l.cluster.Members(), l.nodesNamed(todo.Available), l.nodesNamed(todo.Brokers)
	ask := slices.Clone(available)
	for _, n := range members {
		if !slices.Contains(ask, n) {
			ask = append(ask, n)
		}
	}
	l.startTask(f.Ref, ask, func(t *task) error {
		switch todo.Kind {
		case run.TaskCreateTopics:
			return t.createTopics(f, available)
		case run.TaskDeleteTopics:
			return t.deleteTopics(f, available)
		case run.TaskAction:
			return t.act(f, todo, members)
		}
		return t.audit(intact)
	})
}

func (l *runner) nodesNamed(names []string) (nodes []systems.Node) {
	for _, name := range names {
		nodes = append(nodes, l.node(name))
	}
	return nodes
}

// act carries out a named action, such as a reassignment.
func (t *task) act(f faults.Fault, todo run.Task, members []systems.Node) error {
	system := t.system.(systems.Administrator) // checked by cannotAdminister
	t.actions++
	a := systems.Action{
		ID: t.actions, Name: todo.Action, Value: f.Argument, Topic: t.Plan.Workload.Topic, Channels: todo.Channels,
		Internal: f.Topic == faults.TopicInternal, Replicas: todo.Replicas, Node: t.node(f.Target), Members: members,
	}
	if !slices.Contains(members, a.Node) { // the target has left the cluster, or is a role that nobody had in time
		a.Node = members[0]
	}
	c := call{
		name: a.Name, topic: a.Topic, refusable: true,
		request: func(ctx context.Context, n systems.Node) error { return system.RequestAction(ctx, n, a) },
		pending: func(ctx context.Context) string { return system.ActionPending(ctx, a) },
	}
	if a.Name == target.ActionSetReplicas {
		c.replicas = a.Replicas
	}
	t.declareDeliveryLimit(a)
	return t.perform(c)
}

// declareDeliveryLimit records the limit of deliveries that an action sets, if any. The note
// precedes the call, because a call without an answer may take effect too.
func (t *task) declareDeliveryLimit(a systems.Action) {
	limiter, ok := t.system.(systems.DeliveryLimiter)
	if !ok || limiter.DeliveryLimit(a) == 0 {
		return
	}
	note := history.Event{Ev: history.Note, What: history.NoteDeliveryLimit, Topic: a.Topic, Attempts: limiter.DeliveryLimit(a)}
	t.onLoop(func() { t.check(t.history.note(note)) })
}

// requestChange asks for a cluster change, such as adding a broker, in the background. For a
// third-party system, that is an administrative call.
func (l *runner) requestChange(ref int, c systems.Change) {
	if scenarios.Own(l.Plan.Target) {
		go l.reconfigure(l.members(""), ref, c)
		return
	}
	system := l.system.(systems.Reconfigurable) // checked by cannotOperate
	nodes := l.cluster.Members()
	ask := slices.DeleteFunc(slices.Clone(nodes), func(n systems.Node) bool { return n == c.New })
	if i := slices.Index(ask, c.Node); i >= 0 { // ask the node that is leaving last
		ask = append(slices.Delete(ask, i, i+1), c.Node)
	}
	l.startTask(ref, ask, func(t *task) error {
		defer l.holdManyTopics(t.ctx)()
		err := t.perform(call{
			name: string(c.Kind), refusable: true,
			request: func(ctx context.Context, n systems.Node) error { return system.RequestChange(ctx, n, c) },
			pending: func(ctx context.Context) string {
				if system.ChangeComplete(ctx, nodes, c) {
					return ""
				}
				return strings.Join(strings.Fields(fmt.Sprintf("the change %s %s %s is not complete", c.Kind, c.Node.Name, c.New.Name)), " ")
			},
		})
		t.onLoop(func() {
			switch {
			case err != nil && c.New.Name != "":
				l.retire(c.New)
			case err == nil && (c.Kind == target.RemoveNode || c.Kind == target.ReplaceNode):
				l.retire(c.Node)
			}
		})
		return err
	})
}

// audit checks that the side topics are as the calls left them on all the given nodes, and
// waits until the replicas of every topic have caught up.
func (t *task) audit(nodes []systems.Node) error {
	topics := []string{t.Plan.Workload.Topic}
	for _, s := range t.topics {
		if err := t.auditTopic(s, nodes); err != nil {
			return err
		}
		if s.state == present {
			topics = append(topics, s.name)
		}
	}
	reporter, reports := t.system.(systems.CatchUpReporter)
	for i := 0; reports && i < len(topics); i++ {
		err := t.perform(call{name: history.CallCatchUp, topic: topics[i], request: func(ctx context.Context, _ systems.Node) error {
			lags, err := reporter.Lagging(ctx, t.cluster.Members(), topics[i])
			if err == nil && len(lags) > 0 {
				return finding(describeLags(lags))
			}
			return err
		}})
		if err != nil {
			return err
		}
	}
	return nil
}

// finding is an error that describes the state of the cluster, not the failure of a request
// to one node.
type finding string

func (f finding) Error() string { return string(f) }

func describeLags(lags []systems.Lag) string {
	var parts []string
	for _, lag := range lags {
		parts = append(parts, strings.TrimPrefix(lag.Node+": "+lag.Detail, ": "))
	}
	return strings.Join(parts, "; ")
}

// pollReplicas is a status poll that also reports the brokers whose replicas of the
// workload's topic are behind. If the system cannot tell now, that is all of them.
func (l *runner) pollReplicas(nodes []systems.Node) {
	ctx, cancel := wait.WithTimeout(l.ctx, attemptWithin)
	defer cancel()
	lags, err := l.system.(systems.CatchUpReporter).Lagging(ctx, nodes, l.Plan.Workload.Topic)
	if errors.Is(err, systems.ErrUnsupported) {
		err = nil
	}
	if err != nil || len(lags) > 0 {
		wait.Sleep(l.ctx, attemptEvery)
	}
	surveying, stop := wait.WithTimeout(l.ctx, slowSurvey)
	defer stop()
	s := l.system.Survey(surveying, nodes, l.Plan.Workload.Topic)
	for _, n := range nodes {
		if err != nil || slices.ContainsFunc(lags, func(lag systems.Lag) bool { return lag.Node == n.Name || lag.Node == "" }) {
			s.Behind = append(s.Behind, n.Name)
		}
	}
	l.post(func() { l.enqueue(run.Event{Kind: run.Surveyed, Survey: s}) })
}
