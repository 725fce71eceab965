package workload

import (
	"fmt"
	"strings"
	"testing"
)

func requestedProducer(t *testing.T) *Producer {
	t.Helper()
	plan := ProducerPlan{Name: "producer-1", Interval: 1, Pending: 4, MaxSize: 1, OnRequest: true}
	p, err := NewProducer(ProducerConfig{ProducerPlan: plan, Tries: 3, Backoff: 1, Timeout: 1, Input: Input{Template: "{id}", Keys: 2}}, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	p.Step(0, Event{Kind: EvStart}, &Effects{})
	return p
}

// historyAfter returns the kinds, ids and tries of the lines that some events cause.
func historyAfter(p *Producer, events ...Event) string {
	var fx Effects
	for _, e := range events {
		p.Step(0, e, &fx)
	}
	var lines []string
	for _, line := range linesOf(&fx) {
		lines = append(lines, fmt.Sprintf("%s %s/%d", line.Ev, strings.TrimPrefix(line.ID, "producer-1-"), line.Try))
	}
	return strings.Join(lines, ", ")
}

func TestTheFirstCopysResponseIsWithheldUntilTheSecondIsSent(t *testing.T) {
	p := requestedProducer(t)
	ack := Event{Kind: EvAck, ID: ID{Producer: 1, Counter: 1}, Try: 1}
	if got, want := historyAfter(p, Event{Kind: EvFirstCopy}, ack), "attempt 1/1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := historyAfter(p, Event{Kind: EvSecondCopy}), "unknown 1/1, attempt 1/2, ack 1/1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := historyAfter(p, Event{Kind: EvSecondCopy}); got != "" {
		t.Errorf("a third copy: %q", got)
	}
}

func TestASkippedMessageIsRefusedAndLeavesNoGap(t *testing.T) {
	got := historyAfter(requestedProducer(t), Event{Kind: EvSkip, Count: 1}, Event{Kind: EvCredit, Count: 1})
	if want := "attempt 1/1, fail 1/1, note 1/1, attempt 2/1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
