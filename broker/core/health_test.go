package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/stopcheck"
	"pestle/broker/step"
)

// canStop asks the node at whether another node can stop, as GET /can-stop does.
func (c *rigs) canStop(at, node uint64) (err error) {
	asked, check := c.nodes[at].core, stopcheck.Check{Node: node}
	for after, tries := asked.Ticks, 0; tries < 6; tries++ {
		reports := asked.Survey(after)
		if err = check.Decide(reports); err == nil {
			break
		}
		c.pass(50 * step.Millisecond)
	}
	return err
}

func TestNodeCanStopOnlyWhileTheOthersHaveCaughtUp(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	want := func(at, node uint64, reason string) {
		t.Helper()
		if err := c.canStop(at, node); (err == nil) != (reason == "") || err != nil && !strings.Contains(err.Error(), reason) {
			t.Fatalf("node %d about node %d: got %v, want %q", at, node, err, reason)
		}
	}
	want(2, 2, "")
	c.kill(3)
	want(2, 2, "MAJORITY_AT_RISK") // at once: the earlier responses do not count
	c.pass(3 * second)
	want(2, 2, "node 3 does not respond")
	want(2, 3, "")

	c.fill(1, "t", 200, 500)
	c.carry = func(_ uint64, told []step.Effect) []step.Effect { // node 3 gets everything but the messages
		return slices.DeleteFunc(told, func(e step.Effect) bool { return e.Node == 3 && len(e.Data) > 2000 })
	}
	c.start(3)
	c.pass(2 * second)
	want(2, 2, "node 3 has not caught up")
	want(3, 1, "node 3 has not caught up")
	want(3, 3, "")
	c.carry = nil
	c.pass(10 * second)
	want(2, 2, "")

	c.cut = func(from, to uint64) bool { return from+to == 5 }
	c.pass(10 * second)
	want(1, 1, "MAJORITY_AT_RISK")
}

func TestNodeWithoutAMajorityIsNotReady(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	n := c.nodes[1].core
	if why, refusals := n.Unready(), n.Stats().Refusals; why != "" || refusals != (step.Refusals{}) {
		t.Fatalf("a healthy node: %q, %+v", why, refusals)
	}
	c.kill(2)
	c.kill(3)
	c.pass(5 * second)
	c.publish(1, "E_PUB_FAILED", "second")
	st := n.Stats()
	if !strings.Contains(n.Unready(), "majority") || !st.Refusals.NoMajority {
		t.Errorf("got %q and %+v", n.Unready(), st.Refusals)
	}
}

func TestFullDisksRefusePublishesButStayReady(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannels("t", "ch")
	for id := range uint64(3) {
		c.nodes[id+1].noRoom = true
	}
	for n := 0; c.ask(1, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{make([]byte, 1000)}}).Code != "DISK_FULL"; n++ {
		if n > 1000 {
			t.Fatal("no publish is refused")
		}
	}
	c.pass(5 * second)
	for id := range uint64(3) {
		n := c.nodes[id+1].core
		if st := n.Stats(); n.Unready() != "" || !st.DiskFull || !st.Refusals.DiskFull {
			t.Errorf("node %d: %q, %v, %+v", id+1, n.Unready(), st.DiskFull, st.Refusals)
		}
	}
	if err := c.canStop(1, 1); err != nil {
		t.Errorf("a node cannot be stopped to grow its disk: %v", err)
	}
}
