package testcluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"pestle/faults/agent"
)

// Cut is a network partition between two sets of nodes. It lasts until Heal, also if a node
// restarts. Cuts may overlap.
type Cut struct {
	cluster *Cluster
	ref     int // identifies the cut to the agents
	a, b    []*Node

	healing sync.Mutex
	healed  bool
	dropped atomic.Int64
}

// Isolate cuts a node off from all other nodes. Clients still reach it.
func (c *Cluster) Isolate(ctx context.Context, n *Node) (*Cut, error) {
	if len(c.nodes) == 1 {
		return nil, errors.New("isolate a node: the cluster has no other node to cut it off from; use WithNodes(3), or pause the node")
	}
	return c.Partition(ctx, []*Node{n}, slices.DeleteFunc(c.Nodes(), func(other *Node) bool { return other == n }))
}

// Partition silently drops all packets between the nodes of a and the nodes of b, in both
// directions. It returns when the rules are in force on every node. Clients, and nodes that are
// on neither side, still reach all nodes.
func (c *Cluster) Partition(ctx context.Context, a, b []*Node) (*Cut, error) {
	cut := &Cut{cluster: c, a: slices.Clone(a), b: slices.Clone(b)}
	if err := cut.validate(); err != nil {
		return nil, fmt.Errorf("create %s: %w", cut, err)
	}
	c.mu.Lock()
	c.lastCut++
	cut.ref = c.lastCut
	c.cuts = append(c.cuts, cut)
	c.mu.Unlock()

	err := cut.send(ctx, func(n *Node) agent.Request {
		var peers []netip.Addr
		for _, peer := range c.nodes {
			if cut.separates(n, peer) {
				peers = append(peers, peer.ip)
			}
		}
		return agent.Request{Op: agent.Block, Ref: cut.ref, Peers: peers}
	})
	if err != nil {
		// Some agents may have installed their rules. One that cannot remove them is gone,
		// which err already says.
		_, _ = cut.Heal(context.WithoutCancel(ctx))
		return nil, fmt.Errorf("create %s: %w", cut, err)
	}
	return cut, nil
}

// Heal ends the partition, and returns the number of packets that it dropped. 0 means that it
// met no traffic. Cluster.WaitHealthy waits until the nodes have caught up. Healing a cut again
// changes nothing and returns the same number.
func (cut *Cut) Heal(ctx context.Context) (dropped int64, err error) {
	cut.healing.Lock()
	defer cut.healing.Unlock()
	if !cut.healed {
		if err := cut.send(ctx, func(*Node) agent.Request { return agent.Request{Op: agent.Lift, Ref: cut.ref} }); err != nil {
			return 0, fmt.Errorf("heal %s: %w", cut, err)
		}
		cut.healed = true
		c := cut.cluster
		c.mu.Lock()
		c.cuts = slices.DeleteFunc(c.cuts, func(other *Cut) bool { return other == cut })
		c.mu.Unlock()
	}
	return cut.dropped.Load(), nil
}

// String describes the cut, such as "the partition between [node 1] and [node 2 node 3]".
func (cut *Cut) String() string { return fmt.Sprintf("the partition between %v and %v", cut.a, cut.b) }

func (cut *Cut) validate() error {
	if len(cut.a) == 0 || len(cut.b) == 0 {
		return errors.New("each side needs at least one node")
	}
	both := slices.Concat(cut.a, cut.b)
	for i, n := range both {
		switch {
		case n == nil || n.cluster != cut.cluster:
			return errors.New("a node is nil, or belongs to another cluster")
		case slices.Contains(both[:i], n):
			return fmt.Errorf("%s is named twice", n)
		}
	}
	return nil
}

// separates reports whether x and y are on opposite sides of the cut.
func (cut *Cut) separates(x, y *Node) bool {
	return slices.Contains(cut.a, x) && slices.Contains(cut.b, y) || slices.Contains(cut.b, x) && slices.Contains(cut.a, y)
}

// send sends a request to the agent of every node of the cut, and adds up the dropped packets
// in their answers. An agent drops only incoming packets, so both sides take part.
func (cut *Cut) send(ctx context.Context, request func(*Node) agent.Request) error {
	ctx, cancel := context.WithTimeout(ctx, cut.cluster.settings.timeout)
	defer cancel()
	return firstError(each(slices.Concat(cut.a, cut.b), func(n *Node) error {
		answer, err := n.agent.Call(ctx, request(n))
		if err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
		for _, hits := range answer.Counters {
			cut.dropped.Add(hits.Packets)
		}
		return nil
	}))
}

// activeCuts returns the cuts that are not healed.
func (c *Cluster) activeCuts() []*Cut {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.cuts)
}
