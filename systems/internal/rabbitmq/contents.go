package rabbitmq

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/internal/wait"
	"pestle/systems"
	"pestle/workload"
)

// This file lists the messages on each replica of a quorum queue. AMQP reaches only the leader, and
// a get would count as a delivery. The function behind "rabbitmq-queues peek" omits the messages
// that consumers hold.

var _ systems.ReplicaReader = (*System)(nil)

const (
	// catchUpWithin is how long the replicas of one queue may take to catch up and to be read.
	catchUpWithin = 15 * time.Second
	catchUpPoll   = 250 * time.Millisecond

	// headBytes is how much of each body a node returns. It includes the ID of a workload's message.
	headBytes = 96
)

// indexQuery binds Indexes to the log entries of the messages in State, and defines Walk. From RabbitMQ 4.3
// on, a message may be one packed integer, which no search can recognise, but the queue lists its indexes.
var indexQuery = `Walk = fun W(Take, T, Found) -> case Take(T) of
		[X] -> [X | Found];
		[] when is_tuple(T) -> W(Take, tuple_to_list(T), Found);
		[] when is_map(T) -> W(Take, maps:values(T), Found);
		[] when is_list(T), T =/= [] -> W(Take, tl(T), W(Take, hd(T), Found));
		[] -> Found end end,
	Paired = fun([I | H]) when is_integer(I), not is_list(H) -> [I];
		([I, J | H]) when is_integer(I), is_integer(J), not is_list(H) -> [I];
		([I, H | '$disk']) when is_integer(I), is_map(H) -> [I]; (_) -> [] end,
	Indexes = lists:usort(` + either("rabbit_fifo, live_indexes, 1", "ra_seq:expand(element(2, rabbit_fifo:live_indexes(State)))", "Walk(Paired, State, [])") + `)`

// contentQuery yields the replicaContent of the node's own replica, given the queue's record.
//
// The query searches terms by shape, because the records differ between releases. It reads a copy of the
// log's state, from which it removes the open files of the replica's process. The node interprets the query,
// so Content leaves the search in each entry to compiled functions, one level of tuples at a time.
var contentQuery = `{Ra, _} = amqqueue:get_pid(%s),
	{ok, {{Applied, _}, State}, _} = ra:local_query({Ra, node()}, fun(S) -> S end, 3000),
	` + indexQuery + `,
	Tagged = fun(Tag, Term) -> Walk(fun(T) when element(1, T) =:= Tag -> [T]; (_) -> [] end, Term, []) end,
	Close = fun C(T) when element(1, T) =:= ra_flru -> list_to_tuple([if is_list(X) -> []; true -> X end || X <- tuple_to_list(T)]);
		C(T) when is_tuple(T) -> list_to_tuple([C(X) || X <- tuple_to_list(T)]); C(T) -> T end,
	[Log | _] = Tagged(ra_log, sys:get_state(Ra, 3000)),
	Head = fun(Record) -> Body = iolist_to_binary(lists:reverse(element(tuple_size(Record), Record))),
		base64:encode(binary:part(Body, 0, min(%d, byte_size(Body)))) end,
	Content = fun Level([]) -> []; Level(Terms) -> case lists:keyfind(content, 1, Terms) of
		false -> Level(lists:filter(fun erlang:is_tuple/1, lists:flatmap(fun erlang:tuple_to_list/1, Terms)));
		Hit -> [Hit] end end,
	{Heads, _} = lists:foldl(fun(I, {Found, L}) -> {Entry, Next} = ra_log:fetch(I, L),
		{[Head(X) || X <- Content([Entry || is_tuple(Entry)])] ++ Found, Next} end, {[], Close(Log)}, [I || I <- Indexes, I > 0, I =< Applied]),
	#{counted => rabbit_fifo:query_messages_total(State), heads => lists:reverse(Heads)}`

// replicaContent is a node's answer to contentQuery.
type replicaContent struct {
	Counted int      // the number of messages according to the replica's state
	Heads   [][]byte // the start of each body that was found
}

// messages returns the replica's messages. It fails if the query has not found all of them, as with
// a release whose state has another shape.
func (c replicaContent) messages(topic string) (list []systems.StoredMessage, err error) {
	if len(c.Heads) < c.Counted {
		return nil, fmt.Errorf("it counts %d messages, but only %d were found in its log", c.Counted, len(c.Heads))
	}
	for _, head := range c.Heads {
		if m, _, _ := workload.Decode(topic, "", head); m.ID != (workload.ID{}) { // the body is cut off, so it has an error
			list = append(list, systems.StoredMessage{ID: m.ID.String()})
		} else {
			list = append(list, systems.StoredMessage{Body: string(head)})
		}
	}
	return list, nil
}

// ReadReplicas implements systems.ReplicaReader. It reads only the first 96 bytes of each body.
func (s *System) ReadReplicas(ctx context.Context, members []systems.Node, topic string, channels []string) (list []systems.ReplicaContent, err error) {
	if !s.quorum() {
		return nil, fmt.Errorf("%w: Pestle reads the replicas of quorum queues only", systems.ErrUnsupported)
	}
	if len(channels) == 0 {
		return s.readQueue(ctx, members, topic, topic)
	}
	for _, channel := range channels {
		replicas, err := s.readChannel(ctx, members, topic, channel)
		if err != nil {
			return nil, err
		}
		list = append(list, replicas...)
	}
	return list, nil
}

// readChannel returns, for each node, the messages of all queues of a channel. A requeued message
// moves to the delay queue and back, so the channel's own queue is read before and after that one.
func (s *System) readChannel(ctx context.Context, members []systems.Node, topic, channel string) ([]systems.ReplicaContent, error) {
	list, err := s.readQueue(ctx, members, topic, s.queueName(topic, channel))
	if err != nil {
		return nil, err
	}
	for i := range list {
		list[i].Channel = channel
	}
	queues := s.channelQueues(topic, channel)
	if len(queues) == 1 {
		return list, nil
	}
	for _, queue := range queues {
		more, err := s.readQueue(ctx, members, topic, queue)
		if err != nil {
			return nil, err
		}
		for i := range list {
			addReplica(&list[i], queue, more)
		}
	}
	return list, nil
}

// addReplica adds the node's replica of another queue to its content.
func addReplica(content *systems.ReplicaContent, queue string, replicas []systems.ReplicaContent) {
	i := slices.IndexFunc(replicas, func(r systems.ReplicaContent) bool { return r.Node == content.Node })
	switch {
	case content.Unread != "":
	case i < 0:
		content.Messages, content.Unread = nil, "the node has no replica of queue "+queue
	case replicas[i].Unread != "":
		content.Messages, content.Unread = nil, replicas[i].Unread
	default:
		content.Messages = append(content.Messages, replicas[i].Messages...)
	}
}

// readQueue reads each replica of a queue once it has applied as much as the leader had.
func (s *System) readQueue(ctx context.Context, members []systems.Node, topic, queue string) (list []systems.ReplicaContent, err error) {
	read := map[string][]systems.StoredMessage{}
	for deadline := time.Now().Add(catchUpWithin); ; {
		var g group
		if g, err = s.groupOf(ctx, members, queue); err == nil {
			list = s.readGroup(ctx, members, topic, queue, g, read)
		}
		complete := err == nil && !slices.ContainsFunc(list, func(r systems.ReplicaContent) bool { return r.Unread != "" })
		if complete || errors.Is(err, systems.ErrUnsupported) || time.Now().After(deadline) || !wait.Sleep(ctx, catchUpPoll) {
			break
		}
	}
	if list == nil {
		return nil, err
	}
	return list, nil
}

// readGroup makes one attempt at each replica that is not in read yet, and adds those that succeed.
func (s *System) readGroup(ctx context.Context, members []systems.Node, topic, queue string, g group, read map[string][]systems.StoredMessage) (list []systems.ReplicaContent) {
	nodes := slices.Concat(g.nodes(), g.Recorded)
	slices.Sort(nodes)
	for _, node := range slices.Compact(nodes) {
		content := systems.ReplicaContent{Node: brokerOf(node)}
		if _, done := read[node]; !done {
			messages, err := s.readReplica(ctx, members, topic, queue, g, node)
			if err != nil {
				content.Unread = strings.TrimPrefix(err.Error(), content.Node+": ")
			} else {
				read[node] = messages
			}
		}
		content.Messages = read[node]
		list = append(list, content)
	}
	return list
}

func (s *System) readReplica(ctx context.Context, members []systems.Node, topic, queue string, g group, node string) ([]systems.StoredMessage, error) {
	for _, lag := range g.lagging(queue) {
		if lag.Node == brokerOf(node) {
			return nil, errors.New(lag.Detail)
		}
	}
	n := nodeNamed(members, node)
	switch {
	case nameOf(n) != node:
		return nil, errors.New("it has left the cluster")
	case g.Index == 0:
		return nil, errors.New("the leader did not say how far it is")
	}
	var content replicaContent
	if err := s.eval(ctx, n, queryTimeout, fmt.Sprintf(contentQuery, lookUp(queue), headBytes), &content); err != nil {
		return nil, err
	}
	return content.messages(topic)
}
