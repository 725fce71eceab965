package reports

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
)

const quoted = "producer-1-1"

func (c *brokerCase) add(at int64, e history.Event) *brokerCase {
	e.T = at * second
	c.events = append(c.events, e)
	return c
}

func (c *brokerCase) send(at int64, id string) *brokerCase {
	return c.add(at, history.Event{Src: "producer-1", Ev: history.Attempt, ID: id, Try: 1})
}

func (c *brokerCase) deliver(at int64, id, position string) *brokerCase {
	return c.add(at, history.Event{Src: "consumer-a-1", Ev: history.Consume, ID: id, Channel: "a", Pos: position})
}

func (c *brokerCase) ackAsDuplicate(at int64) *brokerCase {
	return c.add(at, history.Event{Src: "producer-1", Ev: history.Ack, What: history.AckDuplicate, ID: quoted})
}

func TestTheHeadlineBlamesOnlyTheFaultsThatTheQuotedMessageMet(t *testing.T) {
	sent := func() *brokerCase { return newBrokerCase("nats", nil).send(2, quoted) }
	inPartition := history.Event{Src: "producer-1", Ev: history.Ack, ID: quoted, Pos: "0/1"}
	const loses = "NATS loses acknowledged messages "
	for name, c := range map[string]struct {
		run        *brokerCase
		code, want string
	}{
		"a later message passed it before the second fault": {
			sent().ack(2, quoted).outage(3, faults.Kill).send(5, "producer-1-2").deliver(6, "producer-1-2", "").outage(10, faults.PowerLoss), "", loses + "after a kill.",
		},
		"that message was in another partition": {
			sent().add(2, inPartition).outage(3, faults.Stop).send(5, "producer-1-2").deliver(6, "producer-1-2", "1/1").outage(10, faults.Kill), "", loses + "after a stop and a kill.",
		},
		"it waited through both faults": {
			sent().ack(2, quoted).outage(3, faults.Stop).outage(10, faults.Kill), "", loses + "after a stop and a kill.",
		},
		"it was delivered between the faults": {
			sent().ack(2, quoted).outage(3, faults.Stop).deliver(8, quoted, "").outage(10, faults.Kill), "", loses + "after a kill.",
		},
		"it was acked after the first fault": {
			sent().outage(3, faults.Stop).ack(8, quoted).outage(10, faults.Kill), "", loses + "after a kill.",
		},
		"it was lost before every fault": {
			sent().ack(2, quoted).send(5, "producer-1-2").deliver(6, "producer-1-2", "").outage(10, faults.Kill), "", loses + "before any fault.",
		},
		"it was acked as a duplicate after a pause": {
			sent().fault(3, faults.Fault{Kind: faults.Pause}).ackAsDuplicate(8).send(9, "producer-1-2").deliver(9, "producer-1-2", "").outage(30, faults.Kill),
			checker.CauseDuplicateAckLost, "NATS loses messages that it acknowledged as duplicates after a pause.",
		},
		"a replica has been broken since an earlier fault": {
			newBrokerCase("nats", nil).outage(3, faults.Stop).send(20, quoted).ack(20, quoted).deliver(21, quoted, ""),
			checker.CauseMissingOnReplica, "NATS lacks acknowledged messages on a replica after a stop.",
		},
	} {
		run, _ := c.run.fails(checker.NoDataLoss, checker.Violation{T: 90 * second, ID: quoted, Channel: "a", Code: c.code})
		if got := run.Diagnosis.sentence(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheStorySaysThatAnAckWasOfADuplicate(t *testing.T) {
	c := newBrokerCase("nats", nil).send(2, quoted).ackAsDuplicate(3)
	run, verdict := c.fails(checker.NoDataLoss, checker.Violation{T: 9 * second, ID: quoted, Channel: "a", Code: checker.CauseDuplicateAckLost})
	story, _ := NewStory(run, verdict, c.events)
	if !strings.Contains(story.What, "as a duplicate") {
		t.Errorf("the story begins with %q", story.What)
	}
	if !slices.ContainsFunc(story.Steps, func(s Step) bool { return s.Code == StepAcked && strings.Contains(s.Text, "duplicate") }) {
		t.Errorf("the steps are %q", story.Lines())
	}
}
