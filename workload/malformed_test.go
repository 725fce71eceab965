package workload

import (
	"encoding/json"
	"testing"
	"unicode/utf8"

	"pestle/history"
)

func linesOf(fx *Effects) (lines []history.Event) {
	for _, e := range fx.List {
		if e.Kind == FxHistory {
			lines = append(lines, e.History)
		}
	}
	return lines
}

func TestAMalformedInputHasNoIDAndLeavesOnlyANote(t *testing.T) {
	for _, form := range []string{IDText, IDUUID, IDInteger} {
		in := Input{Template: "{id}", Keys: 2, IDForm: form}
		plan := ProducerPlan{Name: "producer-1", Interval: 1, Pending: 1, MaxSize: 1, OnRequest: true}
		p, err := NewProducer(ProducerConfig{ProducerPlan: plan, Tries: 3, Backoff: 1, Timeout: 1, Input: in}, Resume{})
		if err != nil {
			t.Fatal(err)
		}
		p.Step(0, Event{Kind: EvStart}, &Effects{})
		var fx Effects
		p.Step(0, Event{Kind: EvMalformed, Count: int(Damaged)}, &fx)
		send := fx.List[0].Sends[0]
		if json.Valid(send.Body) || utf8.Valid(send.Body) {
			t.Errorf("the body %q is not damaged", send.Body)
		}
		if ids := in.FindIDs(in.Body(send.ID)); ids != nil {
			t.Errorf("its id is valid as %v", ids)
		}
		p.Step(0, Event{Kind: EvUnknown, ID: send.ID, Try: 1}, &fx)
		p.Step(0, Event{Kind: EvAck, ID: send.ID, Try: 1}, &fx)
		if lines := linesOf(&fx); len(lines) != 1 || lines[0].What != history.NoteAppMalformed {
			t.Errorf("the history has %+v", lines)
		}
	}
}

func TestAConsumerSkipsOnlyTheMalformedInputsThatTheRunSends(t *testing.T) {
	for _, test := range []struct {
		skips    bool
		body     string
		recorded bool
	}{
		{true, Empty.body(), false},
		{true, Damaged.body(), false},
		{true, "other garbage", true},
		{false, Empty.body(), true},
	} {
		c, err := NewConsumer(ConsumerConfig{ConsumerPlan: ConsumerPlan{Name: "consumer-a-1", Channel: "a"}, Topic: "t", SkipsMalformed: test.skips}, Resume{})
		if err != nil {
			t.Fatal(err)
		}
		c.Step(0, Event{Kind: EvStart}, &Effects{})
		var fx Effects
		c.Step(0, Event{Kind: EvDelivery, Delivery: Delivery{Body: []byte(test.body)}}, &fx)
		if recorded := len(linesOf(&fx)) > 0; recorded != test.recorded {
			t.Errorf("%+v: the history has %+v", test, linesOf(&fx))
		}
	}
}
