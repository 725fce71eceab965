package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

func TestFlagsThatContradictTheJournalStopTheStart(t *testing.T) {
	for _, test := range []struct {
		name  string
		nodes int
		set   func(*step.Config)
		want  string // part of the error; empty if the node must start
	}{
		{"one node with a list of three", 1, func(c *step.Config) { c.Cluster = members(1, 2, 3) }, "pestle cluster add 2 --address node-2"},
		{"one node joins another cluster", 1, func(c *step.Config) { c.Cluster, c.Join = members(1, 2, 3), true }, "joins with an empty data directory"},
		{"three nodes with a list of five", 3, func(c *step.Config) { c.Cluster = members(1, 2, 3, 4, 5) }, "pestle cluster add 4"},
		{"three nodes with a list of two", 3, func(c *step.Config) { c.Cluster = members(1, 2) }, "pestle cluster remove 3"},
		{"three nodes without a list", 3, func(c *step.Config) { c.Cluster = nil }, "Start with --cluster 1=node-1,2=node-2,3=node-3"},
		{"other data groups", 3, func(c *step.Config) { c.DataGroups = 8 }, "--data-groups is 8, but the data directory was created with 2"},
		{"other cluster number", 3, func(c *step.Config) { c.ClusterNumber = 2 }, "--cluster-number is 2, but the data directory belongs to a cluster with the number 0"},
		{"other node ID", 3, func(c *step.Config) { c.Node = 2 }, "start with --node-id 1"},
		{"default data groups", 3, func(c *step.Config) { c.DataGroups, c.DefaultGroups = 4, true }, ""},
		{"one node without a list", 1, func(c *step.Config) { c.Cluster = nil }, ""},
		{"another order", 3, func(c *step.Config) { c.Cluster = members(3, 1, 2) }, ""},
		{"--join on a member", 3, func(c *step.Config) { c.Cluster, c.Join = members(1, 2), true }, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(t, test.nodes, step.Config{DataGroups: 2})
			c.publish(1, "OK", "a")
			c.kill(1)
			r := c.disks[1]
			original := r.cfg
			test.set(&r.cfg)
			r.fx.Reset()
			err := r.tryStart()
			if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
				t.Fatalf("got %v, want %q", err, test.want)
			}
			if err != nil && len(r.fx.List) > 0 {
				t.Errorf("the refused start has effects: %+v", r.fx.List)
			}
			r.kill()
			original.Salt = r.cfg.Salt
			r.cfg = original
			c.start(1)
			c.pass(3 * second)
			c.publish(1, "OK", "b")
		})
	}
}

func TestFoundersWithDifferentFlagsFormNoCluster(t *testing.T) {
	moved := members(1, 2, 3)
	moved[0].Address = "elsewhere"
	for name, test := range map[string]struct {
		odd  step.Config
		want string
	}{
		"data groups":   {step.Config{DataGroups: 4, Cluster: members(1, 2, 3)}, "peer has a different --data-groups"},
		"number":        {step.Config{DataGroups: 2, ClusterNumber: 1, Cluster: members(1, 2, 3)}, "peer has a different --cluster-number"},
		"one node more": {step.Config{DataGroups: 2, Cluster: members(1, 2, 3, 4)}, "peer has a different --cluster"},
		"an address":    {step.Config{DataGroups: 2, Cluster: moved}, "peer has a different --cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 0, step.Config{DataGroups: 2, Cluster: members(1, 2, 3)})
			c.boot(1, c.cfg)
			c.boot(2, c.cfg)
			c.boot(3, test.odd)
			c.pass(5 * second)
			for id, r := range c.nodes {
				if r.core.TakesPart() || !r.logged(test.want) || !strings.Contains(r.core.Stats().Health, test.want) || len(r.logs) > 5 {
					t.Errorf("node %d: takes part: %t; log: %q", id, r.core.TakesPart(), r.logs)
				}
			}
			c.kill(3)
			c.disks[3].cfg.DataGroups = 3
			if err := c.disks[3].tryStart(); err == nil || !strings.Contains(err.Error(), "empty its data directory") {
				t.Errorf("restart with other flags: %v", err)
			}
			c.boot(3, c.cfg)
			c.pass(3 * second)
			c.publish(3, "OK", "a")
			c.same()
		})
	}
}

// Four of the five initial members start the cluster. The fifth has different flags and is
// not admitted.
func TestLateFounderWithDifferentFlagsStaysOut(t *testing.T) {
	c := newCluster(t, 0, step.Config{DataGroups: 2, Cluster: members(1, 2, 3, 4, 5)})
	for id := uint64(1); id <= 4; id++ {
		c.boot(id, c.cfg)
	}
	c.pass(3 * second)
	odd := c.cfg
	odd.DataGroups = 1
	r := c.boot(5, odd)
	c.pass(3 * second)
	if r.core.TakesPart() || !r.logged("different --data-groups peer=1 address=node-1 data_groups=1 peer_data_groups=2") {
		t.Errorf("takes part: %t; log: %q", r.core.TakesPart(), r.logs)
	}
	c.boot(5, c.cfg)
	c.pass(3 * second)
	c.publish(5, "OK", "a")
}

func TestJoiningNodeWithOtherDataGroupsExits(t *testing.T) {
	c := newCluster(t, 1, step.Config{DataGroups: 2})
	c.cfg.DataGroups = 3
	r := c.bootJoining(2, 1)
	c.ask(1, addRequest(2))
	c.pass(second)
	if !strings.Contains(r.exited, "--data-groups is 3, but the cluster of node 1 has 2") {
		t.Fatalf("exited: %q", r.exited)
	}
	c.kill(2)
	r.cfg.DefaultGroups = true
	c.start(2)
	c.change(1, addRequest(2))
}

// Empty nodes that list a running node without --join neither take it over nor follow it.
func TestNewFoundersDoNotCaptureARunningNode(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.publish(1, "OK", "old")
	for id := uint64(2); id <= 3; id++ {
		c.boot(id, step.Config{Cluster: members(1, 2, 3)})
	}
	c.pass(11 * second)
	if r := c.nodes[2]; r.core.TakesPart() || !r.logged("waiting for other nodes to accept this node peers=1") {
		t.Errorf("node 2 takes part: %t; log: %q", r.core.TakesPart(), r.logs)
	}
	if !c.nodes[1].logged("use --join and pestle cluster add") {
		t.Errorf("log of node 1: %q", c.nodes[1].logs)
	}
	wantBodies(t, c.finishAll(c.consumer(1, 10)), "old")
}

// The first node of a grown cluster loses its data and restarts with its original flags,
// which list only itself. It must not serve as a new single broker.
func TestWipedFirstNodeDoesNotRunAlone(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	for id := uint64(2); id <= 3; id++ {
		c.bootJoining(id, 1)
		c.change(1, addRequest(id))
	}
	c.kill(1)
	r := c.boot(1, c.cfg)
	c.pass(3 * second)
	if why := r.core.Quarantined(); !strings.Contains(why, "pestle cluster replace 1") {
		t.Errorf("quarantine: %q", why)
	}
	c.publish(1, "E_PUB_FAILED", "refused")
	c.publish(2, "OK", "a")
}

// Earlier releases formed a cluster even if the nodes' member lists spelled the addresses
// differently. Each node of such a cluster has derived a different cluster ID. The cluster
// must keep working and be able to grow.
func TestClusterWithSeveralIDsKeepsWorking(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	for id, r := range c.nodes {
		r.core.peers.Identity.Cluster += id
		r.core.writer.PutUrgent(r.core.peers.Identity.Record())
	}
	c.publish(1, "OK", "a")
	c.restartAll()
	c.bootJoining(4, 1, 2, 3)
	c.change(1, addRequest(4))
	c.publish(4, "OK", "b")
	c.same()
}

// routeByAddress makes frames arrive only if the sender knows the address that the receiver
// is configured with. Like the real server, it reports to the sender which address worked.
func (c *rigs) routeByAddress() {
	c.carry = func(from uint64, told []step.Effect) (arrive []step.Effect) {
		for _, e := range told {
			to := c.nodes[e.Node]
			if to == nil {
				continue
			}
			at := slices.IndexFunc(to.cfg.Cluster, func(m step.Member) bool { return m.ID == e.Node })
			if address := to.cfg.Cluster[at].Address; e.Text == address || slices.Contains(e.Others, address) {
				c.nodes[from].core.peers.Reached(e.Node, address)
				arrive = append(arrive, e)
			}
		}
		return arrive
	}
}

func TestAddressesChange(t *testing.T) {
	for _, level := range []uint8{1, 2} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			c := newCluster(t, 3, step.Config{InitialLevel: level})
			c.routeByAddress()
			list := members(1, 2, 3)
			check := func() {
				t.Helper()
				c.pass(3 * second)
				for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
					c.publish(id, "OK", "a")
					if got := cluster.FormatMembers(c.nodes[id].core.Stats().Cluster); got != cluster.FormatMembers(list) && level > 1 {
						t.Errorf("node %d reports %s, want %s", id, got, cluster.FormatMembers(list))
					}
				}
				c.same()
			}
			for id := uint64(1); id <= 3; id++ { // Change the addresses one node at a time; the other nodes keep their flags.
				c.kill(id)
				list[id-1].Address = fmt.Sprint("moved-", id)
				c.disks[id].cfg.Cluster = slices.Clone(list)
				c.start(id)
				check()
			}
			c.restartAll()
			check()
			if got := c.nodes[1].core.Meta.Member(3).Address; (got == "moved-3") != (level > 1) {
				t.Errorf("the metadata has the address %q", got)
			}
			for i := range list { // Change all addresses at once.
				c.kill(list[i].ID)
				list[i].Address = fmt.Sprint("moved-again-", list[i].ID)
			}
			for _, m := range list {
				c.disks[m.ID].cfg.Cluster = list
				c.start(m.ID)
			}
			check()
		})
	}
}

// A node may listen on an address at which the others cannot reach it, as in a container.
// That address must not displace the working one.
func TestUnreachableOwnAddressIsNotRecorded(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.boot(2, step.Config{Join: true, Cluster: append(members(1), step.Member{ID: 2, Address: "private"})})
	c.carry = func(from uint64, told []step.Effect) []step.Effect {
		if from == 2 {
			return told
		}
		c.nodes[1].core.peers.Reached(2, "node-2")
		return slices.DeleteFunc(told, func(e step.Effect) bool { return e.Text != "node-2" && !slices.Contains(e.Others, "node-2") })
	}
	c.change(1, addRequest(2))
	c.restartAll()
	c.publish(2, "OK", "a")
	if got := c.nodes[1].core.Meta.Member(2).Address; got != "node-2" {
		t.Errorf("the metadata has the address %q", got)
	}
}

func TestJoiningNodeTakesTheNumberOfItsCluster(t *testing.T) {
	c := newCluster(t, 1, step.Config{ClusterNumber: 5})
	c.cfg.ClusterNumber = 6
	r := c.bootJoining(2, 1)
	c.ask(1, addRequest(2))
	c.pass(second)
	if !strings.Contains(r.exited, "--cluster-number is 6, but the cluster of node 1 has the number 5") {
		t.Fatalf("exited: %q", r.exited)
	}
	c.kill(2)
	r.cfg.ClusterNumber = 0
	c.start(2)
	c.change(1, addRequest(2))
	if got := c.nodes[2].core.Stats().Number; got != 5 {
		t.Errorf("the new node has the number %d", got)
	}
}
