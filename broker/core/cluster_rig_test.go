package core

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/history/random"
)

// seededReader is the source of randomness for Raft's election timeouts. It yields the same
// bytes in every run of a test.
type seededReader struct{ *random.Stream }

func (c seededReader) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(c.Uint64())
	}
	return len(p), nil
}

// Copies of unexported constants of package consensus.
const (
	gatheredShare = 16
	pieceBytes    = 1 << 17
	pieceMessages = 512
	pieceShare    = 8
	resendBytes   = 1 << 20
)

// rigs is an in-memory test cluster. Frames arrive in the order in which they were sent,
// unless one of the hooks c.cut and c.carry interferes.
type rigs struct {
	t     testing.TB
	nodes map[uint64]*rig // Running nodes, by ID.
	cfg   step.Config
	now   step.Time
	cut   func(from, to uint64) bool                          // Reports whether frames on a link are dropped; nil drops none.
	twice bool                                                // Deliver every frame twice.
	carry func(from uint64, told []step.Effect) []step.Effect // Returns the frames to deliver now, in order; nil delivers all.
	disks map[uint64]*rig                                     // Every node ever created, including stopped ones, by ID.
	over  func() bool                                         // If set, the nodes stop working once it returns true.
	salt  uint64
}

func newCluster(t testing.TB, n int, cfg step.Config) *rigs {
	c := &rigs{t: t, nodes: map[uint64]*rig{}, disks: map[uint64]*rig{}, cfg: cfg, now: step.Time{Mono: 1e9, Wall: 1_700_000_000e9}}
	for id := uint64(1); id <= uint64(n); id++ {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: id, Address: fmt.Sprintf("node-%d", id)})
	}
	for id := uint64(1); id <= uint64(n); id++ {
		c.boot(id, c.cfg)
	}
	c.pass(3 * second)
	return c
}

// boot creates a new node with an empty disk and starts it.
func (c *rigs) boot(id uint64, cfg step.Config) *rig {
	r := c.add(id, cfg)
	r.start()
	return r
}

// add creates a new node with an empty disk but does not start it.
func (c *rigs) add(id uint64, cfg step.Config) *rig {
	if c.salt == 0 { // Seed the randomness when the first node is added.
		rand.Reader = seededReader{random.New(1)}
	}
	cfg.Node = id
	if cfg.FileSize == 0 {
		cfg.FileSize = 64 << 10
	}
	c.salt += 1000
	cfg.Salt = c.salt
	r := &rig{
		t: c.t, cfg: cfg, now: c.now, disk: map[uint64]*diskFile{},
		clients: map[step.ConnID]*connection{}, replies: map[step.RequestID]*step.Reply{},
	}
	c.nodes[id], c.disks[id] = r, r
	return r
}

// kill terminates a node as SIGKILL would. The start method restarts it.
func (c *rigs) kill(id uint64) {
	c.nodes[id].kill()
	c.nodes[id].outbox = nil
	delete(c.nodes, id)
}

func (c *rigs) start(id uint64) *rig {
	c.t.Helper()
	r := c.disks[id]
	r.now, r.outbox = c.now, nil
	c.nodes[id] = r
	r.start()
	return r
}

// runningIDs returns the IDs of the running nodes in order. The rig calls it at every step, so
// it avoids the allocations of slices.Sorted.
func (c *rigs) runningIDs() []uint64 {
	ids := make([]uint64, 0, 8)
	for id := range c.nodes {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// settle runs all nodes and delivers their frames until no work is left.
func (c *rigs) settle() {
	c.t.Helper()
	for n := 0; ; n++ {
		if n > 1_000_000 {
			c.t.Fatal("the cluster does not come to rest")
		}
		moved := false
		for _, id := range c.runningIDs() {
			r := c.nodes[id]
			for !(c.over != nil && c.over()) && r.work() {
				moved = true
			}
			told := r.outbox
			r.outbox = nil
			if c.carry != nil {
				told = c.carry(id, told)
			}
			for _, e := range told {
				to := c.nodes[e.Node]
				if to == nil || c.cut != nil && c.cut(id, e.Node) {
					continue
				}
				moved = true
				to.step(step.Event{Kind: step.EvTold, Data: e.Data})
				if c.twice {
					to.step(step.Event{Kind: step.EvTold, Data: e.Data})
				}
			}
		}
		if !moved {
			return
		}
	}
}

// pass advances the time of all nodes by ns, running every deadline on the way.
func (c *rigs) pass(ns int64) {
	c.t.Helper()
	end := c.now.Mono + ns
	for {
		c.settle()
		next := end
		for _, id := range c.runningIDs() {
			if due, ok := c.nodes[id].core.NextDeadline(); ok && c.nodes[id].exited == "" && !c.nodes[id].stopped {
				next = min(next, max(due, c.now.Mono))
			}
		}
		stride := next - c.now.Mono
		c.now.Mono, c.now.Wall = next, c.now.Wall+stride
		for _, id := range c.runningIDs() {
			r := c.nodes[id]
			r.now = c.now
			if due, ok := r.core.NextDeadline(); ok && due <= next && r.exited == "" && !r.stopped {
				r.step(step.Event{Kind: step.EvTimer})
			}
		}
		if next >= end {
			c.settle()
			return
		}
	}
}

// leader returns the ID of a group's leader. It fails the test if there is none.
func (c *rigs) leader(group uint32) uint64 {
	c.t.Helper()
	for _, id := range c.runningIDs() {
		if c.nodes[id].core.View(group).Leads {
			return id
		}
	}
	c.t.Fatalf("nobody leads group %d", group)
	return 0
}

func (c *rigs) other(than ...uint64) uint64 {
	for _, id := range c.runningIDs() {
		if !slices.Contains(than, id) {
			return id
		}
	}
	return 0
}

// publish publishes each body at a node and checks that the response starts with want.
func (c *rigs) publish(at uint64, want string, bodies ...string) {
	c.t.Helper()
	p := c.nodes[at].dial()
	for _, b := range bodies {
		p.Publish("t", []byte(b))
		c.pass(100 * step.Millisecond)
		if got := strings.Join(p.got(), " "); !strings.HasPrefix(got, want) || want == "" && got != "" {
			c.t.Errorf("publish %q at node %d: %q, want %q", b, at, got, want)
		}
	}
}

// consumer connects to a node and subscribes to channel ch of topic t.
func (c *rigs) consumer(at uint64, ready int64) *connection {
	cl := c.nodes[at].dial()
	cl.Subscribe("t", "ch")
	cl.Ready(ready)
	c.pass(100 * step.Millisecond)
	return cl
}

func (c *rigs) finishAll(cl *connection) (bodies []string) {
	for {
		list := cl.deliveries()
		if len(list) == 0 {
			c.pass(100 * step.Millisecond)
			return bodies
		}
		for _, n := range list {
			bodies = append(bodies, string(n.Body))
			cl.Finish(n.ID)
		}
		c.settle()
	}
}

// same checks that all running nodes have applied the same entries and hold the same state.
func (c *rigs) same() {
	c.t.Helper()
	ids := c.runningIDs()
	first := c.nodes[ids[0]].core
	for _, id := range ids[1:] {
		for g := range first.GroupCount() {
			a, b := first.View(uint32(g)), c.nodes[id].core.View(uint32(g))
			if a.Applied != b.Applied || a.Chain != b.Chain {
				c.t.Errorf("group %d: node %d has %d %x, node %d has %d %x", g, ids[0], a.Applied, a.Chain, id, b.Applied, b.Chain)
			}
			if first.State(uint32(g), c.nodes[ids[0]].peek) != c.nodes[id].core.State(uint32(g), c.nodes[id].peek) {
				c.t.Errorf("group %d: nodes %d and %d hold something else", g, ids[0], id)
			}
		}
	}
}
