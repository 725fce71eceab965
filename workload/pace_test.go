package workload

import "testing"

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
