package checker

import "pestle/history"

// positionConsistency: a position of a log holds one message, for every reader and
// for ever.
//
// An ack may say where its message is, and each consume does. Whoever comes second
// is judged by who was there first. Which message that was is known by four bytes:
// two of the same print can hide a violation, and never make one up.
type positionConsistency struct {
	*run
	findings
	known, compared int64
}

// holds notes that the event's message is at a place.
func (p *positionConsistency) holds(place place, e *history.Event) {
	known, other := place.seen(e.ID)
	if other {
		p.add(breach(e, causePositionConflict,
			"%s was at %s at %s, where another message had been before", e.ID, place, p.run.at(e.T)))
	}
	if known {
		p.compared++
	} else {
		p.known++
	}
}

func (p *positionConsistency) judge() judgement {
	j := judgement{findings: p.clone(), exposure: Exposure{
		"positions known":           p.known,
		"positions seen once again": p.compared,
	}}
	switch {
	case p.known == 0:
		p.unseen(&j, noLog)
	case p.compared == 0:
		j.missing = append(j.missing, "no position was seen twice")
	}
	return j
}
