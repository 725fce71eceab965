package core

import (
	"testing"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

func TestPeekListsWhatAPausedTopicHolds(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.createChannel("t", "ch")
	c.must(1, publishing(0, "before"))
	c.must(1, step.Request{Kind: step.ReqPause, Topic: "t"})
	c.must(1, publishing(0, "held"))
	if got := c.peekAll(1, "ch", 0); len(got) != 2 {
		t.Errorf("the channel lists %d messages, want 2", len(got))
	}
}

func TestAddedPartitionRedrivesNoLaterDeadLetter(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{DataGroups: 1}, `{"max_attempts": 1}`)
	c.kills("a", "b", "c", "d", "e")
	c.must(1, redrive(step.ReqSet, `{"rate": 1}`))
	c.pass(100 * step.Millisecond)
	c.must(1, growTo(2))
	late := publishing(0, "late")
	late.Partition = new(1)
	c.must(1, late)
	cl := c.consumer(1, 10)
	c.pass(100 * step.Millisecond)
	for _, n := range cl.deliveries() {
		if string(n.Body) == "late" {
			cl.Requeue(n.ID, 0)
		}
	}
	c.pass(10 * second)
	c.wantStored("t.dead", "late")
}

func TestSettingReachesAPartitionThatWasNeverOpened(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.createChannel("other", "ch")
	c.nodes[1].core.consensus.Propose(proposal.Proposal{Kind: state.KindTopicCreate, Payload: state.TopicCreate{Name: "t"}.Encode()})
	c.createChannel("other", "second")
	if c.partitionsAt(1)[0] != nil {
		t.Fatal("the partition is open already")
	}
	c.must(1, step.Request{Kind: step.ReqPause, Topic: "t"})
	if !c.partitionsAt(1)[0].Paused {
		t.Error("the partition is not paused")
	}
}

func TestLaggingNodeDoesNotDenyThatATopicExists(t *testing.T) {
	for _, q := range []step.Request{{Kind: step.ReqPause, Topic: "t"}, publishingTo("ch", "a")} {
		c := newCluster(t, 3, step.Config{})
		c.kill(3)
		c.pass(3 * second)
		c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
		c.must(1, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "ch"})
		c.kill(1)
		c.kill(2)
		c.start(3)
		c.pass(5 * second)
		c.wantCodeAt(3, q, "READ_ONLY_DEGRADED")
	}
}

func TestHalfDoneCreationIsNotReportedAsRefused(t *testing.T) {
	c := newWideCluster(t, 3)
	c.pass(10 * second) // the leaders spread over the nodes
	at, away := c.leader(0), c.leader(1)
	if away == at {
		away = c.leader(2)
	}
	c.cut = func(from, to uint64) bool { return from == at && to == away || from == away && to == at }
	c.pass(3 * second)
	c.wantCodeAt(at, step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "new"}, "QUORUM_LOST")
	if _, exists := c.nodes[at].core.Meta.ByName["t"].Channel("new"); !exists {
		t.Error("the metadata lacks the channel")
	}
}
