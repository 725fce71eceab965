package rabbitmq

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/systems"
)

// This file reads and changes the replicas of quorum queues.

var (
	_ systems.CatchUpReporter = (*System)(nil)
	_ systems.LeaderMover     = (*System)(nil)
)

// group is the state of a quorum queue's Raft group. Nodes have their Erlang names.
type group struct {
	Leader   string
	Index    int64     // the leader's applied index, read before those of the replicas
	Replicas []replica // the members of the Raft group
	Recorded []string  // the members according to the cluster's metadata
}

// replica is the state of one member of a group.
type replica struct {
	Node   string
	Index  int64  // the applied index
	Leader string // the leader that the replica follows
	Error  string // why the replica did not answer, or ""
}

// lookUp returns an Erlang expression for the record of a queue.
func lookUp(queue string) string {
	return `(fun({ok, Found}) -> Found; (Missing) -> throw(Missing) end)(rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, ` + erlangBinary(queue) + `)))`
}

// groupQuery yields a group, given the queue's record. It gives each replica up to 0.5 s to
// reach the index that the leader had.
const groupQuery = `Q = %s, {Ra, Hint} = amqqueue:get_pid(Q),
	Recorded = case maps:get(nodes, amqqueue:get_type_state(Q)) of Map when is_map(Map) -> maps:keys(Map); List -> List end,
	Find = fun F([]) -> throw(no_leader);
		F([N | Rest]) -> case catch ra:members({Ra, N}, 1500) of {ok, Ms, L} -> {Ms, L}; _ -> F(Rest) end end,
	{Members, {_, Leader}} = Find([Hint | Recorded -- [Hint]]),
	Ask = fun A(N, Least, Tries) -> case catch ra:local_query({Ra, N}, fun erlang:is_tuple/1, 1000) of
		{ok, {{I, _}, _}, _} when I < Least, Tries > 0 -> timer:sleep(100), A(N, Least, Tries - 1);
		{ok, {{I, _}, _}, {_, L}} -> #{node => N, index => I, leader => L};
		{ok, {{I, _}, _}, _} -> #{node => N, index => I};
		Other -> #{node => N, error => iolist_to_binary(io_lib:format("~0P", [Other, 8]))} end end,
	Index = maps:get(index, Ask(Leader, 0, 0), 0),
	#{leader => Leader, index => Index, recorded => Recorded, replicas => [Ask(N, Index, 5) || {_, N} <- Members]}`

func (s *System) groupOf(ctx context.Context, nodes []systems.Node, queue string) (g group, err error) {
	if err := s.query(ctx, nodes, fmt.Sprintf(groupQuery, lookUp(queue)), &g); err != nil {
		return g, fmt.Errorf("read the replicas of queue %s: %w", queue, err)
	}
	return g, nil
}

// nodes lists the members of the Raft group.
func (g group) nodes() (names []string) {
	for _, r := range g.Replicas {
		names = append(names, r.Node)
	}
	return names
}

// brokerOf returns Pestle's name for a node that it started.
func brokerOf(erlangName string) string {
	name, _, _ := strings.Cut(erlangName, "@")
	return name
}

// lagging returns the replicas that are missing or behind the leader.
func (g group) lagging(queue string) (list []systems.Lag) {
	add := func(node, format string, args ...any) {
		list = append(list, systems.Lag{Node: brokerOf(node), Detail: "its replica of queue " + queue + " " + fmt.Sprintf(format, args...)})
	}
	for _, r := range g.Replicas {
		switch {
		case r.Error != "":
			add(r.Node, "does not answer: %s", r.Error)
		case r.Leader != g.Leader:
			add(r.Node, "does not follow the leader %s", brokerOf(g.Leader))
		case r.Index < g.Index:
			add(r.Node, "has applied index %d, and the leader %d", r.Index, g.Index)
		}
	}
	for _, node := range g.Recorded {
		if !slices.Contains(g.nodes(), node) {
			add(node, "is in the cluster's metadata, but not in the queue's Raft group")
		}
	}
	return list
}

// queuesOf returns the queues of the workload's topic or of a side topic.
func (s *System) queuesOf(topic string) (queues []string) {
	workload, channels := s.cluster.Workload()
	if topic != workload {
		return []string{topic}
	}
	for _, channel := range channels {
		queues = append(queues, s.channelQueues(topic, channel)...)
	}
	return queues
}

// staleReplicaHint points to the likely cause when a queue with a reused name has a broken replica.
const staleReplicaHint = " (the queue was deleted and declared again; if a node was down then, see https://github.com/rabbitmq/rabbitmq-server/issues/12366)"

// Lagging implements systems.CatchUpReporter.
func (s *System) Lagging(ctx context.Context, members []systems.Node, topic string) (list []systems.Lag, err error) {
	if s.cluster == nil {
		return nil, nil
	}
	if s.mirrored() {
		return s.unsynchronised(ctx, members, s.queuesOf(topic))
	}
	if !s.quorum() {
		return nil, nil
	}
	for _, queue := range s.queuesOf(topic) {
		g, err := s.groupOf(ctx, members, queue)
		switch {
		case errors.Is(err, systems.ErrUnsupported): // nothing is known about the replicas
			return nil, nil
		case err != nil && strings.Contains(err.Error(), "{error,not_found}"): // the checker reports a queue that has vanished
		case err != nil:
			return nil, err
		}
		lags := g.lagging(queue)
		if _, reused := s.deleted.Load(queue); reused && len(lags) > 0 {
			lags[len(lags)-1].Detail += staleReplicaHint
		}
		list = append(list, lags...)
	}
	return list, nil
}

// layout says where a queue's replicas belong.
type layout struct {
	eligible []string // Erlang names of the nodes that may have a replica, in order of preference
	replicas int
}

// layoutOf returns the layout with the given number of replicas on any members but one.
func layoutOf(members []systems.Node, replicas int, without systems.Node) layout {
	var l layout
	for _, n := range members {
		if n.Name != without.Name {
			l.eligible = append(l.eligible, nameOf(n))
		}
	}
	l.replicas = min(replicas, len(l.eligible))
	return l
}

// next returns the one node on which to add a replica, or else the one from which to remove
// a replica, to bring g closer to the layout. Both are "" if g has the layout.
func (l layout) next(g group) (add, remove string) {
	has := g.nodes()
	var keep, free []string
	for _, node := range l.eligible {
		if slices.Contains(has, node) {
			keep = append(keep, node)
		} else {
			free = append(free, node)
		}
	}
	if len(keep) < l.replicas {
		return free[0], ""
	}
	for _, node := range slices.Concat(has, g.Recorded) {
		if !slices.Contains(keep[:l.replicas], node) {
			return "", node
		}
	}
	return "", ""
}

// arrange takes one step towards a layout for each queue. It returns nil once all queues
// have the layout, and otherwise an error that says what remains.
func (s *System) arrange(ctx context.Context, members []systems.Node, queues []string, l layout) (remains error) {
	for _, queue := range queues {
		if err := s.arrangeQueue(ctx, members, queue, l); remains == nil {
			remains = err
		}
	}
	return remains
}

func (s *System) arrangeQueue(ctx context.Context, members []systems.Node, queue string, l layout) error {
	g, err := s.groupOf(ctx, members, queue)
	if err != nil {
		return err
	}
	var call, what string
	switch add, remove := l.next(g); {
	case add != "":
		args := `<<"/">>, ` + erlangBinary(queue) + ", " + atom(add)
		call = either("rabbit_quorum_queue, add_member, 5", "rabbit_quorum_queue:add_member("+args+", promotable, 20000)", "rabbit_quorum_queue:add_member("+args+", 20000)")
		what = "add a replica of queue " + queue + " on " + brokerOf(add)
	case remove != "":
		for _, lag := range g.lagging(queue) { // like a careful operator, keep the old replica until the others are up to date
			if lag.Node != brokerOf(remove) {
				return fmt.Errorf("%s is behind: %s", lag.Node, lag.Detail)
			}
		}
		call = `rabbit_quorum_queue:delete_member(<<"/">>, ` + erlangBinary(queue) + ", " + atom(remove) + ")"
		what = "remove the replica of queue " + queue + " on " + brokerOf(remove)
	default:
		return nil
	}
	if err := s.change(ctx, nodeNamed(members, g.Leader), succeeds(call)); err != nil {
		return fmt.Errorf("the request to %s failed: %w", what, err)
	}
	return fmt.Errorf("the request to %s succeeded, but the queue does not have the requested replicas yet", what)
}

// nodeNamed returns the member with an Erlang name, or the first member if none has it.
func nodeNamed(members []systems.Node, erlangName string) systems.Node {
	return members[max(0, slices.IndexFunc(members, func(n systems.Node) bool { return nameOf(n) == erlangName }))]
}

// moveLeaders asks each queue that the given node leads for another leader. It returns nil
// once the node leads none that has another replica.
func (s *System) moveLeaders(ctx context.Context, members []systems.Node, queues []string, from systems.Node) error {
	for _, queue := range queues {
		g, err := s.groupOf(ctx, members, queue)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(g.Replicas, func(r replica) bool { return r.Node != g.Leader && r.Error == "" })
		if g.Leader != nameOf(from) || len(g.Replicas) == 1 {
			continue
		}
		if i >= 0 {
			err = s.change(ctx, from, transferLeadership(queue, g.Replicas[i].Node))
		}
		return errors.Join(fmt.Errorf("%s still leads queue %s", from.Name, queue), err)
	}
	return nil
}

// MoveLeader implements systems.LeaderMover. Each queue has a leader of its own.
func (s *System) MoveLeader(ctx context.Context, to systems.Node, topic string, _ []string) (err error) {
	for _, queue := range s.queuesOf(topic) {
		err = errors.Join(err, s.change(ctx, to, transferLeadership(queue, nameOf(to))))
	}
	return err
}

func transferLeadership(queue, erlangName string) string {
	return "rabbit_quorum_queue:transfer_leadership(" + lookUp(queue) + ", " + atom(erlangName) + ")"
}
