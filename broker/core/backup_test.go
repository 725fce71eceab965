package core

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/backup"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// tryBackup takes a backup from a node. Like the server, it retries failed requests for a
// while. The callback, if not nil, runs before each request.
func (c *rigs) tryBackup(at uint64, origin backup.Origin, before func(step.Request)) ([]byte, error) {
	var out bytes.Buffer
	err := backup.Take(func(q step.Request) (step.Reply, error) {
		if before != nil {
			before(q)
		}
		for r, deadline := c.nodes[at], c.now.Mono+10*second; ; c.pass(100 * step.Millisecond) {
			r.request(q)
			id := r.lastReq
			for c.settle(); r.replies[id] == nil; {
				c.pass(10 * step.Millisecond)
			}
			if reply := r.replies[id]; reply.Code == "" {
				return *reply, nil
			} else if c.now.Mono > deadline || reply.Code == step.CodeInterrupted {
				return *reply, errors.New(reply.Code + ": " + reply.Text)
			}
		}
	}, origin, &out)
	return out.Bytes(), err
}

func (c *rigs) backup(at uint64, before func(step.Request)) []byte {
	c.t.Helper()
	data, err := c.tryBackup(at, backup.Origin{}, before)
	if err != nil {
		c.t.Fatal(err)
	}
	return data
}

// atCopy returns a backup callback that runs the given function just before the backup's
// n-th request for messages.
func atCopy(n int, do func()) func(step.Request) {
	return func(q step.Request) {
		if q.Kind == step.ReqCopy {
			if n--; n == 0 {
				do()
			}
		}
	}
}

func inspect(t testing.TB, data []byte) *backup.Contents {
	t.Helper()
	contents, err := backup.Inspect(bytes.NewReader(data), func(int64, int64) {})
	if err != nil {
		t.Fatal(err)
	}
	return contents
}

// restored starts a new cluster that has one node for each backup. A nil backup stands for a
// node with an empty disk.
func (c *rigs) restored(backups ...[]byte) *rigs {
	c.t.Helper()
	return c.restoredWith(step.Config{}, backups...)
}

func (c *rigs) restoredWith(cfg step.Config, backups ...[]byte) *rigs {
	c.t.Helper()
	to := &rigs{t: c.t, cfg: cfg, nodes: map[uint64]*rig{}, disks: map[uint64]*rig{}, now: c.now, salt: c.salt + 1e6}
	for i := range backups {
		to.cfg.Cluster = append(to.cfg.Cluster, step.Member{ID: uint64(i + 1), Address: fmt.Sprintf("node-%d", i+1)})
	}
	for i, data := range backups {
		r := to.add(uint64(i+1), to.cfg)
		if data != nil {
			r.restore(data)
		}
		r.start()
	}
	to.pass(3 * second)
	return to
}

// restore fills the test node's empty disk from a backup.
func (r *rig) restore(data []byte) {
	r.t.Helper()
	restoration, err := inspect(r.t, data).Restoration(r.cfg)
	if err == nil {
		err = restoration.Run(bytes.NewReader(data), func(at journal.Position, data []byte) error {
			if at.Offset == 0 {
				r.disk[at.File] = &diskFile{}
			}
			f := r.disk[at.File]
			f.cached = append(f.cached, data...)
			return nil
		}, func(int64, int64) {})
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// subscribe subscribes to a channel at the leader of its topic.
func (c *rigs) subscribe(topic, channel string, ready int64) *connection {
	c.t.Helper()
	t := c.nodes[c.leader(0)].core.Meta.ByName[topic]
	if t == nil {
		c.t.Fatalf("there is no topic %s", topic)
	}
	cl := c.nodes[c.leader(t.Group)].dial()
	cl.Subscribe(topic, channel)
	cl.Ready(ready)
	c.pass(100 * step.Millisecond)
	return cl
}

// drain finishes the available messages of a channel and returns their bodies.
func (c *rigs) drain(topic, channel string) []string {
	c.t.Helper()
	cl := c.subscribe(topic, channel, 500)
	defer c.settle()
	defer cl.hangUp()
	return c.finishAll(cl)
}

// fill publishes n messages of about size bytes and returns their bodies.
func (c *rigs) fill(at uint64, topic string, n, size int) (bodies []string) {
	c.t.Helper()
	for i := range n {
		bodies = append(bodies, fmt.Sprintf("%s %d %s", topic, i, strings.Repeat("x", size)))
	}
	for batch := range slices.Chunk(bodies, 10) {
		q := step.Request{Kind: step.ReqPublish, Topic: topic}
		for _, body := range batch {
			q.Bodies = append(q.Bodies, []byte(body))
		}
		c.manage(at, q)
	}
	return bodies
}

func (c *rigs) createChannels(topic string, channels ...string) {
	c.t.Helper()
	c.manage(c.other(), step.Request{Kind: step.ReqCreateTopic, Topic: topic})
	for _, name := range channels {
		c.manage(c.other(), step.Request{Kind: step.ReqCreateChannel, Topic: topic, Channel: name})
	}
}

func TestBackupKeepsDeliveryState(t *testing.T) {
	testsize.Large(t)
	for _, size := range [][3]int{{3, 1, 2}, {1, 3, 1}, {3, 5, 1}, {3, 3, 3}} {
		t.Run(fmt.Sprintf("from %d nodes to %d at level %d", size[0], size[1], size[2]), func(t *testing.T) {
			c := newCluster(t, size[0], step.Config{DataGroups: 3, InitialLevel: uint8(size[2])})
			c.createChannels("t", "ch", "paused")
			c.createChannels("held", "ch")
			c.manage(1, step.Request{Kind: step.ReqPause, Topic: "t", Channel: "paused"})
			c.manage(1, step.Request{Kind: step.ReqPause, Topic: "held"})
			c.subscribe("t", "tail#ephemeral", 0)
			held, backlog := c.fill(1, "held", 3, 0), c.fill(1, "no-channel", 300, 1000)
			c.publish(1, "OK", "finished", "requeued", "in flight", "also finished")
			c.manage(1, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("deferred")}, DeferMS: 120_000})
			cl := c.subscribe("t", "ch", 4)
			before := cl.deliveries()
			cl.Finish(before[0].ID)
			cl.Requeue(before[1].ID, 60_000)
			cl.Finish(before[3].ID)
			c.pass(second)

			data := c.backup(uint64(size[0]), nil)
			summary := inspect(t, data).Summary()
			if got := fmt.Sprint(summary.Messages, summary.Level, summary.Topics); got != fmt.Sprintf(
				"308 %d [{t false 5 [{ch false 3} {paused true 5}]} {held true 3 [{ch false 3}]} {no-channel false 300 []}]", size[2]) {
				t.Errorf("the summary is %s", got)
			}
			c.now.Wall += 30 * second // The restore happens half a minute later.
			to := c.restored(slices.Repeat([][]byte{data}, size[1])...)
			cl = to.subscribe("t", "ch", 10)
			next := func(after int64, old nsq.Notice, attempts uint16) {
				t.Helper()
				to.pass(after)
				got := cl.deliveries()
				if len(got) != 1 || got[0].ID != old.ID || got[0].Timestamp != old.Timestamp || got[0].Attempts != attempts || !bytes.Equal(got[0].Body, old.Body) {
					t.Fatalf("got %+v, want attempt %d of %+v", got, attempts, old)
				}
				cl.Finish(got[0].ID)
			}
			next(0, before[2], 2)
			to.pass(24 * second)
			wantBodies(t, to.finishAll(cl))
			next(3*second, before[1], 2)
			to.pass(55 * second)
			wantBodies(t, to.finishAll(cl))
			to.pass(5 * second)
			wantBodies(t, to.finishAll(cl), "deferred")
			to.publish(1, "OK", "new")
			if got := cl.deliveries(); len(got) != 1 || got[0].ID.String() <= before[3].ID.String() {
				t.Errorf("a new message is %+v; it must come after ID %s", got, before[3].ID)
			}

			wantBodies(t, to.drain("t", "paused"))
			wantBodies(t, to.drain("held", "ch"))
			to.manage(1, step.Request{Kind: step.ReqResume, Topic: "held"})
			wantBodies(t, to.drain("held", "ch"), held...)
			to.kill(1)
			to.start(1)
			to.pass(5 * second)
			wantBodies(t, to.drain("no-channel", "first"), backlog...)
			to.same()
		})
	}
}

// A node that lacks acknowledged messages either catches up before it serves a backup, or
// refuses the backup.
func TestBackupIsNeverStale(t *testing.T) {
	for _, role := range []string{"follower", "leader"} {
		t.Run(role, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
			c.createChannels("t", "ch")
			victim := c.leader(1)
			if role == "follower" {
				victim = c.other(victim)
			}
			c.cut = func(from, to uint64) bool { return from == victim || to == victim }
			if data, err := c.tryBackup(victim, backup.Origin{}, nil); err == nil || len(data) > 0 {
				t.Fatalf("a node without a majority wrote %d bytes and returned %v", len(data), err)
			}
			want := c.fill(c.other(victim), "t", 100, 100)
			later := c.fill(c.other(victim), "later", 1, 0)
			c.cut = nil
			to := c.restored(c.backup(victim, nil))
			wantBodies(t, to.drain("t", "ch"), want...)
			wantBodies(t, to.drain("later", "ch"), later...)
		})
	}
}

func TestBackupOfAQuarantinedNode(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(3)
	c.boot(3, c.cfg)
	c.pass(second)
	if data, err := c.tryBackup(3, backup.Origin{}, nil); len(data) > 0 || err == nil || !strings.Contains(err.Error(), step.CodeQuarantined) {
		t.Errorf("a node that lost its data wrote %d bytes and returned %v", len(data), err)
	}
}

// Each case changes the cluster after the backup has copied the first chunk of topic t.
func TestBackupWhileTheClusterChanges(t *testing.T) {
	const total = 600
	// finishAllBut finishes the messages of channel ch, except for every 100th.
	finishAllBut := func(c *rigs) {
		cl := c.subscribe("t", "ch", total)
		for i := 0; i < total; c.pass(100 * step.Millisecond) {
			for _, n := range cl.deliveries() {
				if i++; i%100 != 0 {
					cl.Finish(n.ID)
				}
			}
		}
		c.pass(second)
	}
	request := func(kind step.RequestKind, channel string) func(*rigs) {
		return func(c *rigs) { c.manage(1, step.Request{Kind: kind, Topic: "t", Channel: channel}) }
	}
	type steps = []func(*rigs)
	for name, test := range map[string]struct {
		setUp, change steps
	}{
		"messages are finished and compacted": {steps{request(step.ReqCreateChannel, "ch")}, steps{finishAllBut}},
		"the first channel is created":        {nil, steps{finishAllBut}},
		"the topic is resumed":                {steps{request(step.ReqCreateChannel, "ch"), request(step.ReqPause, "")}, steps{request(step.ReqResume, ""), finishAllBut}},
		"the topic is emptied":                {nil, steps{request(step.ReqEmpty, "")}},
		"the channel is emptied":              {steps{request(step.ReqCreateChannel, "ch")}, steps{request(step.ReqEmpty, "ch")}},
		"the channel is deleted":              {steps{request(step.ReqCreateChannel, "ch")}, steps{request(step.ReqDelete, "ch")}},
		"the topic is created again":          {nil, steps{request(step.ReqDelete, ""), request(step.ReqCreateTopic, "")}},
		"the leader dies":                     {nil, steps{func(c *rigs) { c.kill(c.leader(1)) }}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{CacheBytes: 1 << 10})
			c.createChannels("t")
			for _, do := range test.setUp {
				do(c)
			}
			bodies := c.fill(1, "t", total, 1000)
			changed := false
			to := c.restored(c.backup(3, atCopy(2, func() {
				for _, do := range test.change {
					do(c)
				}
				changed = true
			})))
			to.manage(1, step.Request{Kind: step.ReqResume, Topic: "t"})
			if !changed {
				t.Fatal("the backup ended before the change")
			}
			wantBodies(t, to.drain("t", "ch"), bodies...)
			to.publish(1, "OK", "new")
			wantBodies(t, to.drain("t", "ch"), "new")
			if left := to.nodes[1].stats("t", "ch"); left.Depth != 0 || left.InFlight != 0 {
				t.Errorf("after all messages were finished, the channel has %+v", left)
			}
		})
	}
}

// A backup that fails midway is recognized as incomplete, and the file says why.
func TestBackupThatCannotComplete(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.fill(1, "t", 10, 0)
	data, err := c.tryBackup(1, backup.Origin{}, atCopy(1, func() {
		c.kill(1)
		c.start(1)
	}))
	_, refusal := backup.Inspect(bytes.NewReader(data), func(int64, int64) {})
	if err == nil || refusal == nil || !strings.Contains(refusal.Error(), "the node gave up") {
		t.Errorf("the backup returned %v, and its verification %v", err, refusal)
	}
}

func TestBackupOfAnUnreadableBody(t *testing.T) {
	c := newCluster(t, 1, step.Config{CacheBytes: 1})
	bodies := c.fill(1, "t", 5, 10)
	c.pass(second)
	file := c.nodes[1].disk[1].cached
	file[bytes.Index(file, []byte(bodies[2]))] ^= 1
	if _, err := c.tryBackup(1, backup.Origin{}, nil); err == nil || !strings.Contains(err.Error(), "message at offset 2 of topic t") {
		t.Fatalf("the backup returned %v", err)
	}
	data, err := c.tryBackup(1, backup.Origin{Lossy: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if n := inspect(t, data).Summary().Unreadable; n != 1 {
		t.Errorf("the backup reports %d unreadable messages", n)
	}
	wantBodies(t, c.restored(data).drain("t", "ch"), slices.Delete(bodies, 2, 3)...)
}

func TestRestoredNodesFormAClusterOnlyWithTheirOwn(t *testing.T) {
	old := newCluster(t, 3, step.Config{})
	old.publish(1, "OK", "a")
	first := old.backup(1, nil)
	old.publish(1, "OK", "b")
	last := old.backup(1, nil)
	for name, third := range map[string][]byte{"another backup": first, "no backup": nil} {
		for id, r := range old.restored(last, last, third).nodes {
			if r.core.TakesPart() || !r.logged("backup") {
				t.Errorf("with %s on node 3, node %d takes part: %t; its log is %q", name, id, r.core.TakesPart(), r.logs)
			}
		}
	}

	// A restored node takes the address of node 3, while the old cluster still runs.
	old.kill(3)
	r := old.add(3, old.cfg)
	r.restore(first)
	r.start()
	old.pass(5 * second)
	old.publish(1, "OK", "c")
	if r.core.TakesPart() || r.core.View(1).Last != 1 {
		t.Errorf("a restored node has joined the old cluster: %+v", r.core.View(1))
	}
	wantBodies(t, old.drain("t", "ch"), "a", "b", "c")
}
