package checker

import "fmt"

// drain: with the producers stopped, the backlog reaches zero within the
// plan's bound.
//
// Evidence is the harness's: in the drain phase, which lasts as long as the
// plan allows, it notes each channel that the target's statistics show empty
// after every producer's last message was consumed there. A channel without
// that note when the verify phase begins still has a backlog, or could not be
// asked: the target has missed the bound either way, with no fault left. Where
// the machine stood still for half of it, or the consumers were at work for most of
// the time, nobody is accused.
type drain struct {
	*run
	findings
	began   int64 // 0: it has not
	ended   int64
	emptied []bool   // by stream
	left    []string // by stream: what a note says of its backlog
	work    []int64  // by stream: for how long its consumers held what they have finished in it, in all
	slow    *stream  // its consumers were at work all the time; nil: none's
	drained int64
	excused int64
	stood   int64 // for how long the machine stood still in it; before its end: until it began
}

func (p *drain) begin(now int64) {
	p.began, p.ended, p.stood = now, 0, p.still.total
	clear(p.emptied)
	clear(p.work)
}

// worked takes a message that a consumer has finished.
func (p *drain) worked(s *stream, came, finished int64) {
	if p.began > 0 && p.ended == 0 {
		p.work[s.index] += finished - max(came, p.began)
	}
}

// busy tells whether the consumers of a stream could not have done much more in the drain.
func (p *drain) busy(s *stream) bool { return s.busy(p.work[s.index], p.ended-p.began) }

// busyShare: consumers are busy while they work on one in so many of the messages that they may hold.
const busyShare = 3

// busy tells whether the consumers could not have done much more in so much time than to
// hold what they have finished for so long, in all: a third of what they may hold at once
// was being worked on, the rest may have taken longer than its lease. Where nobody knows how
// many that are, one was worked on nearly all the time.
func (s *stream) busy(work, length int64) bool {
	held := int64(0)
	for _, by := range s.consumers {
		held += by.ready
	}
	if held == 0 {
		return length > 0 && 10*work >= 9*length
	}
	return busyShare*work >= held*length
}

// owedNothing reports that a channel is gone, or was made anew in the drain: it may have
// missed the last messages.
func (p *drain) owedNothing(s *stream) bool { return s.gone || s.ephemeral && s.since > p.began }

func (p *drain) empty(s *stream) { p.emptied[s.index] = true }

// end judges at the beginning of the verify phase.
func (p *drain) end(now int64) {
	if p.began == 0 || p.ended > 0 {
		return
	}
	p.ended, p.stood = now, p.still.total-p.stood
	still := 2*p.stood >= now-p.began && p.stood > 0
	for _, s := range p.streams {
		if p.emptied[s.index] || p.owedNothing(s) {
			p.drained++
			continue
		}
		if still {
			p.excused++
			continue
		}
		if p.busy(s) {
			p.slow = s
			continue
		}
		left := p.left[s.index]
		if left == "" {
			left = "what is left there is not known"
		}
		p.tooLate(&p.findings, Violation{
			Channel: s.channel, T: now,
			Code: causeBacklogNotDrained,
			Detail: fmt.Sprintf("%s was not seen empty, with every producer's last message consumed, in the drain from %s to %s: %s",
				s, p.at(p.began), p.at(now), left),
		})
	}
}

func (p *drain) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"channels-drained": p.drained}}
	switch {
	case len(p.streams) == 0:
		j.missing = append(j.missing, "the plan has no channel")
	case p.began == 0:
		j.missing = append(j.missing, "the run has no drain")
	case p.ended == 0:
		j.missing = append(j.missing, "the drain did not end")
	case p.slow != nil:
		j.missing = append(j.missing, fmt.Sprintf("the consumers of %s were at work until its end, and messages are left", p.slow))
	case p.excused > 0:
		j.missing = append(j.missing, fmt.Sprintf("the machine stood still for %s of the drain", seconds(p.stood)))
	}
	return j
}
