package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// The broker works even if the wall clock is before 1970.
func TestWallClockBeforeTheEpoch(t *testing.T) {
	r := &rig{
		t: t, cfg: step.Config{FileSize: 64 << 10}, now: step.Time{Mono: 1e9, Wall: -5 * second},
		disk: map[uint64]*diskFile{}, clients: map[step.ConnID]*connection{}, replies: map[step.RequestID]*step.Reply{},
	}
	r.start()
	r.dial().publish("t", "a")
	r.restart()
	r.consumer("t", "ch", 1).want("a/1")
}

// A number of groups that recovery would reject is already rejected at the first start.
func TestTooManyGroups(t *testing.T) {
	r := &rig{t: t, cfg: step.Config{DataGroups: state.MaxGroups + 1}}
	if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), "at most 255 data groups") {
		t.Errorf("got %v", err)
	}
}

// A full disk can delay the opening of a new channel until the topic's only other channel
// is gone. Messages published in that interval belong to the new channel, and their file is
// removed once that channel has finished them.
func TestChannelOpensOnAPartitionThatLostItsOthers(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	other := r.consumer("t", "other#ephemeral", 0)
	p := r.dial()
	c := r.dial()
	c.Subscribe("t", "ch")
	refuseChannelOpen(r, "ch")
	other.hangUp()
	r.settle()
	p.publish("t", "a", "b")
	c = r.consumer("t", "ch", 1)
	wantBodies(t, finishAll(c), "a")
	wantBodies(t, finishAll(c), "b")
	r.pass(second)
	if live := r.core.writer.Files[0].Live; live != 0 {
		t.Errorf("%d messages keep the file", live)
	}
}

// Creating a channel takes two log entries: one in the metadata, and one that opens it on
// the partition. Channels are opened in the order of their creation, even if the first
// one's open entry was refused and another channel was created in the meantime.
func TestChannelsOpenInTheOrderOfTheirCreation(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	p := r.dial()
	p.publish("t", "a")
	first := r.dial()
	first.Subscribe("t", "first")
	refuseChannelOpen(r, "first")
	r.consumer("t", "second", 1).want()
	r.consumer("t", "first", 1).want("a/1")
}

// refuseChannelOpen runs a SUB until its channel exists in the metadata. It then makes the
// entry that opens the channel on its partition fail, as on a full disk.
func refuseChannelOpen(r *rig, name string) {
	r.t.Helper()
	w := r.core.writer
	creates := func(p *proposal.Proposal) bool { return p.Kind == state.KindChannelCreate }
	for !slices.ContainsFunc(r.core.consensus.Replicas[0].Proposed.All, creates) {
		if !r.work() {
			r.t.Fatal("no channel-create is proposed")
		}
	}
	size := w.Current().Size
	w.Why, w.Current().Size = "no space left on device", w.At
	r.settle()
	w.Why, w.Current().Size = "", size
	_, created := r.core.Meta.ByName["t"].Channel(name)
	for _, ch := range r.core.Groups[0].Partitions[0].Channels {
		if !created || ch.Name == name {
			r.t.Fatal("the channel was to be created and not opened")
		}
	}
}

// When the IDs for channels run out, new channels are refused and existing ones continue.
func TestChannelIDsDoNotWrap(t *testing.T) {
	r := newRig(t, step.Config{Origins: step.Origins{Channel: 1<<32 - 4}})
	last := r.consumer("t", "last", 1)
	r.consumer("t", "more", 1).want("E_SUB_FAILED no channel id is left; move to a new cluster")
	r.dial().publish("t", "a")
	last.want("a/1")
}
