package sim

import (
	"fmt"
	"slices"

	"pestle/scenarios"
	"pestle/sim/internal/network"
	"pestle/sim/internal/overload"
)

const (
	// A quiet topic gets five small messages a second.
	quietSize, quietRate = 100, 500

	// failingChannels is the number of channels in which each message of the backlog becomes a dead letter.
	failingChannels = 4
	// missedTime is the size of the backlog that a returning follower has missed, as a time at full capacity.
	missedTime = 3 * second
)

// capacity returns the bytes per second that one leader can store on all members.
func (r *overloadRun) capacity() int64 {
	if r.Bottleneck == scenarios.BottleneckOut {
		return r.BytesPerSecond / int64(len(r.members)-1)
	}
	return r.BytesPerSecond
}

// loudRate returns the bytes per second that each loud topic is offered.
func (r *overloadRun) loudRate() int64 {
	rate := r.capacity() * r.Percent / 100
	if r.Bottleneck == scenarios.BottleneckIn || r.Bottleneck == scenarios.BottleneckDisk {
		rate /= int64(max(1, len(r.Loud)-1)) // every node carries the topics of the other leaders
	}
	return rate
}

// flows returns the number of topics and snapshots that compete for the bottleneck, without the quiet topics.
func (r *overloadRun) flows() int64 {
	n := int64(len(r.Loud))
	if r.Modest {
		n++
	}
	if r.Beside == scenarios.BesideDeadLetters || r.Beside == scenarios.BesideSnapshot {
		n++
	}
	return n
}

// modestRate returns half of the fair share of a topic in group 1, in bytes per second. The broker shares a
// bottleneck among the groups first, and then among the topics of each.
func (r *overloadRun) modestRate() int64 {
	others := slices.DeleteFunc(slices.Clone(r.Loud), func(group int) bool { return group == 1 })
	groups := 1 + len(slices.Compact(slices.Sorted(slices.Values(others))))
	return r.capacity() / int64(groups) / (r.flows() - int64(len(others))) / 2
}

// addTopic creates a topic in a group. The brokers place topics in turn, so it creates and deletes
// others until it gets there.
func (r *overloadRun) addTopic(kind topicKind, group int, channels ...string) *loadTopic {
	t := &loadTopic{kind: kind, group: uint32(group), size: quietSize, channels: channels}
	r.topics = append(r.topics, t)
	for !r.halted() {
		r.created++
		t.name = fmt.Sprintf("%s.%s.%d", probePrefix, kind, r.created)
		r.ask("/topic/create?topic="+t.name, "")
		if placed := r.members[0].core.Meta.ByName[t.name]; placed == nil || placed.Group == t.group {
			break
		}
		r.ask("/topic/delete?topic="+t.name, "")
	}
	for _, channel := range channels {
		r.ask("/channel/create?topic="+t.name+"&channel="+channel, "")
	}
	if kind != backlogTopic {
		t.consumers = make([]*loadConn, len(channels))
	}
	return t
}

func (r *overloadRun) createTopics() {
	r.addTopic(quietTopic, 1, "c")
	r.addTopic(quietTopic, r.OtherQuiet, "c")
	for _, group := range r.Loud {
		r.addTopic(loudTopic, group, "c")
	}
	if r.Modest {
		r.addTopic(modestTopic, 1, "c")
	}
	switch r.Beside {
	case scenarios.BesideSnapshot:
		r.backlog = r.addTopic(backlogTopic, 1, "c")
	case scenarios.BesideDeadLetters:
		r.dead = r.addTopic(deadTopic, r.DeadGroup, "c")
		r.backlog = r.addTopic(backlogTopic, 1, []string{"a", "b", "c", "d"}[:failingChannels]...)
		for _, channel := range r.backlog.channels {
			r.ask("/channel/policy?topic="+r.backlog.name+"&channel="+channel, fmt.Sprintf(`{"max_attempts": 1, "dead_letter_topic": %q}`, r.dead.name))
		}
	}
}

// preferredLeader returns the ID of the node to which the brokers return the leadership of a group.
func (r *overloadRun) preferredLeader(group uint32) uint64 {
	return r.places[int(group)%len(r.places)]
}

// awaitBalance gives the brokers time to spread their leaderships.
func (r *overloadRun) awaitBalance() {
	first := r.members[0].core
	r.places = first.Meta.Places()
	if len(r.places) == 0 { // the members have never changed
		r.places = slices.Sorted(slices.Values(first.Voters(0)))
	}
	r.poll(func() bool {
		r.findLeaders()
		for group, leader := range r.leaders {
			if leader == nil || leader.number != r.preferredLeader(uint32(group)) {
				return false
			}
		}
		return true
	})
	r.settle()
	r.findLeaders()
}

// findLeaders updates the leader of each group. A group without one keeps its last.
func (r *overloadRun) findLeaders() {
	for group := range r.groups() {
		if p := r.world.process(r.leaderOf(group)); p != nil {
			r.leaders[group] = r.brokerOf(p)
		}
	}
}

// chooseOddNode returns the broker that is slow or away, or nil. It never leads group 1.
func (r *overloadRun) chooseOddNode() *broker {
	if r.Beside != scenarios.BesideSnapshot && r.Beside != scenarios.BesideSlowNode {
		return nil
	}
	if b := r.leaders[r.OtherQuiet]; b != r.leaders[1] {
		return b
	}
	return r.members[slices.IndexFunc(r.members, func(b *broker) bool { return b != r.leaders[1] })]
}

// entryOf returns the broker to which a topic's producer connects. Clients avoid the odd node.
func (r *overloadRun) entryOf(t *loadTopic) *broker {
	leader := r.leaders[t.group]
	if leader == r.odd && !r.AtFollowers {
		return r.leaders[1] // its link to the odd node is the busy one
	}
	if leader != r.odd && (!r.AtFollowers || t.kind == backlogTopic) {
		return leader
	}
	followers := slices.DeleteFunc(slices.Clone(r.members), func(b *broker) bool { return b == leader || b == r.odd })
	return followers[r.draws.Below(int64(len(followers)))]
}

// fillBacklog publishes the backlog, before the capacities are limited.
func (r *overloadRun) fillBacklog() {
	const batchBytes = 64 << 10
	bytes := r.capacity() * missedTime / second
	if r.dead != nil {
		bytes = r.capacity() * r.For / second / failingChannels / r.flows()
	}
	t := r.backlog
	t.size = r.Size
	r.connectProducer(t)
	for left := bytes / t.size; left > 0 && !r.halted(); {
		for batch := max(1, batchBytes/t.size); batch > 0 && left > 0; batch, left = batch-1, left-1 {
			r.publish(t)
		}
		r.await(epiloguePatience, func() bool { return !t.awaits(never) })
	}
	if i := slices.IndexFunc(t.publishes, func(p overload.Publish) bool { return p.Answered == 0 || p.Failure != "" }); i >= 0 {
		r.violate(t.producer.broker.name, "a publish failed before the overload, although no fault was active: %s", t.publishes[i].Failure)
	}
	r.clients.hangUp(t.producer)
}

// isFlooded reports whether the broker waits for a disk to which an overload offers far more than it can
// store, while the others keep up. A disk that has stored all its writes explains no wait.
func (b *broker) isFlooded() bool {
	if b.epilogue == nil || b.epilogue.flooded != b {
		return false
	}
	return slices.ContainsFunc(b.disk.Names(), func(name uint64) bool {
		file, _ := b.disk.Lookup(name)
		return b.disk.Dirty(file)
	})
}

// setCapacities limits the links or the disks.
func (r *overloadRun) setCapacities() {
	limited := r.members
	if r.Beside == scenarios.BesideSlowNode {
		limited = []*broker{r.odd}
	}
	if r.Bottleneck == scenarios.BottleneckDisk {
		r.flooded = r.odd
	}
	limit := network.Limit{BytesPerSecond: r.BytesPerSecond}
	switch r.Bottleneck {
	case scenarios.BottleneckIn:
		limit.Sharing = network.PerReceiver
	case scenarios.BottleneckOut:
		limit.Sharing = network.PerSender
	}
	for _, b := range limited {
		if r.Bottleneck == scenarios.BottleneckDisk {
			b.disk.SetThroughput(r.BytesPerSecond)
		} else {
			limit.Hosts = append(limit.Hosts, b.host)
		}
	}
	r.peerStreams.SetLimit(limit)
}
