package core

import (
	"bytes"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"pestle/broker/state"
	"pestle/broker/step"
)

func TestNoPartitionIDLeft(t *testing.T) {
	r := newRig(t, step.Config{})
	r.core.Meta.Partitions = math.MaxUint32
	p := r.dial()
	p.Publish("t", []byte("a"))
	p.want("E_PUB_FAILED no partition id is left for another topic")
}

// A checkpoint holds the complete state: loading it and encoding it again yields the same
// bytes.
func TestCheckpointIsTheState(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := newNodeModel(failer{t, rt}, step.Config{DataGroups: 3})
		for _, a := range rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) action {
			return action{rapid.IntRange(0, 9).Draw(rt, "kind"), rapid.IntRange(0, 99).Draw(rt, "a"), rapid.IntRange(0, 99).Draw(rt, "b")}
		}), 1, 60).Draw(rt, "actions") {
			s.act(a)
		}
		meta := s.core.Meta.Checkpoint()
		again, err := state.LoadMetadata(meta)
		if err != nil || !bytes.Equal(again.Checkpoint(), meta) {
			rt.Fatalf("metadata: %v\n%x\n%x", err, meta, again.Checkpoint())
		}
		for _, g := range s.core.Groups {
			shared := g.Checkpoint()
			again, err := state.LoadGroup(shared, state.Nowhere{})
			if err != nil || !bytes.Equal(again.Checkpoint(), shared) {
				rt.Fatalf("data group: %v\n%x\n%x", err, shared, again.Checkpoint())
			}
		}
	})
}

// Replaying a journal reproduces the state of the node that wrote it.
func TestReplayMakesTheSameState(t *testing.T) {
	s := newRig(t, step.Config{FileSize: 2 << 10})
	c := s.consumer("t", "ch", 10)
	s.consumer("t", "other#ephemeral", 0).hangUp()
	for range 50 {
		s.dial().publish("t", strings.Repeat("x", 50))
		finishAll(c)
		s.pass(ledgerDelay)
	}
	s.dial().publish("t", "a", "b", "c", "d")
	list := c.deliveries()
	c.Finish(list[2].ID)
	c.Requeue(list[3].ID, 7000)
	c.Requeue(list[1].ID, 0)
	s.pass(second)
	before := [][]byte{s.core.Meta.Checkpoint(), s.core.Groups[0].Checkpoint()}
	if slices.Sorted(maps.Keys(s.disk))[0] < 2 {
		t.Fatal("no file was removed, so no checkpoint is read")
	}
	s.restart()
	after := [][]byte{s.core.Meta.Checkpoint(), s.core.Groups[0].Checkpoint()}
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("state (-before +after):\n%s", diff)
	}
}
