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

// A new leader has yet to schedule the requeued messages 0 and 1. It has adopted message 0, which was
// then requeued again. The scheduling will skip that message, so it must be in a place already.
func TestMiscountedWithAnAdoptedMessage(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Channel)
		want   string
	}{
		"every message is in one place":       {func(*Channel) {}, ""},
		"the adopted message is lost":         {func(ch *Channel) { ch.deferred.pop() }, "2 messages are waiting"},
		"it is scheduled twice":               {func(ch *Channel) { ch.deferred.push(ch.deferred[0]) }, "4 messages are waiting"},
		"it will be scheduled again":          {func(ch *Channel) { ch.adopted = state.Offsets{} }, "4 messages are waiting"},
		"the next one was passed over":        {func(ch *Channel) { ch.requeuedFrom = 2 }, "2 messages are waiting"},
		"the next one will be passed over":    {func(ch *Channel) { ch.adopted.Add(state.Span{Lo: 1, Hi: 2}) }, "2 messages are waiting"},
		"the next one is scheduled early":     {func(ch *Channel) { ch.deferred.push(newDeferred(9, 1, 1)) }, "4 messages are waiting"},
		"one too many is counted as finished": {func(ch *Channel) { ch.done = 1 }, "say that 2 are unfinished"},
	} {
		part := &state.Partition{Next: 3}
		for o := range part.Next {
			part.Messages.Put(index.Message{Offset: o})
		}
		ch := &Channel{State: &state.Channel{}, part: part, unparked: state.Span{Hi: part.End()}}
		ch.State.Due.Set(0, 9)
		ch.State.Due.Set(1, 9)
		ch.adopted.Add(state.Span{Hi: 1})
		ch.deferred.push(newDeferred(9, 0, 1))
		test.change(ch)
		if got := ch.miscounted(); !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%s: want %q, got %q", name, test.want, got)
		}
	}
}
