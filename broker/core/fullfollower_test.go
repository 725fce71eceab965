package core

import (
	"strings"
	"testing"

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
