package checker

import "pestle/history"

// ExclusiveDelivery is the name (slug) of the property exclusive-delivery.
const ExclusiveDelivery = "exclusive-delivery"

const causePartitionShared = "partition-shared"

func declareExclusiveDelivery() declaration {
	return declaration{
		Entry: Entry{
			Slug: ExclusiveDelivery, Class: Safety,
			Statement:  "a partition is assigned to only one consumer of a group at a time",
			Needs:      "the run must reassign a partition to another consumer",
			Exemptions: "two assignments may overlap if a fault hit the previous consumer or its link after that consumer got the partition",
			Headline:   "Two consumers of one group were assigned the same partition",
		},
		causes: []Cause{
			{ExclusiveDelivery, causePartitionShared, "b71ddb6d", nil, "one partition assigned to two consumers at once"},
		},
		counters: []Counter{
			{ExclusiveDelivery, "partitions-assigned", "partition assignments", "partition assignment"},
			{ExclusiveDelivery, "partitions-reassigned", "reassignments to another consumer", "reassignment to another consumer"},
		},
	}
}

// exclusiveDelivery checks that a partition is assigned to only one consumer of a channel
// at a time.
//
// The target numbers its assignment rounds. Assigning a partition to two consumers in the
// same round is a violation, unless the first consumer was disrupted in between: a target
// that has forgotten a channel restarts its round numbers. Rounds start at 1; an assignment
// without one cannot be compared.
type exclusiveDelivery struct {
	run *run
	findings
	owners map[groupLog]owner
	given  int64
	moved  int64 // Number of partitions reassigned to another consumer.
	blind  int64 // Number of reassignments for which a round is unknown.
}

type owner struct {
	by    *consumer
	round int
	since int64
}

func (p *exclusiveDelivery) begins(s *stream, by *consumer, place place, e *history.Event) {
	if p.owners == nil {
		p.owners = map[groupLog]owner{}
	}
	had := p.owners[groupLog{s.index, place.index}]
	p.owners[groupLog{s.index, place.index}] = owner{by, e.Try, e.T}
	p.given++
	if had.by == nil || had.by == by {
		return
	}
	p.moved++
	if had.round == 0 || e.Try == 0 {
		p.blind++
		return
	}
	if had.round == e.Try && had.by.onLink(anyBroker, had.since, gone|lost) == 0 { // An assignment ends with its connection.
		p.addUnless(had.by.onLink(anyBroker, had.since, anyDisruption), newViolation(e, causePartitionShared,
			"%s was assigned partition %s of %s at %s in rebalance round %d, although another consumer had been assigned it in the same round at %s", e.Src, place.name, s, p.run.at(e.T), e.Try, p.run.at(had.since)))
	}
}

func (p *exclusiveDelivery) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.given - p.blind - p.excused.total(), exposure: counts{
		"partitions-assigned":   p.given,
		"partitions-reassigned": p.moved,
	}}
	switch {
	case p.given == 0:
		p.run.markUncheckable(&j, "no consumer reported its partition assignment")
	case p.moved == 0:
		j.missing = append(j.missing, "overlapping assignments could not be checked, because no partition was reassigned to another consumer")
	case p.moved == p.blind:
		j.missing = append(j.missing, "overlapping assignments could not be checked, because the consumers did not report the rounds of their assignments")
	}
	return j
}
