package rabbitmq

import (
	"context"
	"fmt"
	"slices"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
	"pestle/systems/target"
)

var (
	_ systems.Administrator = (*System)(nil)
	_ systems.ClusterAware  = (*System)(nil)
)

// errNotQuorum is the error for changes that only quorum queues survive.
var errNotQuorum = fmt.Errorf("%w: Pestle changes the replicas and nodes of RabbitMQ only with quorum queues", systems.ErrUnsupported)

// UseCluster implements systems.ClusterAware.
func (s *System) UseCluster(c systems.Cluster) { s.cluster = c }

// RequestAction implements systems.Administrator. RabbitMQ changes replicas one at a time,
// so ActionPending makes those requests.
func (s *System) RequestAction(ctx context.Context, n systems.Node, a systems.Action) error {
	switch a.Name {
	case target.ActionReassign, target.ActionSetReplicas:
		if !s.quorum() {
			return errNotQuorum
		}
		s.replicas.Store(int64(a.Replicas))
		return s.eval(ctx, n, queryTimeout, "true = rabbit:is_running()", nil)
	case "rebalance":
		return s.change(ctx, n, succeeds(`rabbit_amqqueue:rebalance(all, <<".*">>, <<".*">>)`))
	case "maintenance":
		return s.change(ctx, a.Node, "try "+succeeds("rabbit_maintenance:drain()")+", timer:sleep(3000) after "+succeeds("rabbit_maintenance:revive()")+" end")
	case "enable-feature-flags":
		return s.enableFlags(ctx, n, a.Value)
	case "recreate-queue":
		return s.recreateQueue(ctx, n, a)
	}
	return fmt.Errorf("%w: RabbitMQ has no action %q", systems.ErrUnsupported, a.Name)
}

// ActionPending implements systems.Administrator.
func (s *System) ActionPending(ctx context.Context, a systems.Action) string {
	var remains error
	switch reassign := a.Name == target.ActionReassign; {
	case reassign && len(a.Members) > a.Replicas:
		remains = s.arrange(ctx, a.Members, s.queuesOf(a.Topic), layoutOf(a.Members, a.Replicas, a.Node))
	case reassign:
		remains = s.moveLeaders(ctx, a.Members, s.queuesOf(a.Topic), a.Node)
	case a.Name == target.ActionSetReplicas: // the fault's target is the first to lose its replica
		members := slices.DeleteFunc(slices.Clone(a.Members), func(n systems.Node) bool { return n.Name == a.Node.Name })
		if len(members) < len(a.Members) {
			members = append(members, a.Node)
		}
		remains = s.arrange(ctx, members, s.queuesOf(a.Topic), layoutOf(members, a.Replicas, systems.Node{}))
	}
	if remains != nil {
		return remains.Error()
	}
	return ""
}

// enableFlags enables the named feature flag, or all stable flags if the name is "".
func (s *System) enableFlags(ctx context.Context, n systems.Node, name string) error {
	flags := "maps:keys(rabbit_feature_flags:list(all, stable))"
	if name != "" {
		var known []string
		if err := s.eval(ctx, n, queryTimeout, "maps:keys(rabbit_feature_flags:list(all))", &known); err != nil {
			return err
		}
		if !slices.Contains(known, name) {
			return fmt.Errorf("%w: it has no feature flag %q, only %v", systems.ErrUnsupported, name, known)
		}
		flags = "[" + atom(name) + "]"
	}
	return s.change(ctx, n, "["+succeeds("rabbit_feature_flags:enable(Flag)")+" || Flag <- "+flags+"]")
}

// recreateQueue deletes the queue of a channel and declares it again. A consumer may declare
// it first.
func (s *System) recreateQueue(ctx context.Context, n systems.Node, a systems.Action) error {
	channel := a.Channels[0]
	return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		for _, queue := range s.channelQueues(a.Topic, channel) {
			s.deleted.Store(queue, true)
			if _, err := c.QueueDelete(queue, false, false, false); err != nil {
				return err
			}
		}
		return s.declare(c, a.Topic, channel, true)
	})
}
