package antithesis

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/history"
)

// script is a history with one step each second.
type script struct {
	events []history.Event
	seq    map[string]uint64
	now    int64
}

const (
	scriptConsumer = "consumer-ordered-1"
	scriptSum      = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

func (s *script) step(src string, events ...history.Event) *script {
	if s.seq == nil {
		s.seq = map[string]uint64{}
	}
	s.now += second
	for _, e := range events {
		s.seq[src]++
		e.Src, e.Seq, e.T = src, s.seq[src], s.now
		s.events = append(s.events, e)
	}
	return s
}

func (s *script) sight(instance string) *script {
	return s.step("composer-1", history.Event{Ev: history.Note, What: history.NoteInstance, Target: "a:2", Text: instance})
}

func (s *script) publish(n int, outcome history.Kind) *script {
	e := history.Event{ID: messageID(n), Try: 1, Topic: topic}
	attempt := e
	attempt.Ev, attempt.Sum, e.Ev = history.Attempt, scriptSum, outcome
	return s.step("producer-1", attempt, e)
}

func (s *script) deliver(n, attempts int) *script {
	e := history.Event{ID: messageID(n), Topic: topic, Channel: ordered, Consumer: scriptConsumer, Pos: messageID(n), Target: "broker-1"}
	consume := e
	consume.Ev, consume.Attempts, consume.Sum, e.Ev = history.Consume, attempts, scriptSum, history.Finish
	return s.step(scriptConsumer, consume, e)
}

func (s *script) wait(seconds int64) *script {
	s.now += seconds * second
	return s.step("composer-1", history.Event{Ev: history.Note, What: history.NoteTick})
}

func TestJudgingWithoutReportedFaults(t *testing.T) {
	const ack, pass, open, fail = history.Ack, checker.Pass, checker.Inconclusive, checker.Fail
	first := func() *script { return new(script).sight("old").publish(1, ack) }
	repeated := first().deliver(1, 1).wait(5).deliver(1, 2).wait(10)
	for _, c := range []struct {
		name     string
		history  *script
		calmFrom int64
		property string
		want     checker.Status
	}{
		{"order without a fault", first().sight("old").publish(2, ack).deliver(1, 1).deliver(2, 1), never, checker.MessageOrdering, open},
		{"order over a restart", first().sight("old").sight("new").publish(2, ack).deliver(1, 1).deliver(2, 1), never, checker.MessageOrdering, pass},
		{"order over a failed publish", first().publish(2, history.Unknown).publish(3, ack).deliver(1, 1).deliver(3, 1), never, checker.MessageOrdering, pass},
		{"wrong order over a restart", first().sight("old").sight("new").publish(2, ack).deliver(2, 1).deliver(1, 1), never, checker.MessageOrdering, fail},
		{"a finish that a fault may have held up", repeated, repeated.now, checker.DeliveryGuarantee, pass},
		{"a repeat after the faults have stopped", repeated, second + 1, checker.DeliveryGuarantee, fail},
	} {
		g := newStage(t, Settings{TCP: []string{"a:1"}, HTTP: []string{"a:2"}})
		for _, create := range []func() (*actor, error){g.newProducer, g.orderedConsumer} {
			a, err := create()
			if err != nil {
				t.Fatal(err)
			}
			a.release()
		}
		v, err := g.judge(c.history.events, c.calmFrom)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		p := v.Properties[slices.IndexFunc(v.Properties, func(p checker.Property) bool { return p.Slug == c.property })]
		if p.Status != c.want {
			t.Errorf("%s: %s is %s (%s%v), want %s", c.name, c.property, p.Status, p.Reason, p.Violations, c.want)
		}
		if i := slices.IndexFunc(v.Hazards, func(h checker.Hazard) bool { return h.Tested }); i >= 0 {
			t.Errorf("%s: the hazard %s counts as tested", c.name, v.Hazards[i].Name)
		}
	}
}
