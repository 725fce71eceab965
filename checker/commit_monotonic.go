package checker

import (
	"math"

	"pestle/history"
)

// CommitMonotonic is the name (slug) of the property commit-monotonic.
const CommitMonotonic = "commit-monotonic"

const (
	causeCommitAhead    = "commit-ahead"
	causeCommitWentBack = "commit-went-back"
)

func declareCommitMonotonic() declaration {
	return declaration{
		Entry: Entry{
			Slug: CommitMonotonic, Class: Safety,
			Statement:  "a consumer group's committed offset never moves backwards or past a message that was not consumed",
			Needs:      "some consumer must resume from a committed offset",
			Exemptions: "a consumer that a fault has held up may report a commit after a later one of another consumer, if that consumer began no earlier; with at-most-once delivery, a commit may be one message ahead; a commit may pass a message that retention or compaction may have removed",
			Headline:   "A consumer group's committed offset moved backwards or skipped a message",
		},
		causes: []Cause{
			{CommitMonotonic, causeCommitAhead, "530042bd", nil, "committed offset skips a message that was never consumed"},
			{CommitMonotonic, causeCommitWentBack, "2be0310f", nil, "committed offset moved backwards"},
		},
		counters: []Counter{
			{CommitMonotonic, "positions-committed", "offset commits", "offset commit"},
			{CommitMonotonic, "consumers-resumed", "resumes from a committed offset", "resume from a committed offset"},
		},
	}
}

// commitMonotonic checks that a channel's committed offset in a partition never decreases
// and never passes an unconsumed message.
//
// The target confirms each commit (a committed note) and gives a consumer its starting
// offset (an assigned note). Neither offset may be below an earlier commit, or so far past
// the last consumed message that it skips a known message. In at-most-once mode a message
// is committed before it is handled, so the last message may be skipped. So may a message
// that has expired under the topic's retention.
type commitMonotonic struct {
	run *run
	findings
	groups    map[groupLog]*groupProgress
	committed int64
	resumed   int64 // Number of times that a consumer was assigned a partition at an offset above 0.
}

// groupLog identifies a channel and a partition that it reads, by their indexes.
type groupLog struct {
	stream int32
	log    int
}

type groupProgress struct {
	committed uint64 // Latest committed offset; all earlier messages are finished.
	consumed  uint64 // Offset after the last consumed message.

	committer   *consumer // The consumer that reported the latest commit, or nil.
	committedAt int64

	tenures map[string]*tenure // By the name of the consumer.
}

// tenure holds the offsets that a consumer can have committed while it owned a partition.
type tenure struct {
	from uint64 // Its starting offset, or its latest commit.
	upTo uint64 // The starting offset of the next owner; stillOwned until there is one.
}

const stillOwned = math.MaxUint64

// mayHaveCommitted reports whether a consumer can have committed an offset before it lost the partition.
func (g *groupProgress) mayHaveCommitted(by *consumer, offset uint64) bool {
	t := g.tenures[by.name]
	return t == nil || t.from <= offset && offset <= t.upTo
}

// handOver records that a consumer has become the owner at an offset.
func (g *groupProgress) handOver(to *consumer, offset uint64) {
	//det:orderfree each tenure is changed by itself
	for _, t := range g.tenures {
		if t.upTo == stillOwned {
			t.upTo = offset
		}
	}
	g.tenures[to.name] = &tenure{from: offset, upTo: stillOwned}
}

func (p *commitMonotonic) of(s *stream, l *log) *groupProgress {
	if p.groups == nil {
		p.groups = map[groupLog]*groupProgress{}
	}
	g := p.groups[groupLog{s.index, l.index}]
	if g == nil {
		g = &groupProgress{tenures: map[string]*tenure{}}
		p.groups[groupLog{s.index, l.index}] = g
	}
	return g
}

func (p *commitMonotonic) consumed(s *stream, place place) {
	g := p.of(s, place.log)
	p.run.recordSkippedOffsets(s, g.consumed, place)
	g.consumed = max(g.consumed, place.offset+1)
}

// commits checks an offset whose commit the target confirmed.
//
// A consumer that was held up may learn of its commit only after the next owner has committed more. That commit
// came before the handover, so it is not above the offset at which the next owner began.
func (p *commitMonotonic) commits(s *stream, by *consumer, place place, e *history.Event) {
	p.committed++
	g := p.of(s, place.log)
	isOvertaken := place.offset < g.committed && g.committer != nil && g.committer != by
	isLateReport := isOvertaken && g.mayHaveCommitted(by, place.offset)
	if t := g.tenures[by.name]; t != nil {
		t.from = place.offset
	}
	if isLateReport && p.excuse(by.onLink(anyBroker, g.committedAt-noticeLag, stalled|networkFault)) {
		return
	}
	g.committer, g.committedAt = by, e.T
	p.checkOffset(s, place, e, "was committed")
}

// begins checks the offset at which a consumer is assigned to start reading.
func (p *commitMonotonic) begins(s *stream, by *consumer, place place, e *history.Event) {
	if place.offset > 0 {
		p.resumed++
	}
	g := p.of(s, place.log)
	g.handOver(by, place.offset)
	if s.createdAt > 0 && g.committed == 0 && g.consumed == 0 && g.committer == nil {
		g.committed = place.offset // A channel created during the run may start at the end of the log.
	}
	p.checkOffset(s, place, e, "was assigned to "+e.Src+" as its starting offset")
}

func (p *commitMonotonic) checkOffset(s *stream, place place, e *history.Event, what string) {
	g := p.of(s, place.log)
	if place.offset < g.committed {
		p.add(newViolation(e, causeCommitWentBack,
			"offset %s %s at %s on %s, although offset %s/%d had already been committed", place, what, p.run.at(e.T), s, place.name, g.committed))
		g.committed = place.offset
		return
	}
	end := place.offset
	if p.run.cfg.AtMostOnce && end > 0 {
		end--
	}
	missed, found, by := p.run.firstRetainedIn(place.log, max(g.consumed, g.committed), end, e.T)
	g.committed = place.offset
	if found {
		p.add(newViolation(e, causeCommitAhead,
			"offset %s %s at %s on %s, although that channel never consumed offset %s/%d", place, what, p.run.at(e.T), s, place.name, missed))
	} else {
		p.excuse(by)
	}
}

func (p *commitMonotonic) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.committed + p.resumed, exposure: counts{
		"positions-committed": p.committed,
		"consumers-resumed":   p.resumed,
	}}
	switch {
	case p.committed == 0:
		p.run.markUncheckable(&j, "no consumer committed an offset")
	case p.resumed == 0:
		j.missing = append(j.missing, "committed offsets could not be verified, because no consumer resumed from one")
	}
	return j
}
