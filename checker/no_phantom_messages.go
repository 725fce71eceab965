package checker

import (
	"cmp"
	"fmt"
	"strings"

	"pestle/history"
)

// NoPhantomMessages is the name (slug) of the property no-phantom-messages.
const NoPhantomMessages = "no-phantom-messages"

const (
	causeUnknownDamagedBody = "unknown-damaged-body"
	causeNeverSent          = "never-sent"
	causeNeverSentToTopic   = "never-sent-to-topic"
)

func declareNoPhantomMessages() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoPhantomMessages, Class: Safety,
			Statement:  "every message that is delivered or read back was sent to that topic by a producer",
			Needs:      "the run must deliver a message",
			Exemptions: "none for a delivery; other reads are excused after damage to stored data",
			Headline:   "A consumer received a message that no producer had sent",
		},
		causes: []Cause{
			{NoPhantomMessages, causeUnknownDamagedBody, "6efd34f6", nil, "damaged message body that matches no sent message"},
			{NoPhantomMessages, causeNeverSent, "9c5a387d", nil, "no producer sent this message ID"},
			{NoPhantomMessages, causeNeverSentToTopic, "71279797", nil, "no producer sent this message ID to this topic"},
		},
		counters: []Counter{
			{NoPhantomMessages, "messages-consumed", "messages consumed", "message consumed"},
		},
	}
}

// noPhantomMessages checks that every consumed message was sent by a producer.
//
// A producer must have tried to send the message ID to the topic that it was consumed from;
// an ack is not required. Other safety properties skip a phantom, because they have no sent
// message to compare it with. A damaged body is also a phantom if its ID is missing or was
// never sent.
type noPhantomMessages struct {
	run *run
	findings
	early    *earlyConsumes
	consumed int64
}

func (p *noPhantomMessages) found(code string, e *history.Event) { p.add(p.phantom(code, e)) }

func (p *noPhantomMessages) phantom(code string, e *history.Event) Violation {
	name := fmt.Sprintf("%.80q", e.ID)
	if e.ID == "" {
		name = "a message without an ID"
	}
	return newViolation(e, code, "%s was consumed from %s at %s, position %.80q: %s",
		name, cmp.Or(strings.TrimSuffix(e.Topic+"/"+e.Channel, "/"), "the target"), p.run.at(e.T), e.Pos, identifyIn(declareNoPhantomMessages().causes, NoPhantomMessages, code, "").Text)
}

func (p *noPhantomMessages) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.consumed, exposure: counts{"messages-consumed": p.consumed}}
	for i := range p.early.held {
		if h := &p.early.held[i]; !h.attempted {
			j.findings.add(p.phantom(causeNeverSent, &h.event))
		}
	}
	if p.consumed == 0 {
		j.missing = append(j.missing, "no message was consumed")
	}
	return j
}
