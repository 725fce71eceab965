package workload

import (
	"slices"
	"strconv"
	"testing"
)

func TestAProducerChangesItsPaceOnRequest(t *testing.T) {
	cfg := producerConfig()
	cfg.Interval, cfg.Timeout = 100*ms, 10_000*ms
	p, err := NewProducer(cfg, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	ack := func(counter uint64) Event { return Event{Kind: EvAck, ID: ID{1, counter}, Try: 1} }
	for i, step := range []struct {
		at    int64
		event Event
		sends int
	}{
		{0, Event{Kind: EvStart}, 1},
		{1, Event{Kind: EvRush, Count: 2}, 0}, // a send is under way
		{2, ack(1), 1},
		{3, ack(2), 1},
		{4, ack(3), 0},
		{5, Event{Kind: EvHold}, 0},
		{500, Event{Kind: EvTimer}, 0},
		{600, Event{Kind: EvRelease}, 1},
		{601, ack(4), 0},
	} {
		var fx Effects
		p.Step(step.at*ms, step.event, &fx)
		sends := 0
		for _, e := range fx.List {
			sends += len(e.Sends)
		}
		if sends != step.sends {
			t.Fatalf("step %d: %d sends, want %d", i, sends, step.sends)
		}
	}
}

func TestAProducerChangesItsRetriesOnRequest(t *testing.T) {
	outcome := func(kind EventKind, counter uint64, try int) Event {
		return Event{Kind: kind, ID: ID{1, counter}, Try: try}
	}
	type step struct {
		at    int64
		event Event
		sends string
	}
	timer := Event{Kind: EvTimer}
	for name, steps := range map[string][]step{
		"a send without an answer waits, and does not hold up others": {
			{1, Event{Kind: EvPostpone}, ""}, {2, outcome(EvUnknown, 1, 1), ""},
			{100, timer, "2"}, {200, timer, "3"}, {300, timer, ""},
			{301, Event{Kind: EvResume}, "1"},
			{302, outcome(EvUnknown, 1, 2), ""}, {402, timer, "1"},
		},
		"a refused send does not wait": {{1, Event{Kind: EvPostpone}, ""}, {2, outcome(EvFail, 1, 1), ""}, {52, timer, "1"}},
		"the drain does not wait":      {{1, Event{Kind: EvPostpone}, ""}, {2, outcome(EvUnknown, 1, 1), ""}, {3, Event{Kind: EvDrain}, "1"}},
		"one message probes until a later send succeeds": {
			{1, Event{Kind: EvProbe}, ""}, {100, timer, ""},
			{110, outcome(EvAck, 1, 1), "2"}, {300, timer, ""},
			{310, outcome(EvAck, 2, 1), "3"}, {410, timer, "4"},
		},
	} {
		p, err := NewProducer(producerConfig(), Resume{})
		if err != nil {
			t.Fatal(err)
		}
		p.Step(0, Event{Kind: EvStart}, new(Effects))
		for _, s := range steps {
			var fx Effects
			p.Step(s.at*ms, s.event, &fx)
			sends := ""
			for _, e := range fx.List {
				for _, send := range e.Sends {
					sends += strconv.FormatUint(send.ID.Counter, 10)
				}
			}
			if sends != s.sends {
				t.Errorf("%s: at %d ms it sends %q, want %q", name, s.at, sends, s.sends)
			}
		}
	}
}

// floodSizes returns the body sizes of a flood, if the target refuses those above a limit.
func floodSizes(t *testing.T, flood Event, limit int) (acked, refused []int) {
	t.Helper()
	cfg := producerConfig()
	cfg.Interval, cfg.Timeout, cfg.Pending = 10_000*ms, 10_000*ms, 4
	p, err := NewProducer(cfg, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	events := []Event{{Kind: EvStart}, flood}
	for ; len(events) > 0; events = events[1:] {
		var fx Effects
		p.Step(ms, events[0], &fx)
		for _, e := range fx.List {
			for _, s := range e.Sends {
				if len(s.Body) > limit {
					refused, events = append(refused, len(s.Body)), append(events, Event{Kind: EvFail, ID: s.ID, Try: s.Try})
				} else {
					acked, events = append(acked, len(s.Body)), append(events, Event{Kind: EvAck, ID: s.ID, Try: s.Try})
				}
			}
		}
	}
	if len(p.open) > 0 {
		t.Errorf("%d messages wait for a retry", len(p.open))
	}
	return acked, refused
}

func TestAFloodHasMessagesAsLargeAsTheTargetAccepts(t *testing.T) {
	acked, _ := floodSizes(t, Event{Kind: EvFlood, Count: 700}, 1<<20)
	if len(acked) != 701 || slices.Max(acked) != mostFloodBytes {
		t.Errorf("%d messages, of which the largest has %d bytes", len(acked), slices.Max(acked))
	}
	const limit = 65_535
	acked, refused := floodSizes(t, Event{Kind: EvFlood, Count: 2100}, limit)
	if largest := slices.Max(acked); largest < limit*3/4 || len(refused) > 10 {
		t.Errorf("the largest message has %d bytes, after %d refusals", largest, len(refused))
	}
}

func TestAFloodMayHaveFewLargeMessages(t *testing.T) {
	acked, _ := floodSizes(t, Event{Kind: EvFlood, Count: 700, MostLarge: 3}, 1<<20)
	if large := slices.DeleteFunc(acked, func(size int) bool { return size < 7000 }); len(large) != 3 {
		t.Errorf("the large messages have %v bytes", large)
	}
}
