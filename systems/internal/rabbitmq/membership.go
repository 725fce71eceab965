package rabbitmq

import (
	"context"
	"fmt"
	"slices"

	"pestle/systems"
	"pestle/systems/target"
)

var _ systems.Reconfigurable = (*System)(nil)

// RequestChange implements systems.Reconfigurable. A new node has already joined through
// peer discovery, and ChangeComplete moves the replicas.
func (s *System) RequestChange(ctx context.Context, n systems.Node, c systems.Change) error {
	switch {
	case c.Kind == target.Finalize:
		return s.enableFlags(ctx, n, "")
	case c.Kind != target.AddNode && c.Kind != target.RemoveNode:
		return fmt.Errorf("%w: Pestle does not implement the change %q for RabbitMQ", systems.ErrUnsupported, c.Kind)
	case !s.quorum():
		return errNotQuorum
	}
	return s.eval(ctx, n, queryTimeout, "true = rabbit:is_running()", nil)
}

// ChangeComplete implements systems.Reconfigurable. After a node has joined, queues that are
// short of replicas grow. Before a node leaves, its replicas move to other nodes if there are
// enough. The node then stops its application, and the cluster forgets it.
func (s *System) ChangeComplete(ctx context.Context, _ []systems.Node, c systems.Change) bool {
	if c.Kind == target.Finalize {
		return true
	}
	others := slices.DeleteFunc(s.cluster.Members(), func(n systems.Node) bool { return n.Name == c.Node.Name })
	var queues []string
	if s.query(ctx, others, quorumQueues, &queues) != nil {
		return false
	}
	topic, _ := s.cluster.Workload()
	for _, queue := range queues {
		replicas := s.Copies()
		if set := s.replicas.Load(); set > 0 && slices.Contains(s.queuesOf(topic), queue) {
			replicas = int(set)
		}
		if s.arrangeQueue(ctx, others, queue, layoutOf(others, replicas, c.Node)) != nil {
			return false
		}
	}
	return c.Kind == target.AddNode || s.forget(ctx, others, c.Node)
}

const quorumQueues = `[element(4, amqqueue:get_name(Q)) || Q <- rabbit_amqqueue:list(), amqqueue:get_type(Q) =:= rabbit_quorum_queue]`

// forget takes one step towards removing a node from the cluster, and reports whether the
// node is no longer a member.
func (s *System) forget(ctx context.Context, others []systems.Node, n systems.Node) bool {
	var members []string
	if s.query(ctx, others, either("rabbit_nodes, list_members, 0", "rabbit_nodes:list_members()", "rabbit_mnesia:cluster_nodes(all)"), &members) != nil || len(members) == 0 {
		return false
	}
	if !slices.Contains(members, nameOf(n)) {
		return true
	}
	s.shrunk.Store(true)
	_ = s.change(ctx, n, "rabbit:stop()") // a node that is down need not stop, and one that runs cannot be forgotten
	args := "(" + atom(nameOf(n)) + ", false)"
	for _, other := range others {
		if s.change(ctx, other, succeeds(either("rabbit_db_cluster, forget_member, 2", "rabbit_db_cluster:forget_member"+args, "rabbit_mnesia:forget_cluster_node"+args))) == nil {
			break
		}
	}
	return false
}
