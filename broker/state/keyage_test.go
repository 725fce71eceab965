package state

import (
	"fmt"
	"testing"

	"pestle/broker/journal"
)

// publishKeys applies one entry with a run for each of n new keys.
func publishKeys(t *testing.T, g *Group, partition uint32, logTime int64, n int) {
	t.Helper()
	entry := PublishHead(Level5, partition, 0)
	for i := range n {
		run := Run{Count: 1, Sequence: KeySequence(fmt.Sprint(logTime, "-", i)), Width: 1}
		entry = AppendMessage(run.Append(entry), []byte{1})
	}
	Stamp(KindPublish, entry, logTime)
	if _, err := g.Apply(KindPublish, entry, journal.Position{File: 1}); err != nil {
		t.Fatal(err)
	}
}

func TestOldKeysAreSharedFairlyAfterABurst(t *testing.T) {
	g := &Group{Keep: Nowhere{}}
	for i, topic := range []string{"quiet", "burst", "burst", "busy"} {
		g.openPartition(PartitionOpen{uint32(i + 1), topic})
	}
	for i, n := range []int{768, 150_000, 50_000, 20_000} {
		publishKeys(t, g, uint32(i+1), int64(i+1)*second, n)
	}
	counts := func() (list []int) {
		for _, p := range g.Partitions {
			list = append(list, p.keys.count)
		}
		return list
	}
	publishKeys(t, g, 1, MinKeyAge, 1)
	if got := fmt.Sprint(counts()); got != "[769 150000 50000 20000]" {
		t.Errorf("before the minimum age, the partitions have %s keys", got)
	}
	publishKeys(t, g, 1, MinKeyAge+10*second, 1)
	if got := fmt.Sprint(counts()); got != "[770 0 16000 16000]" {
		t.Errorf("after the minimum age, the partitions have %s keys", got)
	}
	loaded, err := LoadGroup(g.Checkpoint(), Nowhere{})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []bool{false, true, true, true} {
		p, stored := loaded.Partitions[i], int64(i+1)*second
		if p.MayHaveForgotten(stored, g.LogTime) != want || p.MayHaveForgotten(stored+1, g.LogTime) {
			t.Errorf("partition %d has forgotten the keys up to %d", p.ID, p.keys.forgotUpTo)
		}
	}
}
