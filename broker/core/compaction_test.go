package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
)

// fillDisk publishes to a new backlog until the disk, which has room for the given number
// of files, is full and a publish is refused.
func (r *rig) fillDisk(files int) {
	r.consumer("t", "ch", 0).hangUp()
	for p := r.dial(); !p.gone; r.settle() {
		r.noRoom = len(r.disk) >= files
		p.Publish("t", []byte(strings.Repeat("x", 300)))
	}
}

func TestFullDiskRecoversAlthoughMessagesWaitInTheOldestFile(t *testing.T) {
	for _, c := range []struct {
		name               string
		files, count, size int
		restart            bool
	}{
		{"one message", 8, 1, 300, false},
		{"after a restart", 8, 1, 300, true},
		{"more than the reserve", 8, 16, 150, false},
		{"one large message", 8, 1, 3000, false},
		{"a disk of three files", 3, 1, 300, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t, step.Config{FileSize: 16 << 10})
			want := slices.Repeat([]string{strings.Repeat("k", c.size)}, c.count)
			r.dial().publish("forgotten", want...)
			r.fillDisk(c.files)
			r.pass(3 * second)
			if c.restart {
				r.restart()
			}
			r.request(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
			r.pass(3 * second)
			r.dial().publish("t", strings.Repeat("x", 300))
			if len(r.core.writer.Files) > moveFiles {
				t.Errorf("%d files are kept", len(r.core.writer.Files))
			}
			r.noRoom = false
			r.restart()
			if got := r.bodies("forgotten", "ch"); !slices.Equal(got, want) {
				t.Errorf("got %d of %d waiting messages", len(got), len(want))
			}
		})
	}
}

// Small messages wait in a stalled channel, while each sync carries much more traffic than
// a few dozen of them.
func TestCompactionKeepsPaceWithTraffic(t *testing.T) {
	const fileSize, waiting = 128 << 10, 2400
	r := newRig(t, step.Config{FileSize: fileSize})
	r.consumer("kept", "slow", 0).hangUp()
	p := r.dial()
	var want []string
	for i := range waiting {
		want = append(want, fmt.Sprint(i))
	}
	for part := range slices.Chunk(want, 400) {
		var bodies [][]byte
		for _, body := range part {
			bodies = append(bodies, []byte(body))
		}
		p.MultiPublish("kept", bodies)
		r.settle()
	}
	r.evictBodies()
	c, peak := r.consumer("traffic", "ch", 100), 0
	for r.core.writer.Current().Seq < 20 {
		p.Publish("traffic", make([]byte, fileSize/3))
		for syncs := r.points[step.PointJournalSync]; r.points[step.PointJournalSync] == syncs && r.work(); {
			for _, d := range c.deliveries() {
				c.Finish(d.ID)
			}
		}
		r.now.Mono += ledgerDelay
		peak = max(peak, len(r.core.writer.Files))
	}
	if peak > moveFiles+5 {
		t.Errorf("the journal grew to %d files", peak)
	}
	r.settle()
	r.restart()
	if got := finishAll(r.consumer("kept", "slow", waiting)); !slices.Equal(got, want) {
		t.Errorf("got %d of %d waiting messages", len(got), len(want))
	}
}

// A read that covers several bodies fails as a whole, which must not cost the intact ones.
func TestUnreadableMessageDoesNotDamageItsNeighboursWhenMoved(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("kept", "ch", 0).hangUp()
	r.dial().publish("kept", "before", "lost", "after")
	r.evictBodies()
	r.badRead = func(_ uint64, _ int64, data []byte) bool {
		return len(data) < 1000 && strings.Contains(string(data), "lost")
	}
	for range 4 {
		r.traffic(10)
		r.pass(1000 * second)
	}
	r.badRead = nil
	r.restart()
	wantBodies(t, finishAll(r.consumer("kept", "ch", 10)), "before", "after")
}

// A round that writes nothing has no sync, which would otherwise start the next round.
func TestCompactionGoesOnAfterARoundWhoseMessagesWereFinished(t *testing.T) {
	const fileSize = 16 << 10
	r := newRig(t, step.Config{FileSize: fileSize, DataGroups: 1})
	for _, topic := range []string{"finished", "kept", "traffic"} {
		r.consumer(topic, "ch", 0).hangUp()
	}
	p, body := r.dial(), strings.Repeat("x", 1000)
	p.publish("finished", slices.Repeat([]string{body}, 6)...) // more than one round
	p.publish("kept", "waiting")
	r.evictBodies()
	for len(r.disk) < 2*moveFiles {
		p.publish("traffic", body)
	}
	r.step(step.Event{Kind: step.EvRequest, Request: &step.Request{ID: 1000, Kind: step.ReqEmpty, Topic: "traffic", Channel: "ch"}})
	for len(r.reads) == 0 {
		if !r.work() {
			t.Fatal("compaction reads nothing")
		}
	}
	held := r.reads
	r.reads = nil
	r.request(step.Request{Kind: step.ReqEmpty, Topic: "finished", Channel: "ch"})
	r.pass(second)
	r.reads = held
	r.settle()
	if moved := r.points[step.PointBodyMoved]; moved != 1 {
		t.Errorf("%d messages are moved, want the one that waits", moved)
	}
}

// The second file loses its messages while the removal of the first waits for a sync.
func TestFileThatEmptiesBehindAnotherIsRetiredWithoutAFurtherEvent(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 10, DataGroups: 1})
	leader := c.nodes[c.leader(1)]
	followerID := c.other(c.leader(1))
	follower := c.nodes[followerID]
	var consumers []*connection
	publishUntil := func(topic string, files int) {
		c.createChannel(topic, "ch")
		consumers = append(consumers, leader.consumer(topic, "ch", 100))
		for len(follower.core.writer.Files) < files {
			leader.request(step.Request{Kind: step.ReqPublish, Topic: topic, Bodies: [][]byte{make([]byte, 2000)}})
			c.settle()
		}
	}
	publishUntil("first", 2)
	publishUntil("second", 3)
	c.pass(second)

	// Only the follower stores the two entries, so each commits when the leader syncs it.
	leader.hung = true
	c.nodes[c.other(c.leader(1), followerID)].hung = true
	for _, consumer := range consumers {
		finishAll(consumer)
		c.pass(200 * step.Millisecond)
	}
	follower.hung = true
	for range 2 {
		requested := leader.changes
		leader.changes = nil
		for _, e := range requested {
			leader.change(e)
		}
		c.pass(100 * step.Millisecond)
	}
	follower.hung = false
	follower.settle()

	if got := len(follower.core.writer.Files); got != 1 {
		t.Errorf("%d files are kept, want only the current one", got)
	}
}
