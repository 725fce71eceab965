package workload

import (
	"slices"
	"testing"

	"pestle/history"
)

// runConsumer runs a consumer until the given time and delivers a message every 10 ms, each
// with the given attempt count. It returns the actions that the consumer requested, and
// their times.
func runConsumer(t *testing.T, attempts int, change func(*ConsumerConfig), until int64) (all []Effect, times []int64) {
	t.Helper()
	cfg := consumerConfig()
	cfg.InFlight, cfg.MsgTimeout = 5, 1000*ms
	change(&cfg)
	c, err := NewConsumer(cfg, Resume{Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	step := func(now int64, e Event) {
		var fx Effects
		c.Step(now, e, &fx)
		for _, e := range fx.List {
			all, times = append(all, e), append(times, now)
		}
	}
	step(0, Event{Kind: EvStart})
	token := uint64(0)
	for now := int64(0); now < until; {
		deadline, _ := c.NextDeadline()
		if deadline <= now {
			t.Fatalf("at %d the next deadline is %d", now, deadline)
		}
		if next := now/(10*ms)*(10*ms) + 10*ms; deadline > next {
			now, token = next, token+1
			body, _ := Message{ID: ID{1, token}, Topic: "orders"}.Encode()
			step(now, Event{Kind: EvDelivery, Delivery: Delivery{Token: token, Target: "broker-1", Position: "01", Attempts: attempts, Body: body}})
			continue
		}
		now = deadline
		step(now, Event{Kind: EvTimer})
	}
	return all, times
}

// A delivery held for longer than the message timeout is kept alive with repeated touches,
// and then finished or left to time out. Only one such delivery is held at a time.
func TestTouches(t *testing.T) {
	all, times := runConsumer(t, 1, func(c *ConsumerConfig) { c.TouchPermille = 1000 }, 60_000*ms)
	last := map[uint64]int64{}
	long, stuck, touches, lines := 0, 0, 0, 0
	for i, e := range all {
		switch {
		case e.Kind == FxForget && last[e.Token] > 0:
			stuck++
		case e.Kind == FxTouch:
			if before := last[e.Token]; before > 0 && times[i]-before > 750*ms {
				t.Fatalf("delivery %d is touched %d ns after it was", e.Token, times[i]-before)
			}
			last[e.Token] = times[i]
			touches++
		case e.Kind == FxHistory && e.History.Ev == history.Touch:
			lines++
		case e.Kind == FxFinish && last[e.Token] > 0:
			if times[i]-last[e.Token] > 750*ms {
				t.Fatalf("delivery %d is confirmed %d ns after its last touch", e.Token, times[i]-last[e.Token])
			}
			long++
		}
	}
	if long < 10 || long > 60 || stuck == 0 || stuck > long || touches < 2*long || lines != touches {
		t.Errorf("%d deliveries outlast their lease, and %d are stuck, with %d touches and %d lines", long, stuck, touches, lines)
	}
}

// A consumer lets a touched message time out only on its first delivery, so that every
// message is eventually finished.
func TestOnlyTheFirstDeliveryIsAbandoned(t *testing.T) {
	all, _ := runConsumer(t, 2, func(c *ConsumerConfig) { c.TouchPermille = 1000 }, 60_000*ms)
	if i := slices.IndexFunc(all, func(e Effect) bool { return e.Kind == FxForget }); i >= 0 {
		t.Errorf("the second delivery of message %d is forgotten", all[i].Token)
	}
}

// Deliveries from a lost connection are not finished, unless the disconnect event has
// Answerable set.
func TestDeliveriesOfALostConnectionAreNotFinished(t *testing.T) {
	for answerable, want := range map[bool][]uint64{false: {1}, true: {0, 1}} {
		if got := confirmedAfterALoss(t, answerable); !slices.Equal(got, want) {
			t.Errorf("answerable %t: confirmed are %v, want %v", answerable, got, want)
		}
	}
}

func confirmedAfterALoss(t *testing.T, answerable bool) (confirmed []uint64) {
	cfg := consumerConfig()
	cfg.InFlight, cfg.WorkPermille, cfg.WorkMax = 5, 1000, 1000*ms
	c, err := NewConsumer(cfg, Resume{Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	var fx Effects
	for token, broker := range []string{"broker-1", "broker-2"} {
		body, _ := Message{ID: ID{1, 7}, Topic: "orders"}.Encode()
		c.Step(0, Event{Kind: EvDelivery, Delivery: Delivery{Token: uint64(token), Target: broker, Position: "01", Attempts: 1, Body: body}}, &fx)
	}
	c.Step(0, Event{Kind: EvDisconnected, Target: "broker-1", Answerable: answerable}, &fx)
	c.Step(2000*ms, Event{Kind: EvTimer}, &fx)
	for _, e := range fx.List {
		if e.Kind == FxFinish {
			confirmed = append(confirmed, e.Token)
		}
	}
	slices.Sort(confirmed)
	return confirmed
}

// The consumer takes periodic breaks, by sending RDY 0 or by unsubscribing. A break lasts
// at most BreakFor, and then the RDY count is restored.
func TestBreaks(t *testing.T) {
	all, times := runConsumer(t, 1, func(c *ConsumerConfig) { c.BreakEvery, c.BreakFor = 3000*ms, 1000*ms }, 200_000*ms)
	ways, began := map[EffectKind]int{}, int64(0)
	for i, e := range all {
		switch {
		case e.Kind == FxLeave || e.Kind == FxReady && e.Count == 0:
			if began > 0 || all[i-1].History.What != history.NoteCredit || all[i-1].History.Size != 0 {
				t.Fatalf("at %d a break begins within another, or nobody is told", times[i])
			}
			ways[e.Kind]++
			began = times[i]
		case e.Kind == FxReady:
			if e.Count != 5 || began == 0 || times[i]-began > 1000*ms || times[i]-began <= 500*ms {
				t.Fatalf("at %d RDY is %d after a break of %d ns", times[i], e.Count, times[i]-began)
			}
			began = 0
		}
	}
	if ways[FxLeave] < 10 || ways[FxReady] < 10 {
		t.Errorf("the breaks are %v", ways)
	}
}

// The RDY count takes every allowed value but is never 0 twice in a row, and every pause in
// reading ends.
func TestChangingReadyCount(t *testing.T) {
	all, times := runConsumer(t, 1, func(c *ConsumerConfig) {
		c.ReadyEvery, c.DeafEvery, c.DeafFor = 500*ms, 2000*ms, 1000*ms
	}, 60_000*ms)
	seen, last, pauses := map[int]int{}, -1, 0
	for i, e := range all {
		switch e.Kind {
		case FxReady:
			if e.Count == 0 && last == 0 {
				t.Fatal("0 follows 0")
			}
			last = e.Count
			seen[last]++
		case FxPause:
			if e.Deadline <= times[i] || e.Deadline > times[i]+1000*ms {
				t.Fatalf("a pause of %d ns", e.Deadline-times[i])
			}
			pauses++
		}
	}
	if len(seen) != 6 || seen[0] < 30 || pauses < 20 {
		t.Errorf("RDY counts %v, %d pauses", seen, pauses)
	}
}

// When the consumer hangs up on a delivery, it records that in the history and does not
// otherwise answer the delivery.
func TestHangUps(t *testing.T) {
	all, _ := runConsumer(t, 1, func(c *ConsumerConfig) { c.HangUpPermille = 200 }, 10_000*ms)
	ended, finished := map[uint64]bool{}, 0
	for i, e := range all {
		switch e.Kind {
		case FxHangUp:
			if all[i-1].History.What != history.NoteHungUp {
				t.Fatalf("nobody is told of the end at delivery %d", e.Token)
			}
			ended[e.Token] = true
		case FxFinish:
			if finished++; ended[e.Token] {
				t.Fatalf("delivery %d is confirmed over a connection that has ended", e.Token)
			}
		}
	}
	if n := len(ended); n < 100 || n > 300 || n+finished < 990 {
		t.Errorf("%d connections end, and %d deliveries are confirmed", n, finished)
	}
}

func TestAHeldConsumerAnswersOnlyAfterItsRelease(t *testing.T) {
	c, err := NewConsumer(consumerConfig(), Resume{Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	delivery := func(n uint64) Event {
		body, _ := Message{ID: ID{1, n}, Topic: "orders"}.Encode()
		return Event{Kind: EvDelivery, Delivery: Delivery{Token: n, Position: "01", Attempts: 1, Body: body}}
	}
	for i, step := range []struct {
		event    Event
		finishes []uint64
	}{
		{Event{Kind: EvStart}, nil}, {Event{Kind: EvHold}, nil}, {delivery(1), nil}, {delivery(2), nil}, {Event{Kind: EvTimer}, nil},
		{Event{Kind: EvRelease}, []uint64{1, 2}}, {delivery(3), []uint64{3}},
	} {
		var fx Effects
		c.Step(int64(i)*60_000*ms, step.event, &fx)
		var finishes []uint64
		for _, e := range fx.List {
			if e.Kind == FxFinish {
				finishes = append(finishes, e.Token)
			}
		}
		if !slices.Equal(finishes, step.finishes) {
			t.Errorf("step %d finishes %v, want %v", i, finishes, step.finishes)
		}
	}
}
