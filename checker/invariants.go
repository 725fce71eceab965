package checker

import (
	"strings"

	"pestle/history"
)

// invariants reports violations of the target's internal invariants.
//
// Clients notice a broken log late or never, because data held by only one broker is lost
// only after a second failure. A world that inspects running brokers detects the violation
// at once, records it and ends the run. This property reports those records, as well as
// failed checks by the neighbour clients of real brokers. A violation counts even if the
// scenario does not require the property.
type invariants struct {
	*run
	findings
	watched int64
	asked   int64 // Number of checks by neighbour clients.
}

func (p *invariants) watch(e *history.Event) {
	if e.Text == history.InvariantNeighbours {
		p.asked++
	} else {
		p.watched++
	}
}

func (p *invariants) broken(e *history.Event) {
	name, detail, _ := strings.Cut(e.Text, ": ")
	p.add(Violation{T: e.T, Code: name, Detail: e.Target + " breaks " + name + " at " + p.at(e.T) + ": " + detail})
}

func (p *invariants) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"clusters-watched": p.watched}}
	switch {
	case p.asked > 0:
		j.exposure = counts{"neighbour-checks": p.asked}
	case p.watched > 0:
	case p.now == 0:
		j.missing = append(j.missing, "nothing was seen at all")
	default:
		j.blind = "nobody looks into the target in this world"
	}
	return j
}
