package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
)

// This file judges what a side topic stores and delivers after the faults.

// topicAudit is what the harness found in a side topic after the faults.
type topicAudit struct {
	readers  [laneCount][]string // The brokers whose replica of each lane was read.
	compared bool                // Every replica was read, or could not be.
	unread   string              // Why some replica was not read, or "".
	drained  int                 // Number of the lanes that were drained.
}

func (t *judgedTopic) isFullyChecked() bool { return t.whyUnchecked() == "" }

// whyUnchecked returns a clause that says which part of the audit is missing, or "".
func (t *judgedTopic) whyUnchecked() string {
	switch {
	case t.unread != "":
		return t.unread
	case !t.compared:
		return "its replicas were not read"
	case t.drained < len(sidetopic.ConsumedLanes()):
		return "it was not drained"
	}
	return ""
}

func (t *judgedTopic) auditNote(e *history.Event) error {
	switch e.What {
	case sidetopic.NoteHeld:
		return t.recordHeld(e)
	case sidetopic.NoteRead:
		lane, err := laneOf(e)
		if err != nil {
			return err
		}
		t.readers[lane] = append(t.readers[lane], strings.Clone(e.Target))
	case sidetopic.NoteUnread:
		t.recordUnread(e)
	case sidetopic.NoteCompared:
		t.checkReplicas()
	case sidetopic.NoteDrained:
		return t.checkDrained(e)
	case sidetopic.NoteStuck:
		t.checkWait(e, causeTopicStuck, "%s did not succeed in the %s before %s")
	case sidetopic.NoteBehind:
		t.checkWait(e, causeTopicLagsBehind, "%s was not complete in the %s before %s")
	}
	return nil
}

// recordUnread handles a replica that could not be read. A broker with damaged files may withdraw.
func (t *judgedTopic) recordUnread(e *history.Event) {
	if e.Target == "" {
		t.unread = cmp.Or(t.unread, e.Text)
	} else if !t.of.excuse(t.damageToAll([]string{e.Target})) {
		t.unread = cmp.Or(t.unread, "the replica on "+e.Target+" could not be read: "+e.Text)
	}
}

func (t *judgedTopic) recordHeld(e *history.Event) error {
	m, err := t.checkSighting(e, "the replica on "+e.Target+" held")
	if m == nil {
		return err
	}
	m.holders = append(m.holders, strings.Clone(e.Target))
	return nil
}

// checkReplicas checks every message against the replicas that were read. A replica may have more
// than it needs, so a removal has failed only if all of them have the message.
func (t *judgedTopic) checkReplicas() {
	t.compared = true
	var lost, partial []*topicMessage
	for _, m := range t.life.messages {
		readers, lacking := t.readers[m.lane], t.lacking(m)
		isRemoved := m.removed || m.position != noPosition && m.position < m.life.lanes[m.lane].trimmedTo
		switch {
		case len(readers) == 0:
		case isRemoved && len(lacking) == 0 && t.unread == "":
			t.suspect(t.copiesLost(m.sentAt)|t.trimUndone(m), m, causeTopicRevives, "every replica held %s at position %d, although its removal had been confirmed", m.id, m.position)
		case !t.mustStore(m):
		case len(lacking) == 0:
			t.of.checked++
		case t.of.excuse(t.lossExcuse(m) | t.damageToAll(lacking).when(len(lacking) < len(readers))):
			m.isAbsent = true
		case len(lacking) == len(readers) && t.unread == "":
			m.isAbsent = true
			lost = append(lost, m)
		default:
			partial = append(partial, m)
		}
	}
	t.of.checked += int64(len(lost) + len(partial))
	if len(lost) > 0 {
		t.suspect(0, lost[0], causeTopicLoses, "no replica held %s", t.describe(lost))
	}
	if len(partial) > 0 {
		brokers := strings.Join(t.lacking(partial[0]), " and ")
		t.suspect(0, partial[0], causeTopicDiverged, "some current replica lacked %s, on %s", t.describe(partial), brokers)
	}
}

// lazyTrimWithin is how long a system with the rule lazy-trim may take to write a trim, in ns.
const lazyTrimWithin = 70_000_000_000

// trimUndone returns killed if the crashes of two brokers, or of the only one, may have undone the latest
// trim of the message's lane.
func (t *judgedTopic) trimUndone(m *topicMessage) excuseCause {
	r, at, crashed := t.of.run, m.life.lanes[m.lane].trimmedAt, 0
	for broker := 1; broker <= len(r.brokers); broker++ {
		if r.onBrokers.during(broker, at, at+lazyTrimWithin, killed) != 0 {
			crashed++
		}
	}
	return killed.when(t.rules[sidetopic.RuleLazyTrim] && crashed >= min(2, t.fewest))
}

// lacking returns the brokers whose replica was read, and did not have the message.
func (t *judgedTopic) lacking(m *topicMessage) []string {
	holds := func(broker string) bool { return slices.Contains(m.holders, broker) }
	return slices.DeleteFunc(slices.Clone(t.readers[m.lane]), holds)
}

// damageToAll returns dataDamaged if the files of each of the brokers were damaged.
func (t *judgedTopic) damageToAll(brokers []string) excuseCause {
	r := t.of.run
	isIntact := func(broker string) bool { return r.onBrokers.since(r.brokers.of(broker), r.origin, dataDamaged) == 0 }
	return dataDamaged.when(!slices.ContainsFunc(brokers, isIntact))
}

// describe counts the messages, and names the first.
func (t *judgedTopic) describe(messages []*topicMessage) string {
	first := messages[0]
	return fmt.Sprintf("%s, such as %s, which was sent at %s and acked at position %d",
		count(len(messages), "acked message", "acked messages"), first.id, t.of.run.at(first.sentAt), first.position)
}

// checkDrained checks that a consumer has finished every message that it was owed.
func (t *judgedTopic) checkDrained(e *history.Event) error {
	inVain := runnote.Read[runnote.TopicWait](e).InVain
	number, err := laneOf(e)
	if err != nil {
		return err
	}
	if inVain == 0 {
		t.drained++
	}
	lane := &t.life.lanes[number]
	var missing []*topicMessage
	for _, m := range t.life.messages {
		if m.lane != number || !t.mustStore(m) || m.isAbsent {
			continue
		}
		// A finish that arrives after the consumer went back, or was created anew, skips the message.
		wentBack := max(lane.rewoundAt, t.life.began)
		lateFinish := t.lateFinishes[number].during(wentBack, wentBack, lateRequest)
		switch {
		case m.finishingAt > lane.rewoundAt:
			t.of.checked++
		case !t.of.excuse(t.lossExcuse(m) | lateFinish | t.lateResets[number].since(lane.mayRewindAt, lateRequest).when(inVain > 0)):
			missing = append(missing, m)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	t.of.checked += int64(len(missing))
	detail := fmt.Sprintf("the consumer of lane %s did not get %s", e.Channel, t.describe(missing))
	if inVain == 0 {
		t.suspect(0, missing[0], causeTopicWithholds, "%s; it had no backlog at %s", detail, t.of.run.at(e.T))
	} else if !slices.Contains(t.reported, causeTopicWithholds) {
		t.judgeWait(e, t.violation(missing[0], causeTopicWithholds, fmt.Sprintf("%s, in the %s before %s", detail, duration(inVain), t.of.run.at(e.T))))
	}
	return nil
}

// checkWait checks something that the harness has stopped waiting for. The format takes what that
// was, for how long, and until when.
func (t *judgedTopic) checkWait(e *history.Event, code, format string) {
	wait := runnote.Read[runnote.TopicWait](e)
	r := t.of.run
	what, why, _ := strings.Cut(wait.Detail, ": ")
	// Three replicas must work without a damaged broker, whose own replica may stay behind.
	damage := r.onBrokers.any.since(r.origin, dataDamaged).when(t.fewest < fullReplicas || code == causeTopicLagsBehind)
	by := t.lateDeletions.since(t.life.began, lateDelete) | t.copiesLost(r.origin) | damage
	if lane, err := laneOf(e); err == nil { // The consumer may have been deleted late.
		by |= t.lateResets[lane].since(t.life.lanes[lane].mayRewindAt, lateRequest)
	}
	if !t.of.excuse(by) && !slices.Contains(t.reported, code) {
		t.judgeWait(e, t.violation(nil, code, fmt.Sprintf(format, what, duration(wait.InVain), r.at(e.T))+": "+why))
	}
}

// judgeWait reports a violation, unless a fault, an absent broker or a slow machine took up the time that
// the harness waited.
func (t *judgedTopic) judgeWait(e *history.Event, v Violation) {
	inVain := runnote.Read[runnote.TopicWait](e).InVain
	r, since := t.of.run, e.T-min(inVain, e.T)
	if t.of.excuse(connectionLost.when(len(t.of.absent) > 0) | r.onBrokers.any.since(e.T-inVain/2, gone|processStalled|networkFault|badDisk)) {
		return
	}
	t.reported = append(t.reported, v.Code)
	r.unmet(&t.of.findings, r.timeout(since, &r.onBrokers.any), always(v), r.excuseWithDoubt)
}
