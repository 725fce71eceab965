package core

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/backup"
	"pestle/broker/internal/client"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/keyvalue"
	"pestle/broker/internal/policy"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// replaceInFrames changes bytes in all frames from now on, without changing their length.
func (c *rigs) replaceInFrames(old, with string) {
	c.carry = func(_ uint64, frames []step.Effect) []step.Effect {
		for i := range frames {
			f, err := cluster.DecodeFrame(frames[i].Data)
			if err != nil {
				c.t.Fatal(err)
			}
			f.Items = bytes.ReplaceAll(f.Items, []byte(old), []byte(with))
			frames[i].Data = f.Append(nil)
		}
		return frames
	}
}

func TestDiskFullReachesTheClientThroughAFollower(t *testing.T) {
	for name, test := range map[string]struct {
		level     uint8
		old, with string
		want      string
	}{
		"level 1":                   {level: 1, want: "DISK_FULL"},
		"level 2, another sentence": {level: 2, old: "the journal", with: "das Journal", want: "DISK_FULL"},
		"level 3":                   {level: 3, want: "DISK_FULL"},
		"level 3, another sentence": {level: 3, old: "the journal", with: "das Journal", want: "DISK_FULL"},
		"level 3, another cause":    {level: 3, old: "\x01the journal", with: "\x63the journal", want: "REFUSED"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{FileSize: 16 << 10, InitialLevel: test.level})
			c.publish(1, "OK", "first")
			c.replaceInFrames(test.old, test.with)
			for _, r := range c.nodes {
				r.noRoom = true
			}
			q := step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{make([]byte, 1000)}}
			c.until("the disks are full", func() bool { return c.ask(c.leader(1), q).Code != "" })
			c.pass(3 * second)
			for group, topic := range []string{"new", "t"} { // The metadata group refuses to create the new topic.
				want := test.want
				if q.Topic = topic; group != 0 {
					want = "DISK_FULL" // A full follower does not ask the leader of a data group.
				}
				for node := uint64(1); node <= 3; node++ {
					if node == c.leader(uint32(group)) {
						continue
					}
					if reply := c.ask(node, q); reply.Code != want || !strings.Contains(reply.Text, "full") {
						t.Errorf("topic %s at node %d: %s %s; want %s", topic, node, reply.Code, reply.Text, want)
					}
				}
			}
			c.wantLevel(test.level)
		})
	}
}

func TestUpgradeFromLevel2KeepsPolicies(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 2})
	c.createChannel("t", "ch")
	check := func(attempts int64, tagged bool) {
		t.Helper()
		c.pass(3 * second)
		for id, r := range c.nodes {
			stored := r.core.Group(1).Settings[0].Value
			if got := c.policyAt(id).MaxAttempts; got != attempts || keyvalue.IsTagged(stored) != tagged {
				t.Errorf("node %d has max_attempts %d, stored as %x; want %d, tagged %t", id, got, stored, attempts, tagged)
			}
		}
	}
	c.must(1, setPolicy("t", "ch", `{"max_attempts": 7}`))
	c.restartAs(3, 2) // Rolling back is possible.
	check(7, false)
	c.wantRefusal(1, step.Request{Kind: step.ReqUpgrade}, client.CodeUpgradeBlocked, "node 3 supports only feature level 2")
	level2 := c.backup(1, nil)
	c.restartAs(3, 0)
	c.pass(3 * second)
	c.must(1, step.Request{Kind: step.ReqUpgrade})
	check(7, false)
	c.wantLevel(state.MaxLevel)
	c.must(2, setPolicy("t", "ch", `{"max_attempts": 8}`))
	c.restartAs(2, 0)
	check(8, true)
	c.same()
	level3 := c.backup(1, nil)
	if _, err := inspect(t, level3).Restoration(step.Config{InitialLevel: 2}); err == nil {
		t.Error("a level 3 backup can start a level 2 cluster")
	}
	c = c.restored(level2)
	check(7, false)
	c = c.restored(level3)
	check(8, true)
}

// The fifth initial node starts late, when the others have prepared for a level that it lacks.
func TestLateFounderOfAnOlderReleaseGetsItsHighestLevel(t *testing.T) {
	c := newCluster(t, 0, step.Config{})
	for _, address := range []string{"a", "b", "c", "d", "e"} {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: uint64(len(c.cfg.Cluster) + 1), Address: address})
	}
	for id := uint64(1); id <= 4; id++ {
		c.boot(id, c.cfg)
	}
	c.pass(5 * second)
	c.cfg.MaxLevel = 2
	c.boot(5, c.cfg)
	c.pass(5 * second)
	c.wantLevel(2)
}

func TestPublishesShareAnEntryAtEveryLevel(t *testing.T) {
	for level := state.Level1; level <= state.MaxLevel; level++ {
		r := newRig(t, step.Config{InitialLevel: level})
		r.dial().publish("t", "a")
		at := r.core.Meta.ByName["t"].At(0)
		if first := r.core.consensus.EntryFor(at, 0, 1); r.core.consensus.EntryFor(at, 0, 1) != first {
			t.Errorf("each publish gets its own entry at level %d", level)
		}
	}
}

func TestUnreadableSettingStopsWhateverMeetsIt(t *testing.T) {
	bad := state.Setting{Name: policy.Name, Value: []byte{0, 1}}
	const want = `a stored setting cannot be read: "policy"`
	wantExit := func(t *testing.T, r *rig) {
		t.Helper()
		if !strings.Contains(r.exited, want) || r.core.Quarantined() != "" {
			t.Errorf("node %d exited with %q, and has the quarantine %q", r.cfg.Node, r.exited, r.core.Quarantined())
		}
	}
	t.Run("proposal", func(t *testing.T) {
		c := newCluster(t, 3, step.Config{})
		before := c.nodes[1].core.View(0).Last
		c.nodes[c.other(c.leader(0))].core.consensus.Propose(proposal.Proposal{Kind: state.KindSetting, Payload: bad.Encode()})
		c.pass(second)
		if after := c.nodes[1].core.View(0).Last; after != before || !c.nodes[c.leader(0)].logged("rejected an invalid forwarded proposal") {
			t.Errorf("the log went from entry %d to %d", before, after)
		}
		c.publish(1, "OK", "a")
	})
	t.Run("committed entry", func(t *testing.T) {
		c := newCluster(t, 3, step.Config{})
		leader := c.nodes[c.leader(0)]
		leader.core.consensus.Replicas[0].Group.Propose(replica.EncodeEntry(state.KindSetting, replica.Origin{}, bad.Encode()))
		c.until("the leader exits", func() bool { return leader.exited != "" })
		wantExit(t, leader)
	})
	t.Run("snapshot", func(t *testing.T) {
		l := newLagging(t, step.Config{}, 100)
		for _, r := range l.nodes {
			r.core.Group(1).Settings = state.Settings{bad}
		}
		r := l.start(l.away)
		l.until("the follower exits", func() bool { return r.exited != "" })
		wantExit(t, r)
	})
	t.Run("journal and backup", func(t *testing.T) {
		c := newCluster(t, 3, step.Config{})
		r := c.nodes[1]
		r.core.Meta.Settings = slices.Insert(r.core.Meta.Settings, 0, bad)
		if _, err := backup.Inspect(bytes.NewReader(c.backup(1, nil)), func(int64, int64) {}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the backup: %v", err)
		}
		c.fillFiles() // The checkpoint in the oldest file now has the setting.
		c.pass(5 * second)
		c.kill(1)
		if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the restart: %v", err)
		}
	})
}
