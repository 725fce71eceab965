package checker

import (
	"slices"
	"strings"

	"pestle/history"
)

// PositionConsistency is the name (slug) of the property position-consistency.
const PositionConsistency = "position-consistency"

const causePositionConflict = "position-conflict"

func declarePositionConsistency() declaration {
	return declaration{
		Entry: Entry{
			Slug: PositionConsistency, Class: Safety,
			Statement:  "a position (an offset or a broker-assigned ID) always holds the same message, for every reader",
			Needs:      "the run must see some partition offset twice, unless the target promises a unique position (such as an ID) for each message",
			Exemptions: "a partition offset may never be reused; other positions, such as broker-assigned IDs, may be reused after their topic was deleted or the delivering broker, or a majority, lost stored data since their first use",
			Headline:   "Two different messages were seen at the same offset or broker-assigned ID",
		},
		causes: []Cause{
			{PositionConsistency, causePositionConflict, "3bd0fa24", nil, "two different messages at the same position"},
		},
		counters: []Counter{
			{PositionConsistency, "positions-known", "positions recorded", "position recorded"},
			{PositionConsistency, "positions-compared", "repeated reads compared", "repeated read compared"},
		},
	}
}

// positionConsistency checks that a position always holds the same message for every
// reader.
//
// Every sighting that names a position is compared with the first message
// seen there, which is kept as a 4-byte hash. A collision can hide a violation but cannot
// cause a false positive.
//
// Positions that are not in a log are checked only with Config.UniquePositions. A target
// may reuse those after their topic was deleted, or if the delivering broker or a majority lost
// stored data since their first use. If
// an acked message was lost, the loss is reported instead.
type positionConsistency struct {
	run *run
	findings
	known, compared int64

	recent recentPositions // Messages seen under recent broker-assigned IDs. Partition offsets are tracked elsewhere.
	reused []reuse         // Cases of one broker-assigned ID naming two messages, up to maxUnlisted.
	reuses int64           // Total number of times that one broker-assigned ID named two messages.
}

// reuse records that a broker assigned the same ID to two messages. It is not used for
// partition offsets.
type reuse struct {
	topic     *topic
	violation Violation
}

// sighted checks the position of a message that was first sent to t at the given time.
func (p *positionConsistency) sighted(t *topic, sent int64, from source, e *history.Event) {
	if place, isLog := p.run.placeOf(t, e.Pos); isLog {
		p.holds(place, from, e)
	} else if e.Pos != "" {
		p.outsideLog(t, sent, e)
	}
}

// stranger checks the offset of a message that is not known to have been sent to t.
func (p *positionConsistency) stranger(t *topic, e *history.Event) {
	if place, isLog := p.run.placeOf(t, e.Pos); isLog && e.What != history.NoteCommitting {
		p.holds(place, fromRead, e)
	}
}

// holds records the event's message at a partition offset and reports a conflict if another
// message was there.
func (p *positionConsistency) holds(place place, from source, e *history.Event) {
	known, other := place.seen(e.ID, from)
	if other {
		p.add(newViolation(e, causePositionConflict,
			"%s was seen at offset %s at %s, although that offset had held a different message", e.ID, place, p.run.at(e.T)))
	}
	p.count(known)
}

// outsideLog checks that a broker-assigned ID has not been used for another message.
// It is for brokers without partition offsets.
func (p *positionConsistency) outsideLog(t *topic, sent int64, e *history.Event) {
	if !p.run.cfg.UniquePositions || sent < t.deletedAt || strings.HasSuffix(t.name, "#ephemeral") {
		return // the message may belong to an earlier topic of that name
	}
	slot, firstUsed := p.recent.slot(t, e.Pos, sent)
	known, other := occupy(slot, e.ID)
	p.count(known)
	if !other || p.excuse(p.run.onSource(p.run.brokers.of(e.Target), firstUsed, dataDamaged)|p.run.onMajority(firstUsed, dataDamaged)) {
		return
	}
	p.reuses++
	if len(p.reused) < maxUnlisted {
		p.reused = append(p.reused, reuse{t, newViolation(e, causePositionConflict,
			"%s was seen at position %.80q of %s at %s, although that position had held a different message", e.ID, e.Pos, t.name, p.run.at(e.T))})
	}
}

// deleted runs when a topic's deletion is recorded. It withdraws the latest reports of
// reused message IDs in that topic. The deletion is recorded late, and a recreated topic
// may reuse IDs.
func (p *positionConsistency) deleted(t *topic) {
	t.deletedAt = p.run.now + 1
	before := len(p.reused)
	p.reused = slices.DeleteFunc(p.reused, func(r reuse) bool { return r.topic == t && r.violation.T >= p.run.now-failoverLag })
	if len(p.reused) < before {
		p.reuses = int64(len(p.reused)) // The conflicts that were counted but not kept are even newer, so drop them too.
	}
}

func (p *positionConsistency) count(known bool) {
	if known {
		p.compared++
	} else {
		p.known++
	}
}

func (p *positionConsistency) result(dataLost bool) rawResult {
	j := rawResult{findings: p.clone(), checked: p.known + p.compared - p.excused.total(), exposure: counts{
		"positions-known":    p.known,
		"positions-compared": p.compared,
	}}
	if !dataLost {
		for _, r := range p.reused {
			j.findings.add(r.violation)
		}
		j.findings.total += p.reuses - int64(len(p.reused))
	}
	switch {
	case p.known == 0:
		p.run.markUncheckable(&j, noLog)
	case p.compared == 0 && p.run.logs > 0:
		j.missing = append(j.missing, "no offset was seen twice, so the run could not check that an offset always holds the same message")
	}
	return j
}
