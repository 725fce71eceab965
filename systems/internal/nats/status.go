package nats

import (
	"context"
	"slices"
	"sync"
	"time"

	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/web"
)

// serverStatus is the part of a server's /jsz response that the harness uses. Servers are
// named as Pestle names them.
type serverStatus struct {
	node systems.Node

	Now      time.Time `json:"now"`
	Meta     raftGroup `json:"meta_cluster"`
	Accounts []struct {
		Streams []streamStatus `json:"stream_detail"`
	} `json:"account_details"`
}

// streamStatus is one server's replica of a stream.
type streamStatus struct {
	Name   string    `json:"name"`
	Group  raftGroup `json:"cluster"`
	Config struct {
		Replicas int `json:"num_replicas"`
	} `json:"config"`
	State struct {
		Last     uint64    `json:"last_seq"`
		LastTime time.Time `json:"last_ts"`
	} `json:"state"`
	Consumers []consumerStatus `json:"consumer_detail"`
}

// consumerStatus is one server's replica of a consumer. Only the leader's counts mean
// anything.
type consumerStatus struct {
	Name    string    `json:"name"`
	Group   raftGroup `json:"cluster"`
	Pending int64     `json:"num_pending"`
	Unacked int64     `json:"num_ack_pending"`
}

// raftGroup is one server's view of the Raft group of a stream, a consumer or the metadata.
type raftGroup struct {
	Leader  string     `json:"leader"` // "" while no leader is elected
	Size    int        `json:"cluster_size"`
	Peers   []raftPeer `json:"replicas"` // the other members
	Desired *struct{}  `json:"desired"`  // set from 2.15 on while the group moves or changes its size
}

// raftPeer is what the leader of a Raft group knows about a follower.
type raftPeer struct {
	Name    string        `json:"name"`
	Current bool          `json:"current"`
	Offline bool          `json:"offline"`
	Silence time.Duration `json:"active"` // time since the follower last responded; 0 if it never did
	Lag     uint64        `json:"lag"`    // in log entries
}

// has reports whether the server with the given name is a member of the group.
func (g raftGroup) has(name string) bool {
	return g.Leader == name || slices.ContainsFunc(g.Peers, func(p raftPeer) bool { return p.Name == name })
}

// streams returns the server's replicas of all streams.
func (s serverStatus) streams() (all []streamStatus) {
	for _, a := range s.Accounts {
		all = append(all, a.Streams...)
	}
	return all
}

// stream returns the server's replica of a stream, if it has one.
func (s serverStatus) stream(name string) (streamStatus, bool) {
	for _, stream := range s.streams() {
		if stream.Name == name {
			return stream, true
		}
	}
	return streamStatus{}, false
}

// clusterStatus holds the status of each server that responded.
type clusterStatus []serverStatus

// status asks all nodes for their status at once. A server can take seconds to respond while
// its disk is busy, and without its response its streams would seem to have no leader.
func (s System) status(ctx context.Context, nodes []systems.Node) clusterStatus {
	all, serverNames := make(clusterStatus, len(nodes)), make([]string, len(nodes))
	var polls sync.WaitGroup
	for i, n := range nodes {
		polls.Go(func() {
			if s.ConfiguredElsewhere() {
				about, _ := getVarz(ctx, n) // a server that does not respond is left out below
				serverNames[i] = about.Name
			}
			query := map[string]string{"accounts": "true", "streams": "true", "consumers": "true", "config": "true"}
			if web.GetPatiently(ctx, web.Anonymous(n), "/jsz", query, &all[i]) == nil {
				all[i].node = n
			}
		})
	}
	polls.Wait()
	all = slices.DeleteFunc(all, func(server serverStatus) bool { return server.node.Name == "" })
	for i := range all {
		all[i].eachGroup(func(g *raftGroup) {
			g.rename(serverNames, nodes)
			if s.Size() == 1 { // a standalone server names no leader
				g.Leader = all[i].node.Name
			}
		})
	}
	return all
}

// eachGroup visits the Raft groups of the metadata and of every stream and consumer.
func (s *serverStatus) eachGroup(visit func(*raftGroup)) {
	visit(&s.Meta)
	for _, a := range s.Accounts {
		for i := range a.Streams {
			stream := &a.Streams[i]
			visit(&stream.Group)
			for j := range stream.Consumers {
				visit(&stream.Consumers[j].Group)
			}
		}
	}
}

// rename replaces the names that external servers have for themselves with those of their
// nodes. The two lists are in the same order.
func (g *raftGroup) rename(serverNames []string, nodes []systems.Node) {
	one := func(name *string) {
		if i := slices.Index(serverNames, *name); i >= 0 && *name != "" {
			*name = nodes[i].Name
		}
	}
	one(&g.Leader)
	for i := range g.Peers {
		one(&g.Peers[i].Name)
	}
}

// meta returns the metadata group as its leader sees it, if it has a leader.
func (c clusterStatus) meta() (raftGroup, bool) {
	for _, server := range c {
		if server.Meta.Leader == server.node.Name {
			return server.Meta, true
		}
	}
	return raftGroup{}, false
}

// stream returns the leader's replica of a stream, if it has a leader. If a deposed leader
// has not noticed yet, it returns the replica with the newest messages.
func (c clusterStatus) stream(name string) (led streamStatus, found bool) {
	for _, server := range c {
		if stream, ok := server.stream(name); ok && stream.Group.Leader == server.node.Name && stream.State.Last >= led.State.Last {
			led, found = stream, true
		}
	}
	return led, found
}

// consumers returns the leader's replica of each consumer of a stream that has a leader.
func (c clusterStatus) consumers(stream string) map[string]consumerStatus {
	led := map[string]consumerStatus{}
	for _, server := range c {
		replica, _ := server.stream(stream)
		for _, consumer := range replica.Consumers {
			if consumer.Group.Leader == server.node.Name {
				led[consumer.Name] = consumer
			}
		}
	}
	return led
}

// surveyTimeout limits a survey, so that a paused server does not delay the faults that wait
// to learn the leader.
const surveyTimeout = time.Second

// Survey implements systems.System. It takes the state of each stream and consumer only
// from the node that leads it.
func (s System) Survey(ctx context.Context, nodes []systems.Node, topic string) (found history.Survey) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	if s.LacksHTTP() {
		return s.surveyByAPI(ctx, nodes, topic)
	}
	cluster := s.status(ctx, nodes)
	if meta, ok := cluster.meta(); ok {
		found.Metadata = meta.Leader
	}
	stream, led := cluster.stream(topic)
	found.Leader = stream.Group.Leader
	var uncopied int64 // messages that the stream has yet to copy from its source
	if s.sourced() {
		source, sourceLed := cluster.stream(sourceOf(topic))
		if !led || !sourceLed {
			return found
		}
		uncopied = max(0, int64(source.State.Last)-int64(stream.State.Last))
	}
	for name, c := range cluster.consumers(topic) {
		if found.Left == nil {
			found.Left, found.Channels = map[string]int64{}, map[string]string{}
		}
		found.Channels[name] = c.Group.Leader
		found.Left[name] = c.Pending + c.Unacked + uncopied
	}
	return found
}
