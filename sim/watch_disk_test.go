package sim

import (
	"testing"

	"pestle/broker/core"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
)

func TestRecoveriesMayDifferOnlyInTheMessagesOfAGroupThatIsNotWhole(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	b.watch.disks.mirror.Update(b.disk)
	const id = 1000
	recoverWithChannel := func() *core.Core {
		image, _, _ := b.recoverFrom(b.watch.disks.mirror.Files)
		apply := func(kind uint8, payload []byte) {
			if _, err := image.Group(1).Apply(kind, payload, journal.Position{}); err != nil {
				t.Fatal(err)
			}
		}
		apply(state.KindPartitionOpen, state.PartitionOpen{Partition: id, Topic: "t"}.Encode())
		apply(state.KindChannelOpen, state.ChannelOpen{Partition: id, Channel: id, Name: "ch"}.Encode())
		return image
	}
	addMessage := func(p *state.Partition) { p.Messages.Put(index.Message{Offset: p.Next, Size: 1}) }
	pauseChannel := func(p *state.Partition) { p.Channels[0].Paused = true }
	for _, x := range []struct {
		name          string
		change        func(*state.Partition)
		isWhole, same bool
	}{
		{"nothing", func(*state.Partition) {}, true, true},
		{"a message of a whole group", addMessage, true, false},
		{"a message after a snapshot", addMessage, false, true},
		{"a channel after a snapshot", pauseChannel, false, false},
	} {
		one, other := recoverWithChannel(), recoverWithChannel()
		x.change(other.Group(1).Partition(id))
		if got := sameState(one, other, 1, x.isWhole, b.peek); got != x.same {
			t.Errorf("%s differs: the states count as the same: %t, want %t", x.name, got, x.same)
		}
	}
}
