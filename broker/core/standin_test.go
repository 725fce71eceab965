package core

import (
	"fmt"
	"strings"
	"testing"

	"pestle/broker/step"
)

// lagBehindFullDisk returns a cluster in which no node can create a file. The follower full lacks the last
// messages, and only the leader and the follower other have them.
func lagBehindFullDisk(t *testing.T, logBytes int64) (c *rigs, lead, full, other uint64) {
	c = newCluster(t, 3, step.Config{FileSize: 32 << 10, LogBytes: logBytes})
	c.publish(1, "OK", "first")
	lead = c.leader(1)
	full = c.other(lead)
	other = c.other(lead, full)
	c.consumer(lead, 0)
	c.nodes[full].hasScraps = true
	for c.nodes[lead].core.View(1).Last < c.nodes[full].core.View(1).Last+20 {
		c.nodes[full].noRoom = len(c.nodes[full].core.writer.Files) >= 2
		c.publish(lead, "OK", strings.Repeat("x", 1000))
	}
	for _, r := range c.nodes {
		r.noRoom = true
	}
	return c, lead, full, other
}

// journalBytes returns the size of all files on a node's disk.
func (r *rig) journalBytes() (size int64) {
	for _, f := range r.files() {
		size += f.Size
	}
	return size
}

// The follower gets the messages from the leader's log, or with a snapshot if that log is short.
func TestFullFollowerStandsInForANodeThatIsDown(t *testing.T) {
	for _, logBytes := range []int64{1 << 20, 1 << 10} {
		t.Run(fmt.Sprint("log of ", logBytes), func(t *testing.T) {
			c, lead, full, other := lagBehindFullDisk(t, logBytes)
			acked := c.nodes[lead].stats("t", "ch").Depth
			c.kill(other)
			c.pass(10 * second)
			c.kill(full)
			c.start(full) // It recovers the messages from the part that it has added to its file.
			c.pass(10 * second)
			if got := c.nodes[full].stats("t", "ch").Depth; got != acked {
				t.Fatalf("the follower has %d of the %d acknowledged messages", got, acked)
			}
			c.must(full, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
			c.pass(10 * second)
			c.publish(full, "OK", "again")
		})
	}
}

func TestFullFollowerKeepsItsFileSizeWhileAllNodesRun(t *testing.T) {
	c, _, full, _ := lagBehindFullDisk(t, 1<<20)
	before := c.nodes[full].journalBytes()
	c.pass(10 * second)
	if after := c.nodes[full].journalBytes(); after != before {
		t.Errorf("the journal has grown from %d to %d bytes", before, after)
	}
}

// A follower confirms nothing that it has not stored, so without any space left the cluster needs its third node.
func TestFollowerWithoutAnySpaceWaitsForTheNodeThatIsDown(t *testing.T) {
	c, lead, full, other := lagBehindFullDisk(t, 1<<20)
	c.nodes[full].hasScraps = false
	empty := step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"}
	c.kill(other)
	c.pass(10 * second)
	if reply := c.ask(lead, empty); reply.Code == "" {
		t.Fatal("the channel was emptied without a majority")
	}
	c.start(other)
	c.pass(10 * second)
	c.must(c.leader(1), empty)
	c.pass(20 * second)
	c.publish(full, "OK", "again")
}
