package workload

import (
	"fmt"
	"strings"
	"testing"

	"pestle/history"
)

// starts feeds events to a producer with an interval of 100 ms that has started at 1000, and returns
// its further first attempts. Each step is a time in ms and an event.
func starts(t *testing.T, pending int, steps ...any) string {
	t.Helper()
	cfg := producerConfig()
	cfg.Pending = pending
	p, err := NewProducer(cfg, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	p.Step(1000*ms, Event{Kind: EvStart}, &Effects{})
	var fx Effects
	for i := 0; i < len(steps); i += 2 {
		p.Step(int64(steps[i].(int))*ms, steps[i+1].(Event), &fx)
	}
	var list []string
	for _, e := range fx.List {
		if h := e.History; h.Ev == history.Attempt && h.Try == 1 {
			list = append(list, strings.TrimSpace(fmt.Sprintf("at %d late %d missed %d %s", h.T/ms, h.Late/ms, h.Missed, h.What)))
		}
	}
	return strings.Join(list, "; ")
}

func TestAProducerOffersItsRateOrSaysWhatItMissed(t *testing.T) {
	ack := func(counter uint64) Event { return Event{Kind: EvAck, ID: ID{1, counter}, Try: 1} }
	timer := Event{Kind: EvTimer}
	for name, c := range map[string]struct{ got, want string }{
		"a late timer is made up for": {
			starts(t, 8, 1350, timer, 1400, timer),
			"at 1350 late 250 missed 0; at 1350 late 150 missed 0; at 1350 late 50 missed 0; at 1400 late 0 missed 0"},
		"also one message at a time": {
			starts(t, 1, 1001, ack(1), 1350, timer, 1380, ack(2), 1410, ack(3), 1440, ack(4)),
			"at 1350 late 250 missed 0; at 1380 late 180 missed 0; at 1410 late 110 missed 0; at 1440 late 40 missed 0"},
		"but not for more than a second": {
			starts(t, 8, 3150, timer, 3249, timer, 3250, timer),
			"at 3150 late 2050 missed 20; at 3250 late 0 missed 0"},
		"a slow target makes it miss messages": {
			starts(t, 1, 1450, ack(1), 1451, ack(2), 1550, timer),
			"at 1450 late 350 missed 3; at 1550 late 0 missed 0"},
		"a hold is neither late nor missed": {
			starts(t, 1, 1001, ack(1), 1050, Event{Kind: EvHold}, 1800, Event{Kind: EvRelease}),
			"at 1800 late 0 missed 0"},
		"only the wait after a hold counts": {
			starts(t, 1, 1050, Event{Kind: EvHold}, 1800, Event{Kind: EvRelease}, 2050, ack(1)),
			"at 2050 late 250 missed 2"},
		"nor is a probe": {
			starts(t, 8, 1050, Event{Kind: EvProbe}, 1800, ack(1)),
			"at 1800 late 0 missed 0"},
		"nor a silence": {
			starts(t, 1, 1001, ack(1), 1050, Event{Kind: EvSilence, Until: 2050 * ms}, 1550, timer, 1551, ack(2), 2050, timer),
			"at 1550 late 0 missed 0; at 2050 late 0 missed 0"},
		"nor the wait behind an extra message": {
			starts(t, 1, 1001, ack(1), 1050, Event{Kind: EvRush, Count: 1}, 1800, ack(2)),
			"at 1050 late 0 missed 0 extra; at 1800 late 0 missed 0"},
	} {
		if c.got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, c.got, c.want)
		}
	}
}
