package core

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/backup"
	"pestle/broker/internal/policy"
	"pestle/broker/state"
	"pestle/broker/step"
)

// stoppedNode reads the journal of a node that does not run.
func (c *rigs) stoppedNode(id uint64) *StoppedNode {
	c.t.Helper()
	r, recovery := c.disks[id], NewStoppedRecovery()
	if err := recovery.Load(r.files(), r.content); err != nil {
		c.t.Fatal(err)
	}
	n, err := recovery.Stopped(c.now.Wall, r.peek)
	if err != nil {
		c.t.Fatal(err)
	}
	return n
}

func backUpStopped(lossy bool, nodes ...*StoppedNode) ([]byte, error) {
	cluster, err := NewStoppedCluster(nodes...)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = backup.Take(cluster.Ask, backup.Origin{Lossy: lossy}, &out)
	return out.Bytes(), err
}

// recovered starts a new cluster of three from the journals of stopped nodes.
func (c *rigs) recovered(nodes ...*StoppedNode) *rigs {
	c.t.Helper()
	data, err := backUpStopped(false, nodes...)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.restored(data, data, data)
}

func (c *rigs) killAll() {
	for id := range c.nodes {
		c.kill(id)
	}
}

// The comparison is generic, so that it also covers state that later features add.
func TestBackupOfAStoppedNodeEqualsThatOfARunningOne(t *testing.T) {
	for _, level := range []uint8{1, 2, 3} {
		c := newCluster(t, 3, step.Config{DataGroups: 2, InitialLevel: level})
		c.createChannels("t", "ch", "slow")
		c.fill(1, "t", 400, 1000) // several journal files
		c.drain("t", "ch")
		c.manage(1, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("deferred")}, DeferMS: 120_000})
		c.fill(1, "no-channel", 5, 0)
		c.pass(second)
		running := c.backup(3, nil)
		c.killAll()
		n := c.stoppedNode(3)
		stopped, err := backUpStopped(false, n)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := fmt.Sprint(inspect(t, stopped).Summary().Topics), fmt.Sprint(inspect(t, running).Summary().Topics); got != want {
			t.Errorf("level %d: got %s, want %s", level, got, want)
		}
		for group := range uint32(3) {
			if r := c.disks[3]; n.c.State(group, r.peek) != r.core.State(group, r.peek) {
				t.Errorf("level %d: the state of group %d differs from that of the running node", level, group)
			}
		}
		c.now.Wall += 60 * second
		to := c.restored(stopped)
		wantBodies(t, to.drain("t", "ch"))
		to.pass(60 * second)
		wantBodies(t, to.drain("t", "ch"), "deferred")
		if got := len(to.drain("t", "slow")); got != 401 {
			t.Errorf("level %d: the slow channel got %d messages", level, got)
		}
	}
}

func TestStoppedNodeHasWhatItNeverSawCommitted(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannels("t", "ch")
	lead := c.leader(c.nodes[1].core.Meta.ByName["t"].Group)
	survivor := c.other(lead)
	c.kill(c.other(lead, survivor))
	r := c.nodes[lead]
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("last")}})
	c.settle()
	if reply := r.replies[r.lastReq]; reply == nil || reply.Code != "" {
		t.Fatalf("the publish got %+v", reply)
	}
	c.killAll()
	wantBodies(t, c.recovered(c.stoppedNode(survivor)).drain("t", "ch"), "last")
}

func TestEachGroupComesFromTheMostRecentSurvivor(t *testing.T) {
	c := newCluster(t, 5, step.Config{})
	c.createChannels("t", "ch")
	c.publish(1, "OK", "a")
	c.kill(4)
	c.pass(3 * second)
	c.publish(1, "OK", "b")
	c.killAll()
	wantBodies(t, c.recovered(c.stoppedNode(4), c.stoppedNode(5)).drain("t", "ch"), "a", "b")
	wantBodies(t, c.recovered(c.stoppedNode(4)).drain("t", "ch"), "a")

	other := newCluster(t, 1, step.Config{})
	other.killAll()
	if _, err := backUpStopped(false, c.stoppedNode(5), other.stoppedNode(1)); err == nil || !strings.Contains(err.Error(), "different clusters") {
		t.Errorf("nodes of two clusters: %v", err)
	}
}

func TestSurvivorWhoseMetadataIsBehindItsDataGroups(t *testing.T) {
	c := newCluster(t, 3, step.Config{DataGroups: 2})
	c.createChannels("t", "ch", "renewed")
	c.createChannels("deleted", "ch")
	c.publish(1, "OK", "a")
	c.kill(3)
	c.pass(3 * second)
	c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "deleted"})
	c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "renewed"})
	c.createChannels("t", "renewed", "added")
	c.manage(1, step.Request{Kind: step.ReqCreateTopic, Topic: "wide", Partitions: 3})
	c.createChannels("wide", "ch")
	c.manage(1, step.Request{Kind: step.ReqSet, Topic: "wide", Channel: "ch", Setting: policy.Name, Value: []byte(`{"ordered": true}`)})
	wide := c.fill(1, "wide", 30, 0)
	c.publish(1, "OK", "b")
	c.createChannels("brief", "ch")
	c.manage(1, step.Request{Kind: step.ReqDelete, Topic: "brief"})
	c.killAll()

	n, want := c.stoppedNode(2), c.disks[2].core.Meta
	n.c.Meta = c.stoppedNode(3).c.Meta
	to := c.recovered(n)
	got := to.nodes[1].core.Meta
	if len(got.Topics) != 2 || got.ByName["wide"].PublishWidth() != 3 || fmt.Sprint(got.Settings) != fmt.Sprint(want.Settings) {
		t.Errorf("got the topics %v with the settings %v, want the settings %v", got.ByName, got.Settings, want.Settings)
	}
	wantBodies(t, to.drain("t", "ch"), "a", "b")
	wantBodies(t, to.drain("t", "renewed"), "b")
	wantBodies(t, to.drain("t", "added"), "b")
	wantBodies(t, slices.Sorted(slices.Values(to.drain("wide", "ch"))), slices.Sorted(slices.Values(wide))...)
	to.createChannels("new", "ch")
	if bodies := to.fill(1, "new", 1, 0); !slices.Equal(to.drain("new", "ch"), bodies) {
		t.Error("a new topic does not work")
	}
}

func TestStoppedNodeWithAnUnreadableBody(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.fill(1, "t", 600, 1000)
	c.killAll()
	first := c.disks[1].disk[1].cached
	first[bytes.Index(first, []byte("t 7 x"))] ^= 1
	if _, err := backUpStopped(false, c.stoppedNode(1)); err == nil || !strings.Contains(err.Error(), "offset 7 of topic t") {
		t.Errorf("got %v", err)
	}
	data, err := backUpStopped(true, c.stoppedNode(1))
	if err != nil {
		t.Fatal(err)
	}
	if s := inspect(t, data).Summary(); s.Messages != 600 || s.Unreadable != 1 {
		t.Errorf("got %+v", s)
	}
}

func TestSurvivorsBackupNamesItsTimesAndAccessRules(t *testing.T) {
	c := newWideCluster(t, 1)
	c.must(1, publishing(0, "a"))
	published := c.peekAll(1, "", 0)[0].LogTime
	c.pass(5 * second)
	rule := state.AccessRule{Certificate: true, Name: "shop", Grants: "publish:t"}
	c.must(1, step.Request{Kind: step.ReqChangeAccess, Value: state.AccessChange{Rule: rule}.Encode()})
	c.killAll()
	node := c.stoppedNode(1)
	cluster, err := NewStoppedCluster(node)
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	if err := backup.Take(cluster.Ask, backup.Origin{LastWrite: node.LastWrite}, &file); err != nil {
		t.Fatal(err)
	}
	contents, err := backup.Inspect(&file, func(int64, int64) {})
	if err != nil {
		t.Fatal(err)
	}
	if s := contents.Summary(); len(s.Groups) != 1 || s.Groups[0].NewestEntry.UnixNano() != published || !s.AccessControl || len(s.AccessRules) != 1 {
		t.Errorf("the summary is %+v", s)
	}
}
