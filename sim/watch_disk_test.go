package sim

import (
	"testing"

	"pestle/broker/index"
	"pestle/broker/state"
)

func TestRecoveriesMayDifferOnlyInTheMessagesOfAGroupThatIsNotWhole(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	w.run(w.now()+second, func() bool { return w.record.acks > 5 })
	b.mirror.Update(b.disk)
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
		one, _, _ := b.recoverFrom(b.mirror.Files)
		other, _, _ := b.recoverFrom(b.mirror.Files)
		x.change(other.Group(1).Partitions[0])
		if got := sameState(one, other, 1, x.isWhole, b.peek); got != x.same {
			t.Errorf("%s differs: the states count as the same: %t, want %t", x.name, got, x.same)
		}
	}
}
