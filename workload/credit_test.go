package workload

import "testing"

func TestProducerOnRequestSendsOnlyForCredit(t *testing.T) {
	cfg := producerConfig()
	cfg.OnRequest = true
	p, err := NewProducer(cfg, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		event Event
		sends int
	}{
		{Event{Kind: EvStart}, 0},
		{Event{Kind: EvCredit, Count: 5}, 2}, // the pending limit
		{Event{Kind: EvAck, ID: ID{1, 1}, Try: 1}, 1},
		{Event{Kind: EvCredit}, 0},
		{Event{Kind: EvAck, ID: ID{1, 2}, Try: 1}, 0},
		{Event{Kind: EvFail, ID: ID{1, 3}, Try: 1}, 0},
		{Event{Kind: EvTimer}, 1}, // the retry
		{Event{Kind: EvAck, ID: ID{1, 3}, Try: 2}, 0},
		{Event{Kind: EvDrain}, 2},
	} {
		var fx Effects
		now, sends := int64(i)*1000*ms, 0
		p.Step(now, step.event, &fx)
		for _, e := range fx.List {
			sends += len(e.Sends)
		}
		if next, _ := p.NextDeadline(); sends != step.sends || next <= now {
			t.Fatalf("step %d: %d sends, want %d; the next deadline is in %d ns", i, sends, step.sends, next-now)
		}
	}
}

func TestCallerEndsItsDrainIfNothingIsAccepted(t *testing.T) {
	cfg := producerConfig()
	cfg.Caller, cfg.Tries = true, 20
	p, err := NewProducer(cfg, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	events, tries, ends := []Event{{Kind: EvStart}, {Kind: EvDrain}}, 0, 0
	for now := int64(0); now < 15_000*ms; now += 10 * ms {
		var fx Effects
		for _, e := range append(events, Event{Kind: EvTimer}) {
			p.Step(now, e, &fx)
		}
		events = nil
		for _, e := range fx.List {
			for _, s := range e.Sends {
				events, tries = append(events, Event{Kind: EvFail, ID: s.ID, Try: s.Try}), tries+1
			}
			if e.History.Text == NoSentinel {
				ends++
			}
		}
	}
	if tries != cfg.Tries || ends != 1 {
		t.Errorf("%d tries and %d ends of the drain, want %d and 1", tries, ends, cfg.Tries)
	}
}
