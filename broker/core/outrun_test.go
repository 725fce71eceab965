package core

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// The tests in this file check that steady publishers cannot outrun a job of the cluster.

// steadyLoad publishes a batch to topic t in each time that a frame takes to reach another node.
type steadyLoad struct {
	*rigs
	producer  *connection
	batch     [][]byte
	inTransit []step.Effect
}

func newSteadyLoad(c *rigs, sizes []int) *steadyLoad {
	l := &steadyLoad{rigs: c, producer: c.nodes[c.topicLeader()].dial()}
	for _, size := range sizes {
		l.batch = append(l.batch, bytes.Repeat([]byte{'m'}, size))
	}
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		l.inTransit = append(l.inTransit, told...)
		return nil
	}
	return l
}

// run continues for a number of batches.
func (l *steadyLoad) run(batches int) {
	for range batches {
		l.producer.MultiPublish("t", l.batch)
		l.pass(10 * step.Millisecond)
		arriving := l.inTransit
		l.inTransit = nil
		for _, e := range arriving {
			if to := l.nodes[e.Node]; to != nil {
				to.step(step.Event{Kind: step.EvTold, Data: e.Data})
			}
		}
		l.producer.got()
	}
}

// stop ends the load, and checks that the nodes then agree.
func (l *steadyLoad) stop() {
	l.carry = nil
	l.pass(2 * second)
	l.same()
}

// The sizes are 1/256 of the defaults. The loads take 60 to 70 % of Raft's window.
func TestFollowerCatchesUpWithABusyTopic(t *testing.T) {
	equal := slices.Repeat([]int{950}, 6)
	small := step.Thresholds{PieceBytes: 512, PieceMessages: 2, CatchUpBytes: 128 << 10, AppendBytes: 4 << 10, MaxUnanswered: 16 << 10}
	for _, x := range []struct {
		name, limits string
		fileSize     int64
		idleChannels int
		sizes        []int // of the messages in a batch
	}{
		{"retention", `{"max_bytes": "256KiB", "keep_unfinished": false}`, 256 << 10, 0, equal},
		{"a growing backlog", `{"ttl": "1h"}`, 256 << 10, 0, equal},
		{"responses that end early", `{"ttl": "1h"}`, 32 << 10, 0, []int{900, 10, 10, 10, 10, 10, 900, 900, 10, 2000}},
		{"a large state", `{"ttl": "1h"}`, 256 << 10, 150, equal},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := retaining(t, 3, step.Config{FileSize: x.fileSize, LogBytes: 32 << 10, Thresholds: small}, x.limits)
			for i := range x.idleChannels {
				c.createChannel("t", fmt.Sprintf("%060d", i))
			}
			leader := c.nodes[c.topicLeader()].core
			group := leader.Meta.ByName["t"].Group
			away := c.other(c.topicLeader())
			load := newSteadyLoad(c, x.sizes)
			c.kill(away)
			load.run(60)
			follower := c.start(away)
			load.run(300)
			if follower.points[step.PointBodiesFetched] == 0 {
				t.Fatal("the follower needed no snapshot: nothing is tested")
			}
			if lag := leader.View(group).Applied - follower.core.View(group).Applied; lag > 10 {
				t.Errorf("the follower is %d entries behind", lag)
			}
			load.stop()
		})
	}
}

func TestUncommittedEntriesDoNotOutrunASnapshot(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 1 << 20, Thresholds: step.Thresholds{CatchUpBytes: 32 << 10}}, 1000)
	l.dropFrames(cluster.Messages)
	follower := l.start(l.away)
	l.more(30, 10)
	third := l.other(l.lead, l.away)
	l.cut = func(from, to uint64) bool { return from == l.lead && to == third }
	l.publishBurst(64, 1000)
	l.carry = nil
	l.pass(second)
	if follower.points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("no snapshot is installed")
	}
	if l.nodes[l.lead].logged("sending a newer snapshot") {
		t.Error("the leader has dropped the entries that follow the snapshot")
	}
}

func TestEveryNodeKnowsWhatAFollowerHasToCopy(t *testing.T) {
	l := newLagging(t, step.Config{}, 1000)
	l.dropFrames(cluster.Messages)
	l.start(l.away)
	l.pass(2 * second)
	for id, r := range l.nodes {
		if got := r.core.Stats().Pending[l.away]; got != 40 {
			t.Errorf("node %d reports %d pending messages, want 40", id, got)
		}
	}
	l.kill(l.away) // It never reports the end.
	l.pass(4 * second)
	if got := l.nodes[l.lead].core.Stats().Pending[l.away]; got != 0 {
		t.Errorf("an old report of %d pending messages is still shown", got)
	}
}

// The publishers add several times as many messages during a commit as one step can trim.
func TestRetentionKeepsUpWithABusyTopic(t *testing.T) {
	const perSecond = 5000
	for _, limits := range []string{`{"max_bytes": 10000, "keep_unfinished": false}`, `{"max_age": "200ms", "keep_unfinished": false}`, `{"max_length": 1000, "when_full": "drop_oldest"}`} {
		t.Run(limits, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{Thresholds: step.Thresholds{StepBudget: 32}})
			c.publish(1, "OK", "first")
			c.must(1, setRetention(limits))
			leader := c.nodes[c.topicLeader()].core
			p := leader.PartitionOf(leader.Meta.ByName["t"])
			load := newSteadyLoad(c, slices.Repeat([]int{10}, perSecond/100))
			load.run(300)
			const allowed = 1000
			if stored := p.NeededBelow(p.Next); stored < allowed*9/10 || stored > allowed+perSecond*5/4 {
				t.Errorf("%d messages are stored, want %d and those since the last sweep", stored, allowed)
			}
			load.stop()
		})
	}
}
