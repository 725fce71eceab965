package nats

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"pestle/internal/sidetopic"
	"pestle/systems"
)

var _ systems.CatchUpReporter = System{}

// A follower that its leader does not call current still counts as caught up within these
// limits, because entries are always in transit while the workload runs.
const (
	maxLag     = 64              // log entries
	maxSilence = 3 * time.Second // a leader sends a heartbeat every second
)

// Lagging implements systems.CatchUpReporter. It covers the topic's streams and their
// consumers, each of which has its own Raft group.
func (s System) Lagging(ctx context.Context, members []systems.Node, topic string) ([]systems.Lag, error) {
	if s.LacksHTTP() {
		return nil, errUnmonitored
	}
	before := s.status(ctx, members)
	now := s.status(ctx, members)
	lags, err := now.lagging(before, topic, len(members))
	if _, exists := now.replica(sourceOf(topic)); err == nil && exists {
		var more []systems.Lag
		more, err = now.lagging(before, sourceOf(topic), len(members))
		lags = append(lags, more...)
	}
	if sidetopic.IsName(topic) { // Ready ignores these
		lags = append(lags, unhealthyReplicas(ctx, members, topic)...)
	}
	return lags, err
}

// replica returns some server's replica of a stream, if there is one.
func (c clusterStatus) replica(name string) (streamStatus, bool) {
	for _, server := range c {
		if stream, ok := server.stream(name); ok {
			return stream, true
		}
	}
	return streamStatus{}, false
}

// lagging returns the replicas of a stream and its consumers that are behind. The servers do
// not respond at the same instant, so each one is compared with the others' earlier status.
func (c clusterStatus) lagging(before clusterStatus, name string, members int) (lags []systems.Lag, err error) {
	stream, led := c.stream(name)
	earlier, wasLed := before.stream(name)
	if !led || !wasLed {
		return nil, fmt.Errorf("stream %s has no leader", name)
	}
	replicas := min(stream.Config.Replicas, members)
	lags = stream.Group.lagging("stream "+name, replicas)
	for _, server := range c {
		if !stream.Group.has(server.node.Name) {
			continue
		}
		// The Raft log of a replica can be current although its messages are not.
		switch replica, ok := server.stream(name); {
		case !ok:
			lags = append(lags, systems.Lag{Node: server.node.Name, Detail: "it has no replica of stream " + name})
		case replica.State.Last+before.inTransit(earlier, replica) < earlier.State.Last:
			lags = append(lags, sequenceLag(server, replica, earlier))
		}
	}
	for _, server := range before {
		if replica, _ := server.stream(name); stream.Group.has(server.node.Name) && replica.State.Last > stream.State.Last {
			lags = append(lags, sequenceLag(server, replica, stream))
		}
	}
	consumers := c.consumers(name)
	for _, consumer := range stream.Consumers {
		if _, led := consumers[consumer.Name]; !led && len(consumer.Group.Peers) > 0 {
			return nil, fmt.Errorf("consumer %s of stream %s has no leader", consumer.Name, name)
		}
	}
	for _, consumer := range slices.Sorted(maps.Keys(consumers)) {
		lags = append(lags, consumers[consumer].Group.lagging("consumer "+consumer, 1)...)
	}
	return lags, nil
}

// inTransit returns how many of the leader's messages a follower may still lack. While
// producers publish, a follower with a slower disk is always a few messages behind. A follower
// that has stored nothing recent is stuck, however few messages it lacks.
func (c clusterStatus) inTransit(led, follower streamStatus) uint64 {
	if led.State.LastTime.Sub(follower.State.LastTime) >= maxSilence {
		return 0
	}
	for _, server := range c {
		if server.node.Name == led.Group.Leader && !server.Now.IsZero() && server.Now.Sub(led.State.LastTime).Abs() < maxSilence {
			return maxLag
		}
	}
	return 0
}

func sequenceLag(server serverStatus, replica, leader streamStatus) systems.Lag {
	return systems.Lag{Node: server.node.Name, Detail: fmt.Sprintf("its replica of stream %s ends at sequence %d, and the leader's at %d", replica.Name, replica.State.Last, leader.State.Last)}
}

// lagging returns the followers that the group's leader considers behind, and a Lag without
// a node if the group has fewer members than it should.
func (g raftGroup) lagging(what string, members int) (lags []systems.Lag) {
	if have := len(g.Peers) + 1; have < members {
		lags = append(lags, systems.Lag{Detail: fmt.Sprintf("%s has %d of %d replicas", what, have, members)})
	}
	for _, p := range g.Peers {
		var state string
		switch {
		case p.Offline:
			state = "is offline"
		case p.Current:
			continue
		case p.Silence == 0 || p.Silence > maxSilence:
			state = "does not respond to the leader"
		case p.Lag > maxLag:
			state = fmt.Sprintf("is %d log entries behind", p.Lag)
		default:
			continue
		}
		lags = append(lags, systems.Lag{Node: p.Name, Detail: "its replica of " + what + " " + state})
	}
	return lags
}

// unsettled describes why a stream is not at rest on the configured number of servers with
// all replicas caught up, or returns "".
func (s System) unsettled(ctx context.Context, members []systems.Node, name string) string {
	before := s.status(ctx, members)
	return s.status(ctx, members).unsettled(before, name, len(members))
}

func (c clusterStatus) unsettled(before clusterStatus, name string, members int) string {
	lags, err := c.lagging(before, name, members)
	stream, _ := c.stream(name)
	switch have, want := len(stream.Group.Peers)+1, stream.Config.Replicas; {
	case err != nil:
		return err.Error()
	case have > want:
		return fmt.Sprintf("stream %s has %d replicas instead of %d", name, have, want)
	case len(lags) > 0 && lags[0].Node != "":
		return lags[0].Node + ": " + lags[0].Detail
	case len(lags) > 0:
		return lags[0].Detail
	case stream.Group.Desired != nil && want <= members:
		return "stream " + name + " is still changing its set of replicas"
	}
	return ""
}
