package delivery

import (
	"strings"
	"testing"

	"pestle/broker/index"
	"pestle/broker/state"
)

// Each kind of wrong counter is detected and named in the result.
func TestMiscounted(t *testing.T) {
	for want, change := range map[string]func(*Channel, *Consumer){
		"":                                    func(*Channel, *Consumer) {},
		"1 messages are in flight":            func(ch *Channel, _ *Consumer) { ch.inFlight = 2 },
		"counters say 1 and 9":                func(_ *Channel, cn *Consumer) { cn.queued = 9 },
		"counters say 0 and 0":                func(_ *Channel, cn *Consumer) { cn.InFlight = 0 },
		"in flight to a client that does not": func(ch *Channel, _ *Consumer) { delete(ch.Items, 0) },
		"3 messages are waiting":              func(ch *Channel, _ *Consumer) { ch.done = 1 },
	} {
		part := &state.Partition{Next: 3}
		for o := range part.Next {
			part.Messages.Put(index.Message{Offset: o})
		}
		ch := &Channel{State: &state.Channel{}, part: part, Items: map[uint64]*item{}, cursor: 1, inFlight: 1}
		cn := &Consumer{InFlight: 1}
		it := &item{ch: ch, state: itemInFlight, holder: cn}
		ch.Items[0] = it
		cn.hold(it)
		ch.Join(cn)
		change(ch, cn)
		if got := ch.miscounted(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("want %q, got %q", want, got)
		}
	}
}
