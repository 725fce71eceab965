package checker

import "pestle/history"

// WrongDestination is the name (slug) of the property wrong-destination.
const WrongDestination = "wrong-destination"

const causeWrongPartition = "wrong-partition"

func declareWrongDestination() declaration {
	return declaration{
		Entry: Entry{
			Slug: WrongDestination, Class: Safety,
			Statement:  "a message is consumed only from the partition that it was sent to",
			Needs:      "the run must deliver a message whose ack named its partition",
			Exemptions: "no fault justifies a violation; a message is skipped if one of its sends has an unknown outcome, or its acks name several partitions",
			Headline:   "Message {id} was consumed from a different partition than it was sent to",
		},
		causes: []Cause{
			{WrongDestination, causeWrongPartition, "8f246727", nil, "message consumed from a different partition than it was sent to"},
		},
		counters: []Counter{
			{WrongDestination, "partitions-compared", "messages checked against the acked partition", "message checked against the acked partition"},
		},
	}
}

// wrongDestination checks that a message is consumed only from the partition named in its
// ack.
//
// A client may choose another partition for a retry, so a message is checked only if all
// its tries got a definite response and all acks name one partition. A message that appears
// in another topic is reported as a phantom instead.
type wrongDestination struct {
	run *run
	findings
	checked int64
}

// sighted compares the partitions in which m was acked and read.
func (p *wrongDestination) sighted(m *message, place place, from source, e *history.Event) {
	switch {
	case from == fromAck:
		m.scattered = m.scattered || m.sentTo != nil && m.sentTo != place.log
		m.sentTo = place.log
	case from == fromRead && (m.seenIn == nil || m.seenIn == m.sentTo):
		m.seenIn = place.log
	}
	if m.sentTo == nil || m.seenIn == nil || m.scattered || m.misplaced || m.acked+m.failed < len(m.tries) {
		return
	}
	p.checked++
	if m.seenIn != m.sentTo {
		m.misplaced = true
		p.add(newViolation(e, causeWrongPartition,
			"%s was consumed from partition %s of %s, but was acked in partition %s (detected at %s)", e.ID, m.seenIn.name, m.topic.name, m.sentTo.name, p.run.at(e.T)))
	}
}

func (p *wrongDestination) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.checked, exposure: counts{"partitions-compared": p.checked}}
	if p.checked == 0 {
		p.run.markUncheckable(&j, noPositions)
	}
	return j
}
