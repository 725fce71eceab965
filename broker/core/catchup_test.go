package core

import (
	"bytes"
	"slices"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// publishBurst publishes n messages of the given size at the leader, all at once.
func (l *lagging) publishBurst(n, size int) {
	l.t.Helper()
	p := l.nodes[l.lead].dial()
	p.MultiPublish("t", slices.Repeat([][]byte{bytes.Repeat([]byte{'m'}, size)}, n))
	l.settle()
	p.got()
	p.hangUp()
}

// A large snapshot arrives in small chunks, and in no more chunks than necessary.
func TestSnapshotComesInPieces(t *testing.T) {
	const messages = 200_000
	l := newLagging(t, step.Config{FileSize: 16 << 20}, 100)
	for range 10 {
		l.publishBurst(messages/10, 10)
	}
	asked := 0
	l.carry = func(_ uint64, told []step.Effect) []step.Effect {
		for _, e := range told {
			for _, kind := range itemKinds(e.Data) {
				if kind == cluster.Fetch {
					asked++
				}
			}
		}
		return told
	}
	r := l.start(l.away)
	l.pass(3 * second)
	if r.points[step.PointSnapshotInstalled] != 1 {
		t.Fatalf("%d snapshots are installed", r.points[step.PointSnapshotInstalled])
	}
	l.same()
	if least := messages / pieceMessages; asked < least || asked > least+3 {
		t.Errorf("messages were asked for %d times, want about %d", asked, least)
	}
}

// A snapshot transfer goes on at once after its disk has hung.
func TestCatchesUpWithADiskThatHung(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 16 << 20}, 100)
	for range 10 {
		l.publishBurst(1000, 1000)
	}
	r := l.start(l.away)
	for r.points[step.PointBodiesFetched] <= 3 {
		l.step()
	}
	r.hung = true
	l.pass(10 * second)
	if r.points[step.PointSnapshotInstalled] > 0 {
		t.Fatal("it has caught up before its disk hung")
	}
	r.hung = false
	l.pass(2 * second)
	if r.points[step.PointSnapshotInstalled] != 1 {
		t.Errorf("%d snapshots are installed two seconds after the disk is back", r.points[step.PointSnapshotInstalled])
	}
	l.same()
}

// A returning node catches up even if the leader writes more than its in-memory log holds
// (LogBytes) during each round trip. If the leader also exceeds the extra log that it keeps
// for such nodes, it sends a newer snapshot.
func TestCatchesUpWithALeaderThatGoesOn(t *testing.T) {
	for name, beyond := range map[string]bool{"more than LogBytes": false, "more than is kept for such nodes": true} {
		t.Run(name, func(t *testing.T) {
			l := newLagging(t, step.Config{FileSize: 1 << 20, LogBytes: 4 << 10}, 1000)
			r := l.start(l.away)
			var late []step.Effect
			l.carry = func(by uint64, told []step.Effect) []step.Effect {
				return slices.DeleteFunc(told, func(e step.Effect) bool {
					if by == l.away || e.Node == l.away {
						late = append(late, e)
						return true
					}
					return false
				})
			}
			p := l.nodes[l.lead].dial()
			for i := range 150 {
				for range 20 {
					p.Publish("t", bytes.Repeat([]byte{'m'}, 300))
				}
				if s := l.nodes[l.lead].core.consensus.Replicas[1]; beyond && i < 50 {
					l.settle()
					s.Log.Trim(0, s.Applied)
				}
				l.pass(5 * step.Millisecond)
				arriving := late
				late = nil
				for _, e := range arriving {
					l.nodes[e.Node].step(step.Event{Kind: step.EvTold, Data: e.Data})
				}
				if p.got(); i > 100 && r.core.View(1).Applied+200 < l.nodes[l.lead].core.View(1).Applied {
					t.Fatalf("after %d ms the node has applied %d entries, and its leader %d", 5*i, r.core.View(1).Applied, l.nodes[l.lead].core.View(1).Applied)
				}
			}
			if got := r.points[step.PointSnapshotInstalled]; got != 1 {
				t.Errorf("%d snapshots were installed", got)
			}
			if again := l.nodes[l.lead].logged("sending a newer snapshot"); again != beyond {
				t.Errorf("the leader says that the node needs a newer state: %t", again)
			}
			l.carry = nil
			l.pass(second)
			l.same()
			checkLive(t, r)
		})
	}
}

// Messages fetched for a snapshot under one leader are kept when the leader changes.
func TestCatchesUpWithAnotherLeader(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 64 << 10}, 1000)
	for range 8 {
		l.publishBurst(20, 1000)
	}
	r := l.start(l.away)
	for r.points[step.PointBodiesFetched] < 5 {
		l.step()
	}
	next := l.other(l.lead, l.away)
	l.kill(l.lead)
	before := r.points[step.PointBodiesFetched]
	l.pass(5 * second)
	if l.leader(1) != next || r.points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("no other node leads, or no snapshot is installed: nothing was tested")
	}
	l.same()
	if all := 170_000 / (64 << 10 / pieceShare); r.points[step.PointBodiesFetched] > all+before/2+5 {
		t.Errorf("%d pieces were fetched, %d of them before the leader was lost", r.points[step.PointBodiesFetched], before)
	}
}

// A node catches up even if the snapshot state from a dead leader includes a message that
// no other node has applied. The next leader needs the lagging node for its majority before
// it can apply that message.
func TestCatchesUpWithALeaderThatHasAppliedLess(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 64 << 10}, 1000)
	for range 8 {
		l.publishBurst(20, 1000)
	}
	l.pass(100 * step.Millisecond) // Wait until the next leader has applied everything.
	next := l.other(l.lead, l.away)
	before := l.nodes[next].core.View(1)
	l.cut = func(from, to uint64) bool { // The next leader gets the last message but not its commit.
		return from == l.lead && to == next && l.nodes[next].core.View(1).Last > before.Last
	}
	l.publishBurst(1, 1000)
	r := l.start(l.away)
	for r.points[step.PointBodiesFetched] < 5 {
		l.step()
	}
	if l.nodes[next].core.View(1).Applied != before.Applied || l.nodes[l.lead].core.View(1).Applied == before.Applied {
		t.Fatal("the next leader has applied the last message, or nobody has: nothing is tested")
	}
	l.kill(l.lead)
	l.pass(5 * second)
	if l.leader(1) != next || r.points[step.PointSnapshotInstalled] == 0 {
		t.Fatalf("node %d leads, and %d snapshots are installed", l.leader(1), r.points[step.PointSnapshotInstalled])
	}
	l.same()
}

// A node catches up even if a dead leader's snapshot arrives after the next leader has
// announced its own snapshot.
func TestCatchesUpWithAStateThatComesLate(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 64 << 10}, 1000)
	l.pass(100 * step.Millisecond) // Wait until the next leader has applied everything.
	next := l.other(l.lead, l.away)
	before := l.nodes[next].core.View(1)
	l.cut = func(from, to uint64) bool { // The next leader gets the last message but not its commit.
		return from == l.lead && to == next && l.nodes[next].core.View(1).Last > before.Last
	}
	l.publishBurst(1, 1000)
	var late []step.Effect
	l.carry = func(by uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			held := by == l.lead && e.Node == l.away && slices.Contains(itemKinds(e.Data), cluster.GroupState)
			if held {
				late = append(late, e)
			}
			return held
		})
	}
	r := l.start(l.away)
	for len(late) == 0 {
		l.pass(step.Millisecond)
	}
	l.kill(l.lead)
	for told := r.points[step.PointSnapshotReceived]; r.points[step.PointSnapshotReceived] == told; {
		l.pass(step.Millisecond)
	}
	for _, e := range late {
		r.step(step.Event{Kind: step.EvTold, Data: e.Data})
	}
	l.pass(10 * second)
	if r.points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("no snapshot is installed")
	}
	l.same()
}

// A node catches up even if the leader restarts during the snapshot transfer, and its
// applied index is then lower than that of the snapshot.
func TestCatchesUpWithALeaderThatStartsAgain(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 64 << 10}, 1000)
	for range 8 {
		l.publishBurst(20, 1000)
	}
	r := l.start(l.away)
	for r.points[step.PointBodiesFetched] < 3 {
		l.step()
	}
	before := l.nodes[l.lead].core.View(1).Applied
	l.kill(l.other(l.lead, l.away))
	l.kill(l.lead)
	if l.start(l.lead).core.View(1).Applied == before {
		t.Fatal("it has applied as much as before: nothing is tested")
	}
	l.pass(10 * second)
	if r.points[step.PointSnapshotInstalled] == 0 {
		t.Error("no snapshot is installed")
	}
	l.same()
}

// When a node has too much data for one network frame, it splits the data into several
// frames, without splitting any message.
func TestMuchIsSentInSeveralFrames(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	core, sizes := c.nodes[1].core, []int{10, (4 << 20) / 2, (4 << 20) / 2, 2 * (4 << 20), 0, 10}
	for _, n := range sizes {
		core.peers.Send(2, cluster.Forward, make([]byte, n))
	}
	var fx step.Effects
	core.peers.Flush(true, &fx)
	var frames []string
	for _, e := range fx.List {
		frames = append(frames, string(itemKinds(e.Data)))
	}
	if want := []string{"\x03\x03", "\x03", "\x03", "\x03\x03"}; !slices.Equal(frames, want) {
		t.Errorf("the items are in frames %q, want %q", frames, want)
	}
}

// Messages for a node with no known address are dropped, so that they do not pile up.
func TestNothingIsKeptForANodeWithoutAddress(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	core := c.nodes[1].core
	var fx step.Effects
	for range 2 {
		core.peers.Send(77, cluster.Forward, make([]byte, 10))
		core.peers.Flush(true, &fx)
		core.Config.Cluster = append(slices.Clone(core.Config.Cluster), step.Member{ID: 77, Address: "node-77"})
	}
	if len(fx.List) != 1 || string(itemKinds(fx.List[0].Data)) != "\x03" {
		t.Errorf("%d frames are sent, the first with items %q; want one with what came since", len(fx.List), itemKinds(fx.List[0].Data))
	}
}

// A long log is sent to a follower in limited batches. Encoding blocks the leader, and
// encoding the whole retained log at once would take about as long as an election timeout.
func TestALongLogIsSentBitByBit(t *testing.T) {
	l := newLagging(t, step.Config{FileSize: 64 << 20, LogBytes: 32 << 20}, 100)
	for range 200 {
		l.publishBurst(1, 100<<10)
	}
	most := 0
	l.carry = func(_ uint64, told []step.Effect) []step.Effect {
		size := 0
		for _, e := range told {
			size += len(e.Data)
		}
		most = max(most, size)
		return told
	}
	r := l.start(l.away)
	l.pass(3 * second)
	l.same()
	if r.points[step.PointSnapshotInstalled] != 0 {
		t.Fatal("the node got a snapshot: nothing is tested")
	}
	if most > 6<<20 {
		t.Errorf("%d MiB are sent at once", most>>20)
	}
}

// A follower learns of a deletion from the metadata long before a large snapshot of the data
// group arrives. The topic's data counts as left over only once the snapshot is installed.
func TestDeletedTopicGoesWithTheSnapshot(t *testing.T) {
	l := newLagging(t, step.Config{}, 100)
	l.createChannel("kept", "ch")
	l.fill(l.lead, "kept", 10, 100)
	l.must(l.lead, step.Request{Kind: step.ReqDelete, Topic: "t"})
	l.dropFrames(cluster.Messages, 1, 2, 3)
	away := l.start(l.away).core
	l.pass(2 * second)
	if away.Meta.ByName["t"] != nil || away.Group(1).Partition(1) == nil || away.Stray() != "" {
		t.Fatalf("during the snapshot, the follower has topic %v and reports %q as left over", away.Meta.ByName["t"], away.Stray())
	}
	l.carry = nil
	if l.pass(3 * second); away.Group(1).Partition(1) != nil {
		t.Error("the follower still has the deleted topic's partition")
	}
	if _, err := away.Group(1).Apply(state.KindPartitionOpen, state.PartitionOpen{Partition: 9, Topic: "left"}.Encode(), journal.Position{}); err != nil || away.Stray() != "left" {
		t.Errorf("without a snapshot, %q is reported as left over: %v", away.Stray(), err)
	}
}

func TestLostAnnouncementOfASnapshotIsRepeatedSoon(t *testing.T) {
	l := newLagging(t, step.Config{}, 100)
	l.publishBurst(100, 100)
	lost := false
	l.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			announces := slices.ContainsFunc(DescribeFrame(nil, e.Data), func(x FrameItem) bool { return x.Name == "snapshot offer" })
			drops := announces && !lost
			lost = lost || drops
			return drops
		})
	}
	r := l.start(l.away)
	l.pass(second)
	if !lost {
		t.Fatal("no snapshot was announced")
	}
	if n := r.points[step.PointSnapshotInstalled]; n != 1 {
		t.Errorf("%d snapshots are installed after a second, want 1", n)
	}
}

func TestASnapshotIsAnnouncedAgainSoonAfterTheFollowerHasRestarted(t *testing.T) {
	l := newLagging(t, step.Config{}, 100)
	l.publishBurst(100, 100)
	asked := false
	l.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			responds := slices.Contains(itemKinds(e.Data), cluster.GroupState)
			asked = asked || responds
			return responds
		})
	}
	l.start(l.away)
	l.until("the follower asks for the state", func() bool { return asked })
	l.kill(l.away)
	l.carry = nil
	r := l.start(l.away)
	l.pass(second)
	if n := r.points[step.PointSnapshotInstalled]; n != 1 {
		t.Errorf("%d snapshots are installed after a second, want 1", n)
	}
}
