package checker

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"pestle/history"
)

// noDataLoss: an acked message is never lost.
//
// Every stream of an acked message's topic must consume and confirm it, or the
// message must be seen one by one as still stored for it. What was handed to a
// consumer that gave it back, or never answered, is not done: it must come
// again. "Lost" is said only where nothing more can be expected, which one of
// these shows:
//
//   - every producer's last message was consumed on the stream, and after that
//     the target's own statistics showed it empty: two read paths;
//   - the topic was read back to its end;
//   - the statistics say what is left there, and nothing came since: then no
//     more messages than that can be missing. A target that says that it is empty
//     and owes an acked message has lost it;
//   - there are no statistics, the drain's time is over, and its second half
//     brought nothing, although a consumer was there and most brokers were: what
//     lost everything is not judged more mildly than what lost one message.
//
// What is not due by then may be left in any case, and nothing else when the target counts
// as empty.
//
// A target that keeps what was finished is read back to its end, after the drain.
// What was acked and is not there is lost for whoever reads it next, although every
// channel may have had it. Where that reading fails, the statistics alone prove no
// loss, and the consumers alone do not prove that there is none.
//
// Without that an unseen message is no loss yet. A corrupted delivery is a
// delivery: it breaks no-data-corruption, not this.
//
// A channel also gets all of an atomic batch or none of it; see batches.go.
type noDataLoss struct {
	*run
	findings
	drain    *drain
	back     *comesBack
	ordering *messageOrdering
	acked    int64
	stored   int64
	kept     int64   // messages that were read back
	during   []int64 // acked messages in flight or stored during each fault kind

	vanishings vanishings
}

// ending is what is known of the end of a stream.
type ending struct {
	proven bool  // every producer's last message was consumed, and then it was seen empty
	told   int64 // when the statistics last told what is left; 0: never
	left   int   // messages
}

// cover counts, once, the fault kinds that m went through between its first
// attempt and now. Call it when m is acked and confirmed by every stream; until
// then it is in flight or stored.
func (p *noDataLoss) cover(m *message) {
	if m.covered {
		return
	}
	m.covered = true
	p.through(m, p.during)
}

func (p *noDataLoss) through(m *message, during []int64) {
	for i := range p.faults.kinds {
		if p.faults.kinds[i].touched(m.firstAttempt()) {
			during[i]++
		}
	}
}

// told takes a note of what the statistics show of s. Its text begins with the
// number of messages left. A channel counts as drained with some that are due long
// after the run.
func (p *noDataLoss) told(s *stream, e *history.Event) {
	number, _, _ := strings.Cut(e.Text, " ")
	left, err := strconv.Atoi(number)
	switch {
	case e.What == history.NoteDrained:
		s.ending = ending{proven: len(p.unseenSentinels(s)) == 0, told: e.T, left: left}
	case err == nil:
		s.ending = ending{told: e.T, left: left}
	}
}

// proven reports that s has reached its end, and nothing was sent since.
func (p *noDataLoss) proven(s *stream) bool {
	for _, producer := range p.producers {
		if producer.sentinel == 0 {
			return false
		}
	}
	return s.ending.proven
}

// over says why nothing more can be expected of s, since when, and how many
// messages may be left there; empty: there may be more to come.
func (p *noDataLoss) over(s *stream) (why string, since int64, left int) {
	half := p.drain.began + (p.drain.ended-p.drain.began)/2
	end := s.ending
	counted := end.told > s.topic.sent && end.told >= s.came && s.topic.unread == ""
	switch {
	case p.proven(s):
		return "the drain of " + s.String() + " reached its end", end.told, end.left
	case s.topic.read && (!counted || end.left > 0): // what was acked in the drain may be newer than the reading
		return s.topic.name + " was read to its end after the drain that began", p.drain.began, 0
	case counted:
		return "the target's statistics said that " + count(end.left, "message is", "messages are") + " left on " + s.String(), end.told, end.left
	case end.told == 0 && p.drain.ended > 0 && s.came < half && p.drain.stood == 0 && s.attended() && !p.back.away():
		return "nothing came on " + s.String() + " in the second half of the drain, which ended", p.drain.ended, math.MaxInt
	}
	return "", 0, 0
}

// attended reports that a consumer of the stream is there and well.
func (s *stream) attended() bool {
	for _, by := range s.consumers {
		if by.active == (record{}).active {
			return true
		}
	}
	return false
}

// unseenSentinels names the producers whose last message s has not consumed.
func (p *noDataLoss) unseenSentinels(s *stream) []string {
	var names []string
	for _, producer := range p.producers {
		if producer.sentinel == 0 || !producer.sentinelSeen(s) {
			names = append(names, producer.name)
		}
	}
	return names
}

// sentinelSeen reports that s consumed the sentinel, or never will because it
// went to another topic.
func (p *producer) sentinelSeen(s *stream) bool {
	m := p.open[p.sentinel]
	return m == nil || m.topic != s.topic || m.arrivals[s.slot].consumed
}

// readBack judges what every channel has had, now that all is known which the topic
// holds. What a channel misses is judged by lost.
func (p *noDataLoss) readBack(t *topic, now int64) {
	t.read = true
	gone := func(id messageID) {
		p.add(Violation{ID: id.String(), T: now, Code: causeMissingOnReadBack,
			Detail: fmt.Sprintf("%s was acked and consumed, but was not in %s when that was read to its end at %s", id, t.name, p.at(now))})
	}
	for _, by := range p.producers {
		for _, counter := range slices.Sorted(maps.Keys(by.open)) {
			if m := by.open[counter]; m.topic == t && m.acked > 0 && m.missing == 0 && !m.kept {
				gone(m.messageID)
			}
		}
		for _, number := range slices.Sorted(maps.Keys(by.folded)) {
			for i, facts := range by.folded[number] {
				if int(facts.topic)-1 == t.index && !facts.kept {
					gone(messageID{by, number*blockSize + uint64(i)})
				}
			}
		}
	}
}

func (p *noDataLoss) judge() judgement {
	found := p.clone()
	during := append([]int64(nil), p.during...)
	var passedOver int64
	for m := p.waiting.first; m != nil; m = m.next {
		p.through(m, during)
		for _, s := range m.topic.streams {
			if a := &m.arrivals[s.slot]; a.owed() && !a.consumed && a.stored == 0 && p.ordering.passedOver(m, s) {
				passedOver++
			}
		}
	}
	exposure := counts{"messages-acked": p.acked, "messages-stored": p.stored, "messages-passed-over": passedOver}
	if p.kept > 0 {
		exposure["messages-read-back"] = p.kept
	}
	var missing []string
	if p.acked == 0 {
		missing = append(missing, "no message was acked")
	}
	var drained int64
	for _, s := range p.streams {
		p.lost(s, &found)
		if s.slot == 0 && s.topic.unread != "" {
			missing = append(missing, s.topic.unread)
		}
		switch {
		case p.proven(s):
			drained++
		case !p.drain.owedNothing(s):
			missing = append(missing, p.unproven(s))
		}
	}
	if found.total == 0 { // a loss that is reported already may have torn a batch too
		p.tornBatches(&found)
	}
	exposure["channels-proven-drained"] = drained
	if len(p.streams) == 0 {
		missing = append(missing, "the plan has no channel")
	}
	for i := range p.faults.kinds {
		kind := &p.faults.kinds[i]
		if !slices.ContainsFunc(p.topics, func(t *topic) bool { return !t.read }) {
			during[i] = max(during[i], kind.acked) // a log stores what was consumed, too
		}
		exposure["acked-during-"+kind.name] = during[i]
		if kind.effective > 0 && during[i] == 0 {
			missing = append(missing, fmt.Sprintf("no acked message was in flight or stored during a %s", kind.name))
		}
	}
	p.addVanished(&found)
	return judgement{findings: found, exposure: exposure, missing: missing}
}

// lost adds the messages that s has lost for sure.
func (p *noDataLoss) lost(s *stream, found *findings) {
	why, since, left := p.over(s)
	if why == "" {
		return
	}
	var absent []*message
	for m := p.waiting.first; m != nil; m = m.next {
		if m.topic == s.topic && m.ackedAt < since {
			a := &m.arrivals[s.slot]
			if unsure := a.consumed && p.lostAll > 0; a.owed() && a.stored <= since && !unsure {
				absent = append(absent, m)
			}
		}
	}
	slices.SortStableFunc(absent, func(a, b *message) int { return cmp.Compare(p.due(a, s), p.due(b, s)) }) // what is left may wait for its time
	if left == math.MaxInt {
		left = p.waits(absent, s, since)
	} else if p.proven(s) {
		left = min(left, p.waits(absent, s, since-p.recovery())) // some may just have come when it was asked
	}
	for _, m := range absent[:max(0, len(absent)-left)] {
		code, what := causeAckedMessageLost, "was never consumed on "+s.String()
		if m.arrivals[s.slot].consumed {
			code, what = causeRequeuedMessageLost,
				"was given back, or never confirmed, whenever it was consumed on "+s.String()
		}
		found.add(Violation{ID: m.String(), Channel: s.channel, T: since, Code: code, Detail: fmt.Sprintf("%s, sent at %s and acked at %s, %s nor seen stored there, and %s at %s",
			m, p.at(m.firstAttempt()), p.at(m.ackedAt), what, why, p.at(since))})
	}
}

// due is when s had to get m, or to get it again, at the latest, if nobody was slow.
func (p *noDataLoss) due(m *message, s *stream) int64 {
	due := m.ackedLast + m.deferral
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.stream == s.index {
			due = max(due, d.due, max(d.came, d.leased)+p.lease())
		}
	}
	return due
}

// waits returns how many of the messages s had not to get by t.
func (p *noDataLoss) waits(list []*message, s *stream, t int64) (n int) {
	for _, m := range list {
		if p.due(m, s) > t {
			n++
		}
	}
	return n
}

func (p *noDataLoss) unproven(s *stream) string {
	why := "its statistics never showed it empty after the last sentinel"
	if names := p.unseenSentinels(s); p.drain.ended > 0 && p.drain.busy(s) {
		why = "its consumers were at work until then: make phases.drain longer, or let them hold more"
	} else if len(names) > 0 {
		why = "the last message of " + strings.Join(names, ", ") + " was not consumed"
	}
	return fmt.Sprintf("the drain of %s did not reach the end: %s", s, why)
}
