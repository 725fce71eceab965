package core

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/client"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// level2Kinds returns the kinds of the records in a node's journal that need feature level
// 2.
func (r *rig) level2Kinds() (kinds []uint8) {
	r.t.Helper()
	var reader journal.Reader
	for _, f := range r.files() {
		batches, err := reader.Feed(f.Number, bytes.Clone(r.disk[f.Number].cached))
		if err != nil {
			r.t.Fatal(err)
		}
		for _, b := range batches {
			for _, record := range b.Records {
				if state.LevelOf(versionedPayload(r.t, record)) > state.Level1 && !slices.Contains(kinds, record.Kind) {
					kinds = append(kinds, record.Kind)
				}
			}
		}
	}
	slices.Sort(kinds)
	return kinds
}

// versionedPayload returns the part of a record that starts with a format version byte,
// which depends on the feature level.
func versionedPayload(t testing.TB, record journal.Record) []byte {
	switch record.Kind {
	case replica.KindEmpty, replica.KindConf, state.RecordPages:
		return nil
	case state.RecordCheckpoint, state.RecordSnapshot:
		st, err := consensus.DecodeGroupState(record.Payload)
		if err != nil {
			t.Fatal(err)
		}
		return st.State
	}
	if record.Kind >= state.RecordCheckpoint {
		return record.Payload
	}
	e, err := replica.ReadRecord(record, journal.Position{})
	if err != nil {
		t.Fatal(err)
	}
	return e.Payload
}

// wantLevel checks the feature level of every running node.
func (c *rigs) wantLevel(level uint8) {
	c.t.Helper()
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		if s := c.nodes[id].core.Stats(); s.Level != level || s.Quarantine != "" {
			c.t.Errorf("node %d is at level %d with quarantine %q, want level %d", id, s.Level, s.Quarantine, level)
		}
	}
}

// restartAs restarts a node as a release that supports up to the given feature level.
func (c *rigs) restartAs(id uint64, level uint8) {
	c.t.Helper()
	c.kill(id)
	c.disks[id].cfg.MaxLevel = level
	c.start(id)
}

// fillFiles publishes and finishes enough messages to fill several journal files.
func (c *rigs) fillFiles() {
	c.t.Helper()
	consumer := c.consumer(c.leader(1), 10)
	for range 8 {
		c.publish(c.other(c.leader(1)), "OK", strings.Repeat("x", 20_000))
	}
	if got := c.finishAll(consumer); len(got) != 8 {
		c.t.Errorf("%d messages were delivered, want 8", len(got))
	}
	consumer.hangUp()
}

func upgrade(r *rig) *step.Reply { return r.request(step.Request{Kind: step.ReqUpgrade}) }

func (c *rigs) upgrade(at uint64) *step.Reply { return c.ask(at, step.Request{Kind: step.ReqUpgrade}) }

func TestNewClustersStartAtTheHighestLevel(t *testing.T) {
	for _, n := range []int{1, 3, 5} {
		c := newCluster(t, n, step.Config{})
		c.wantLevel(state.MaxLevel)
		c.same()
	}
}

func TestLevel1WritesNothingNewAndLevel2Does(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1})
	c.fillFiles()
	c.wantLevel(1)
	for id := uint64(1); id <= 3; id++ {
		if kinds := c.nodes[id].level2Kinds(); len(kinds) > 0 {
			t.Errorf("node %d wrote level 2 records of kinds %v at level 1", id, kinds)
		}
		c.restartAs(id, 1) // Rolling back is possible.
		c.restartAs(id, 0)
		c.pass(2 * second)
	}
	c.wantLevel(1)

	c.carry = nil
	for range 2 { // The second request has nothing to do.
		if reply := c.upgrade(c.other(c.leader(0))); reply.Code != "" {
			t.Fatalf("upgrade: %+v", reply)
		}
		c.pass(100 * step.Millisecond)
		c.wantLevel(state.MaxLevel)
	}
	c.fillFiles()
	for _, kind := range []uint8{state.KindPublish, state.KindLedger, state.RecordCheckpoint, state.RecordIdentity} {
		if kinds := c.nodes[1].level2Kinds(); !slices.Contains(kinds, kind) {
			t.Errorf("no record of kind %d has the level 2 form; those of kinds %v do", kind, kinds)
		}
	}
	c.same()
}

func TestUpgradeNamesTheNodesThatPreventIt(t *testing.T) {
	c := newCluster(t, 5, step.Config{InitialLevel: 1})
	c.restartAs(4, 1)
	c.kill(5)
	c.pass(5 * second)
	reply := c.upgrade(2)
	want := "node 4 supports only feature level 1: restart it with the new release; node 5 is not reachable from node 2"
	if reply.Code != client.CodeUpgradeBlocked || !strings.HasPrefix(reply.Text, want) {
		t.Errorf("got %+v, want %q", reply, want)
	}
	c.pass(2 * second)
	for id := uint64(1); id <= 4; id++ {
		if kinds := c.nodes[id].level2Kinds(); len(kinds) > 0 {
			t.Errorf("the refused upgrade left records of kinds %v at node %d", kinds, id)
		}
	}
}

// A replacement node adopts the cluster's feature level. An upgrade must take it into
// account from the moment it is added.
func TestReplacementJoinsAtTheClustersLevel(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1})
	c.publish(1, "OK", "a")
	c.kill(3)
	c.cfg.InitialLevel = 0
	c.cut = func(from, to uint64) bool { return from == 4 || to == 4 }
	c.replace(3, 4, 1, 2)
	c.pass(4 * second)
	if reply := c.upgrade(1); !strings.Contains(reply.Text, "node 4 is not reachable") {
		t.Errorf("upgrade with an unreachable learner: %+v", reply)
	}
	c.cut = nil
	c.pass(10 * second)
	c.wantLevel(1)
	if kinds := c.nodes[4].level2Kinds(); len(kinds) > 0 {
		t.Errorf("the replacement wrote level 2 records of kinds %v", kinds)
	}
	if reply := c.upgrade(4); reply.Code != "" {
		t.Fatalf("upgrade: %+v", reply)
	}
	c.pass(second)
	c.wantLevel(state.MaxLevel)
	c.same()
}

func TestFoundersOfMixedReleasesStayAtLevel1(t *testing.T) {
	c := newCluster(t, 0, step.Config{})
	for id := uint64(1); id <= 3; id++ {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: id, Address: fmt.Sprint("node-", id)})
	}
	old := c.cfg
	old.MaxLevel = 1
	c.boot(1, c.cfg)
	c.boot(2, old)
	c.boot(3, c.cfg)
	c.pass(3 * second)
	c.publish(2, "OK", "a")
	c.restartAs(2, 0)
	c.pass(5 * second)
	c.wantLevel(1) // Only the operator raises the feature level of a running cluster.
	c.restartAs(1, 1)
}

// The power fails on all nodes after each possible number of steps of an upgrade. One node
// is then rolled back if its directory allows that.
func TestUpgradeSurvivesPowerLossAndRollbackAtEveryStep(t *testing.T) {
	rolledBackMidway := 0
	for steps, done := 0, false; !done; steps++ {
		c := newCluster(t, 3, step.Config{InitialLevel: 1})
		c.publish(1, "OK", "before")
		left := steps
		c.over = func() bool {
			if c.nodes[2].replies[99] != nil { // The members have responded, and the upgrade starts.
				left--
			}
			return left < 0
		}
		c.nodes[2].step(step.Event{Kind: step.EvRequest, Request: &step.Request{ID: 99, Kind: step.ReqUpgrade}})
		c.until("the upgrade starts", func() bool { return c.nodes[2].replies[99] != nil })
		done, c.over = left > 0, nil

		prepared := false
		for id := uint64(1); id <= 3; id++ {
			c.nodes[id].powerLoss(func(int) int { return 0 })
			prepared = len(c.nodes[id].level2Kinds()) > 0 || prepared
			c.kill(id)
		}
		c.disks[3].cfg.MaxLevel = 1
		if err := c.disks[3].tryStart(); err != nil {
			c.disks[3].cfg.MaxLevel = 0
		} else if prepared {
			rolledBackMidway++
		}
		c.disks[3].kill()
		for id := uint64(1); id <= 3; id++ {
			c.start(id)
		}
		c.pass(2 * second)
		c.publish(3, "OK", "during")
		if c.disks[3].cfg.MaxLevel == 1 {
			c.wantLevel(1)
			if kinds := c.nodes[3].level2Kinds(); len(kinds) > 0 {
				t.Fatalf("after %d steps, the rolled-back node received records of kinds %v", steps, kinds)
			}
			c.restartAs(3, 0)
			c.pass(2 * second)
		}
		if prepared {
			c.wantLevel(state.MaxLevel)
		} else {
			c.wantLevel(1)
		}
		if got := c.finishAll(c.consumer(c.leader(1), 10)); !slices.Equal(got, []string{"before", "during"}) {
			t.Fatalf("after %d steps, the messages are %q", steps, got)
		}
	}
	if rolledBackMidway == 0 {
		t.Error("no node was rolled back in the middle of the upgrade")
	}
}

func TestNewerDirectoryIsRefusedUnchanged(t *testing.T) {
	for name, makeNewer := range map[string]func(*rig){
		"upgraded, then rolled back": func(r *rig) { upgrade(r); r.cfg.MaxLevel = 1 },
		"unknown level": func(r *rig) {
			id := r.core.peers.Identity
			id.Level = state.MaxLevel + 1
			r.core.writer.PutUrgent(id.Record())
		},
		"unknown record version": func(r *rig) {
			r.core.writer.PutUrgent(journal.Record{Kind: state.RecordIdentity, Payload: []byte{state.Version2 + 1}})
		},
	} {
		c := newCluster(t, 3, step.Config{InitialLevel: 1})
		r := c.nodes[1]
		makeNewer(r)
		c.pass(second)
		c.kill(1)
		err := r.tryStart()
		if err == nil || !strings.Contains(err.Error(), "start this node with the newer release") || strings.Contains(err.Error(), "replace") {
			t.Errorf("%s: %v", name, err)
		}
		if len(r.changes) > 0 {
			t.Errorf("%s: the refused start changes the disk: %v", name, r.changes)
		}
	}
}

func TestOlderReleaseCannotJoinAnUpgradedCluster(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(3)
	c.cfg.MaxLevel = 1
	c.replace(3, 4, 1, 2)
	c.pass(5 * second)
	joiner := c.nodes[4]
	if s := joiner.core.Stats(); s.Quarantine != "" || joiner.core.TakesPart() || !strings.Contains(s.Health, "the release of node 4 supports only level 1") {
		t.Errorf("the older node has health %q and quarantine %q", s.Health, s.Quarantine)
	}
	if !c.nodes[1].logged("restart node 4 with the release that this node runs") {
		t.Errorf("node 1 gave no advice: %q", c.nodes[1].logs)
	}
	c.restartAs(4, 0)
	c.pass(10 * second)
	c.wantLevel(state.MaxLevel)
	c.same()
}

func TestEveryNodeKnowsTheVersionsOfAll(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1, Release: "1.0"})
	c.disks[3].cfg.Release = "2.0\x1b[2J"
	c.restartAs(3, 0)
	c.pass(2 * second)
	want := []step.Release{
		{Node: 1, Version: "1.0", Supported: state.MaxLevel, Prepared: 1, Reachable: true},
		{Node: 2, Version: "1.0", Supported: state.MaxLevel, Prepared: 1, Reachable: true},
		{Node: 3, Version: "2.0?[2J", Supported: state.MaxLevel, Prepared: 1, Reachable: true},
	}
	got := c.nodes[2].core.Stats().Releases
	for i := range got {
		got[i].Tag = 0 // it is random
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// At feature level 1, partition IDs are limited to 20 bits. When they run out, the error
// names the remedy.
func TestLevel2HasMorePartitionIDs(t *testing.T) {
	r := newRig(t, step.Config{InitialLevel: 1})
	r.core.Meta.Partitions = state.MaxPartition
	if reply := r.request(step.Request{Kind: step.ReqCreateTopic, Topic: "t"}); !strings.Contains(reply.Text, "run pestle cluster upgrade") {
		t.Errorf("at level 1: %+v", reply)
	}
	upgrade(r)
	r.core.Meta.Partitions = math.MaxUint32 - 1
	consumer := r.consumer("t", "ch", 1)
	r.dial().publish("t", "a", "b")
	consumer.Finish(consumer.deliveries()[0].ID)
	consumer.want("b/1")
	if reply := r.request(step.Request{Kind: step.ReqCreateTopic, Topic: "u"}); reply.Text != "no partition id is left for another topic" {
		t.Errorf("at level 2: %+v", reply)
	}
}

// A node that stopped a moment ago still counts as reachable. The upgrade must not start,
// because the other nodes could then neither complete it nor be rolled back.
func TestUpgradeJustAfterANodeStoppedChangesNothing(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1})
	c.pass(2 * second)
	c.kill(3)
	c.wantRefusal(1, step.Request{Kind: step.ReqUpgrade}, client.CodeUpgradeBlocked, "node 3 is not reachable")
	c.pass(second)
	c.restartAs(1, 1)
	c.restartAs(2, 1)
}

// A node that prepares for level 3 begins to check its metadata before it routes a key. A publish that already waits
// for its partition does so when that partition opens, and has missed no wake-up until then.
func TestPreparingForALevelNeedsNoWakeUp(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 2})
	metaLead, dataLead := c.leader(0), c.leader(1)
	node := c.other(metaLead, dataLead)
	c.kill(node)
	r := c.start(node)
	c.pass(second)
	c.cut = func(from, to uint64) bool { return from != metaLead && to != metaLead }
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("a")}, Extension: keyed("k")})
	c.pass(100 * step.Millisecond)
	upgrade(c.nodes[metaLead])
	c.until("the node has prepared", func() bool { return r.core.peers.Identity.Level > 2 })
	if len(r.core.clients.Works) != 1 {
		t.Fatal("the publish does not wait: nothing was tested")
	}
	if changed := r.core.WakeNeedlessly(&step.Effects{}); changed != "" {
		t.Errorf("waking the publish has %s", changed)
	}
	c.cut = nil
	c.pass(second)
	if reply := r.replies[r.lastReq]; reply == nil || reply.Code != "" {
		t.Errorf("the publish gets %+v", reply)
	}
}
