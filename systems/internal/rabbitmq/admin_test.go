package rabbitmq

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

func printedAs(text string) []byte {
	return fmt.Appendf(nil, `{ok, "%s"}`, base64.StdEncoding.EncodeToString([]byte(text)))
}

// fakeCluster is a cluster with one quorum queue, orders.a. It recognises the adapter's calls
// by the names of the Erlang functions in them.
type fakeCluster struct {
	systems.Cluster
	nodes     []systems.Node
	queue     group
	forgotten string
	log       []string
}

func newFakeCluster(nodes int) (*System, *fakeCluster) {
	c := &fakeCluster{}
	for i := 1; i <= nodes; i++ {
		n := systems.Node{Name: fmt.Sprint("broker-", i), Number: i, Endpoints: systems.Endpoints{Peer: "host:1"}}
		if c.nodes = append(c.nodes, n); i <= 3 {
			c.queue.Leader = "broker-1@host"
			c.queue.Replicas = append(c.queue.Replicas, replica{Node: nameOf(n), Leader: c.queue.Leader})
		}
	}
	s := New(target.Target{Kind: "rabbitmq", Nodes: 3}.Complete())
	s.UseCluster(c)
	s.call = c.call
	return s, c
}

func (c *fakeCluster) Members() []systems.Node      { return slices.Clone(c.nodes) }
func (c *fakeCluster) Workload() (string, []string) { return "orders", []string{"a"} }

func (c *fakeCluster) call(_ context.Context, on systems.Node, expression string) ([]byte, error) {
	var value any
	var named string
	var members []string
	for _, n := range c.nodes {
		if strings.Contains(expression, atom(nameOf(n))) {
			named = nameOf(n)
		}
		if nameOf(n) != c.forgotten {
			members = append(members, nameOf(n))
		}
	}
	switch has := func(function string) bool { return strings.Contains(expression, function) }; {
	case has("ra:members"):
		value = c.queue
	case has("rabbit_amqqueue:list"):
		value = []string{"orders.a"}
	case has("list_members"):
		value = members
	case has("add_member"):
		c.queue.Replicas = append(c.queue.Replicas, replica{Node: named, Leader: c.queue.Leader})
		c.log = append(c.log, "add "+brokerOf(named))
	case has("delete_member"):
		c.queue.Replicas = slices.DeleteFunc(c.queue.Replicas, func(r replica) bool { return r.Node == named })
		c.log = append(c.log, "delete "+brokerOf(named))
	case has("transfer_leadership"):
		c.queue.Leader = named
		c.log = append(c.log, "elect "+brokerOf(named))
	case has("rabbit:stop"):
		c.log = append(c.log, "stop "+on.Name)
	case has("forget_member"):
		c.forgotten = named
		c.log = append(c.log, "forget "+brokerOf(named))
	}
	text, err := json.Marshal(map[string]any{"value": value})
	return printedAs(string(text)), err
}

func TestReplicaChanges(t *testing.T) {
	for _, row := range []struct {
		action          string
		nodes, replicas int
		want            string
	}{
		{target.ActionReassign, 4, 3, "add broker-4, delete broker-1"},
		{target.ActionReassign, 3, 3, "elect broker-2"},
		{target.ActionSetReplicas, 3, 1, "delete broker-1, delete broker-3"},
		{target.ActionSetReplicas, 4, 4, "add broker-4"},
		{string(target.RemoveNode), 4, 3, "add broker-4, delete broker-1, stop broker-1, forget broker-1"},
		{string(target.RemoveNode), 3, 3, "delete broker-1, stop broker-1, forget broker-1"},
	} {
		s, c := newFakeCluster(row.nodes)
		done := false
		for range 6 {
			if row.action == string(target.RemoveNode) {
				done = s.ChangeComplete(t.Context(), c.nodes, systems.Change{Kind: target.RemoveNode, Node: c.nodes[0]})
			} else {
				done = s.ActionPending(t.Context(), systems.Action{Name: row.action, Topic: "orders", Replicas: row.replicas, Node: c.nodes[0], Members: c.nodes}) == ""
			}
		}
		if got := strings.Join(c.log, ", "); got != row.want || !done {
			t.Errorf("%s on %d nodes: done is %t after %q, want %q", row.action, row.nodes, done, got, row.want)
		}
	}
}

func TestAReplicaStaysWhileAnotherIsBehind(t *testing.T) {
	s, c := newFakeCluster(3)
	c.queue.Replicas[2].Error = "{error,noproc}"
	pending := s.ActionPending(t.Context(), systems.Action{Name: target.ActionSetReplicas, Topic: "orders", Replicas: 2, Node: c.nodes[0], Members: c.nodes})
	if len(c.log) > 0 || !strings.Contains(pending, "broker-3 is behind") {
		t.Errorf("it did %v, and waits because %q", c.log, pending)
	}
}

func TestLagging(t *testing.T) {
	s, c := newFakeCluster(3)
	c.queue = group{Leader: "a@h", Index: 9, Recorded: []string{"a@h", "e@h"}, Replicas: []replica{
		{Node: "a@h", Index: 12, Leader: "a@h"}, {Node: "b@h", Index: 8, Leader: "a@h"}, {Node: "c@h", Index: 99}, {Node: "d@h", Error: "{error,noproc}"},
	}}
	want := []systems.Lag{
		{Node: "b", Detail: "its replica of queue orders.a has applied index 8, and the leader 9"},
		{Node: "c", Detail: "its replica of queue orders.a does not follow the leader a"},
		{Node: "d", Detail: "its replica of queue orders.a does not answer: {error,noproc}"},
		{Node: "e", Detail: "its replica of queue orders.a is in the cluster's metadata, but not in the queue's Raft group"},
	}
	if got, err := s.Lagging(t.Context(), c.nodes, "orders"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestLaggingNamesTheBugOfReusedNames(t *testing.T) {
	s, c := newFakeCluster(3)
	c.queue.Replicas[1].Error = "{error,noproc}"
	s.deleted.Store("orders.a", true)
	if got, err := s.Lagging(t.Context(), c.nodes, "orders"); err != nil || len(got) != 1 || !strings.Contains(got[0].Detail, "issues/12366") {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestARetryWaitsForTheChangeInProgress(t *testing.T) {
	s, c := newFakeCluster(3)
	var calls atomic.Int64
	finish := make(chan struct{})
	s.call = func(context.Context, systems.Node, string) ([]byte, error) {
		calls.Add(1)
		<-finish
		return printedAs(`{"error":"not_permitted"}`), nil
	}
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.change(expired, c.nodes[0], "slow()"); !errors.Is(err, context.Canceled) {
		t.Errorf("the first attempt returned %v", err)
	}
	close(finish)
	if err := s.change(t.Context(), c.nodes[1], "slow()"); err == nil || err.Error() != "broker-1: not_permitted" || calls.Load() != 1 {
		t.Errorf("the retry returned %v after %d calls", err, calls.Load())
	}
}

// The initial nodes must not wait for spare nodes, which start much later.
func TestPeersOf(t *testing.T) {
	at := systems.Site{Nodes: []systems.Node{{Number: 1}, {Number: 2}, {Number: 3, Spare: true}, {Number: 4, Spare: true}}}
	for i, want := range []int{2, 2, 3, 4} {
		if got := len(peersOf(at.Nodes[i], at)); got != want {
			t.Errorf("node %d has %d peers, want %d", i+1, got, want)
		}
	}
}

func FuzzDecodeResult(f *testing.F) {
	f.Add(printedAs(`{"value":{"leader":"a@h","replicas":[{"node":"a@h"}]}}`))
	f.Add([]byte(`{error, "syntax error"}`))
	f.Fuzz(func(t *testing.T, output []byte) {
		var g group
		switch err := decodeResult(output, &g); {
		case err == nil && !printed.Match(output):
			t.Errorf("%q was accepted", output)
		case len(g.Replicas) > len(output):
			t.Errorf("%d bytes gave %d replicas", len(output), len(g.Replicas))
		}
	})
}

func TestCanUpgrade(t *testing.T) {
	for path, want := range map[[2]string]bool{
		{"3.9.9", "3.10.8"}: true, {"3.10.8", "3.12.13"}: false, {"3.12.13", "3.13.7"}: true, {"3.12.13", "4.1.3"}: false,
		{"3.13.7", "4.2.5"}: true, {"4.1.3", "4.3.0"}: false, {"4.2.4", "4.2.5"}: true,
	} {
		if got := new(System).CanUpgrade(path[0], path[1]); got != want {
			t.Errorf("%v: got %t", path, got)
		}
	}
}

func TestAQueueGetsTheLeaderThatIsAskedFor(t *testing.T) {
	s, c := newFakeCluster(3)
	if err := s.MoveLeader(t.Context(), c.nodes[2], "orders", nil); err != nil || c.queue.Leader != nameOf(c.nodes[2]) {
		t.Errorf("%s leads: %v", c.queue.Leader, err)
	}
}
