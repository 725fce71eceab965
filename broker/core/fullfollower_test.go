package core

import (
	"strconv"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

func TestFullFollowerRefusesPublishesAndRecovers(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	leader := c.topicLeader()
	at := c.other(leader)
	full := c.nodes[at]
	for range 200 {
		full.noRoom = len(full.disk) >= 2
		c.must(leader, publishing(0, strings.Repeat("x", 1000)))
	}
	c.pass(3 * second)
	c.wantCodeAt(at, publishing(0, "refused"), "DISK_FULL")
	if n := c.partitionsAt(leader)[0].Next; n != 200 || full.core.Unready() == "" || !full.core.refusals().DiskFull {
		t.Errorf("%d of 200 messages are stored; the node reports %q and %+v", n, full.core.Unready(), full.core.refusals())
	}
	c.must(leader, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	if c.pass(5 * second); full.core.health() != "OK" {
		t.Fatal(full.core.health())
	}
	c.must(at, publishing(0, "accepted"))
	c.wantConsistent()
}

// withManyKeys returns a cluster whose topic has the given number of idempotency keys, and a follower of
// that topic.
func withManyKeys(t *testing.T, keys int) (c *rigs, full *rig) {
	c = newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	c.publishKeys(0, keys)
	c.must(c.topicLeader(), step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	return c, c.nodes[c.other(c.topicLeader(), c.leader(0))]
}

func (c *rigs) publishKeys(from, count int) {
	for i := range count {
		q := publishing(0, "x")
		q.Extension = &nsq.Extension{IdempotencyKey: strconv.Itoa(from + i)}
		c.must(c.topicLeader(), q)
	}
}

// fillDisk publishes until a node has two journal files, cannot create a third, and has stopped following.
func (c *rigs) fillDisk(full *rig) {
	for range 250 {
		full.noRoom = len(full.core.writer.Files) >= 2
		c.must(c.topicLeader(), publishing(0, strings.Repeat("x", 1000)))
	}
	c.pass(3 * second)
	if !full.core.refusals().DiskFull {
		c.t.Fatal("the disk is not full")
	}
}

func TestFullFollowerKeepsRoomForItsKeys(t *testing.T) {
	c, full := withManyKeys(t, 700) // they take more than a quarter of a journal file
	c.fillDisk(full)
	c.must(c.topicLeader(), step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	c.pass(5 * second)
	full.noRoom = len(full.disk) >= 2
	c.pass(2 * second)
	if full.core.health() != "OK" {
		t.Fatal(full.core.health())
	}
	c.wantConsistent()
}

// The oldest file has a message of another topic, which the node must move to free its disk.
func TestFullFollowerSpendsNoRoomOnASnapshotThatCannotFit(t *testing.T) {
	c, full := withManyKeys(t, 0)
	c.createChannel("quiet", "ch")
	quiet := publishing(0, strings.Repeat("q", 4000))
	quiet.Topic = "quiet"
	c.must(c.topicLeader(), quiet)
	c.fillDisk(full)
	room := full.core.writer.Room()
	c.createChannel("t", "later") // The leader sends a full follower a snapshot after any entry but a publish.
	c.pass(10 * second)
	if full.points[step.PointSnapshotReceived] == 0 || full.core.writer.Room() < room-2000 {
		t.Errorf("after %d snapshots, %d of %d bytes are left", full.points[step.PointSnapshotReceived], full.core.writer.Room(), room)
	}
	c.must(c.topicLeader(), step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	if c.pass(10 * second); full.core.health() != "OK" {
		t.Fatal(full.core.health())
	}
	c.wantConsistent()
}

func TestSnapshotThatCannotFitHoldsUpNoOtherGroup(t *testing.T) {
	c, full := withManyKeys(t, 0)
	c.fillDisk(full)
	c.publishKeys(0, 1500)
	c.must(c.topicLeader(), step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	c.pass(15 * second)
	c.must(c.leader(0), step.Request{Kind: step.ReqCreateTopic, Topic: "later"})
	c.pass(second)
	if full.core.Meta.ByName["later"] == nil {
		t.Error("the node does not follow the metadata")
	}
	full.noRoom = false
	c.pass(5 * second)
	if full.core.health() != "OK" {
		t.Fatal(full.core.health())
	}
	c.wantConsistent()
}
