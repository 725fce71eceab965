package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
)

// This file follows the messages and requests of one side topic through the faults.

// judgedTopic is what the history says about one side topic.
type judgedTopic struct {
	of     *eachTopic
	name   string
	traits []string
	rules  map[string]bool
	limit  int64 // Number of the newest positions that are sure to be stored; 0 if all are.
	fewest int   // Lowest number of replicas that the topic has had or was asked to have.

	fewestAtStart int // The same for a topic that was just created.

	messages map[string]*topicMessage
	life     *topicLife     // The topic since it was last deleted.
	request  *history.Event // The request that has no outcome yet, or nil.

	// The excuses for unanswered requests, which may still be executed.
	lateDeletions scope
	lateRemovals  scope
	lateResets    [laneCount]scope // Deletions of a consumer, and resets of its offset.
	lateFinishes  [laneCount]scope

	topicAudit
	reported []string // The causes of the topic's violations.
}

const laneCount = 3

// topicLife is one incarnation of a side topic.
type topicLife struct {
	began    int64
	messages []*topicMessage
	lanes    [laneCount]topicLane
	highest  int64 // Highest position that was seen.
	deleted  int64 // When the system confirmed that it deleted this incarnation; 0 if it has not.
}

// topicLane is the state of one lane and its consumer.
type topicLane struct {
	byPosition map[int64]*topicMessage

	mayTrimTo, trimmedTo int64 // Messages before these positions may have been removed, and were removed.
	trimmedAt            int64 // When trimmedTo was confirmed.
	unwatchedAt          int64 // When the lane last may have had no consumer.
	mayRewindAt          int64 // When the consumer last may have gone back.
	rewoundAt            int64 // When it last did go back to the oldest message.
}

type topicMessage struct {
	id       string
	life     *topicLife
	lane     int
	position int64 // noPosition unless it was acked.

	sentAt, finishingAt, finishedAt int64
	mayBeRemoved, removed           bool // By a request that named the message.

	holders  []string // The brokers whose replica had it after the faults.
	isAbsent bool     // The replicas lacked it, and that has been judged.
}

func newJudgedTopic(of *eachTopic, e *history.Event) *judgedTopic {
	n := runnote.Read[runnote.TopicDeclared](e)
	return &judgedTopic{
		of: of, name: strings.Clone(e.Topic), traits: strings.Fields(strings.Clone(n.Traits)), fewest: n.Replicas, fewestAtStart: n.Replicas,
		rules: map[string]bool{}, messages: map[string]*topicMessage{}, life: &topicLife{began: e.T},
	}
}

// laneOf returns the number of the event's lane.
func laneOf(e *history.Event) (int, error) {
	lane := slices.Index(sidetopic.Lanes(), e.Channel)
	if lane < 0 {
		return 0, fmt.Errorf("%.80q is not a lane of a side topic", e.Channel)
	}
	return lane, nil
}

func positionOf(e *history.Event) (int64, error) {
	position, err := strconv.ParseInt(e.Pos, 10, 64)
	if err != nil || position < 0 {
		return 0, fmt.Errorf("position %.80q must be a whole number", e.Pos)
	}
	return position, nil
}

func (t *judgedTopic) note(e *history.Event) error {
	switch e.What {
	case sidetopic.NoteRule:
		n := runnote.Read[runnote.TopicRule](e)
		t.rules[strings.Clone(n.Rule)] = true
		t.limit = max(t.limit, int64(n.Number))
		return nil
	case sidetopic.NoteSent:
		return t.recordSend(e)
	case sidetopic.NoteAcked, sidetopic.NoteFinishing, sidetopic.NoteFinished, sidetopic.NoteFinishUnknown:
		return t.recordProgress(e)
	case sidetopic.NoteReceived:
		return t.checkDelivery(e)
	case sidetopic.NoteRequest:
		request := *e
		t.request = &request
		return nil
	case sidetopic.NoteDone, sidetopic.NoteAbsent, sidetopic.NoteRefused, sidetopic.NoteUnknown:
		return t.recordOutcome(e)
	}
	return t.auditNote(e)
}

func (t *judgedTopic) recordSend(e *history.Event) error {
	lane, err := laneOf(e)
	if err != nil {
		return err
	}
	if t.messages[e.ID] != nil {
		return fmt.Errorf("the message was sent before")
	}
	m := &topicMessage{id: strings.Clone(e.ID), life: t.life, lane: lane, position: noPosition, sentAt: e.T}
	t.messages[m.id] = m
	t.life.messages = append(t.life.messages, m)
	return nil
}

// recordProgress handles the ack and the finish of a message.
func (t *judgedTopic) recordProgress(e *history.Event) error {
	m := t.messages[e.ID]
	switch {
	case m == nil && e.What == sidetopic.NoteAcked:
		return fmt.Errorf("the message was never sent")
	case m == nil: // Its delivery was a violation.
	case e.What == sidetopic.NoteAcked:
		return t.recordAck(m, e)
	case e.What == sidetopic.NoteFinishing:
		m.finishingAt = e.T
	case e.What == sidetopic.NoteFinished:
		m.finishedAt = e.T
	default:
		t.mayExecuteLate(&t.lateFinishes[m.lane], lateRequest, m.finishingAt)
	}
	return nil
}

func (t *judgedTopic) recordAck(m *topicMessage, e *history.Event) error {
	position, err := positionOf(e)
	if err != nil {
		return err
	}
	m.position = position
	t.of.acked++
	m.life.highest = max(m.life.highest, m.position)
	lane := &m.life.lanes[m.lane]
	if earlier := lane.byPosition[m.position]; earlier != nil {
		t.suspect(t.lossExcuse(earlier), m, causeTopicRenumbers, "%s was acked at position %d, as %s had been", m.id, m.position, earlier.id)
	}
	if lane.byPosition == nil {
		lane.byPosition = map[int64]*topicMessage{}
	}
	lane.byPosition[m.position] = m
	return nil
}

// mayExecuteLate opens the excuse for an attempt that began at the given time and got no answer.
func (t *judgedTopic) mayExecuteLate(on *scope, cause excuseCause, began int64) {
	t.of.calls.late = append(t.of.calls.late, lateCall{on.open(cause, began), t.of.run.now})
}

// recordOutcome applies the open request, unless the system has refused it.
func (t *judgedTopic) recordOutcome(e *history.Event) error {
	request := t.request
	if request == nil {
		return fmt.Errorf("the side topic has no request in progress")
	}
	t.request = nil
	if e.What == sidetopic.NoteRefused {
		return nil
	}
	isSecondHalf := request.Text == sidetopic.CreateTopic || request.Text == sidetopic.CreateConsumer
	if e.What == sidetopic.NoteDone && !isSecondHalf {
		t.of.operations = append(t.of.operations, e.T)
	}
	switch request.Text {
	case sidetopic.Scale:
		t.fewest = min(t.fewest, max(1, runnote.Read[runnote.TopicRequest](request).Replicas))
		if e.What == sidetopic.NoteUnknown { // It may be executed after a re-creation.
			t.fewestAtStart = t.fewest
		}
	case sidetopic.DeleteTopic:
		t.recordDeletion(request, e)
	case sidetopic.Trim, sidetopic.DeleteMessage:
		return t.recordRemoval(request, e)
	case sidetopic.DeleteConsumer, sidetopic.ResetOffsets:
		return t.recordRewind(request, e)
	}
	return nil
}

func (t *judgedTopic) recordDeletion(request, outcome *history.Event) {
	switch outcome.What {
	case sidetopic.NoteUnknown:
		if !t.rules[sidetopic.RuleDeletesByID] {
			t.mayExecuteLate(&t.lateDeletions, lateDelete, request.T)
		}
		return
	case sidetopic.NoteDone:
		t.life.deleted = outcome.T
		t.fewest = t.fewestAtStart
	}
	t.life = &topicLife{began: outcome.T}
}

func (t *judgedTopic) recordRemoval(request, outcome *history.Event) error {
	m := t.messages[request.ID]
	if m == nil || m.position == noPosition {
		return fmt.Errorf("a removal must name a message that was acked")
	}
	isSure := outcome.What == sidetopic.NoteDone
	lane := &m.life.lanes[m.lane]
	if request.Text == sidetopic.DeleteMessage {
		m.mayBeRemoved = true
		m.removed = m.removed || isSure
	} else {
		lane.mayTrimTo = max(lane.mayTrimTo, m.position)
	}
	if request.Text == sidetopic.Trim && isSure && m.position > lane.trimmedTo {
		lane.trimmedTo, lane.trimmedAt = m.position, outcome.T
	}
	if outcome.What == sidetopic.NoteUnknown {
		t.mayExecuteLate(&t.lateRemovals, lateRequest, request.T)
	}
	return nil
}

func (t *judgedTopic) recordRewind(request, outcome *history.Event) error {
	number, err := laneOf(request)
	if err != nil {
		return err
	}
	lane := &t.life.lanes[number]
	lane.mayRewindAt = outcome.T
	if request.Text == sidetopic.DeleteConsumer {
		lane.unwatchedAt = outcome.T
	}
	switch outcome.What {
	case sidetopic.NoteDone:
		lane.rewoundAt = outcome.T
	case sidetopic.NoteUnknown:
		t.mayExecuteLate(&t.lateResets[number], lateRequest, request.T)
	}
	return nil
}

// checkDelivery checks a message that a consumer has received.
func (t *judgedTopic) checkDelivery(e *history.Event) error {
	number, err := laneOf(e)
	if err != nil {
		return err
	}
	m, err := t.checkSighting(e, "the consumer of lane "+e.Channel+" received")
	if m == nil || err != nil {
		return err
	}
	if m.lane != number {
		t.suspect(0, m, causeTopicInvents, "the consumer of lane %s received %s, which was sent to another lane", e.Channel, m.id)
		return nil
	}
	lane := &m.life.lanes[m.lane]
	if m.finishedAt <= lane.mayRewindAt {
		return nil
	}
	t.suspect(t.redeliveryExcuse(m), m, causeTopicForgets, "%s was delivered again at %s, although its finish had been confirmed at %s",
		m.id, t.of.run.at(e.T), t.of.run.at(m.finishedAt))
	m.finishedAt = 0
	if t.rules[sidetopic.RuleCumulative] { // Finishing it again moves the offset back.
		lane.mayRewindAt = e.T
	}
	return nil
}

// checkSighting checks the identity and position of a message that was received or found. It
// returns the message if it belongs to the topic's present incarnation, and otherwise nil.
func (t *judgedTopic) checkSighting(e *history.Event, sighting string) (*topicMessage, error) {
	position, err := positionOf(e)
	if err != nil {
		return nil, err
	}
	m := t.messages[e.ID]
	switch {
	case m == nil:
		damage := t.of.run.onBrokers.since(t.of.run.brokers.of(e.Target), t.of.run.origin, dataDamaged).when(e.Target != "")
		t.suspect(damage, nil, causeTopicInvents, "%s %.80q, which was never sent to the topic", sighting, e.ID)
		return nil, nil
	case m.life == t.life:
		m.life.highest = max(m.life.highest, position)
		if m.position != noPosition && m.position != position {
			t.suspect(0, m, causeTopicRenumbers, "%s %s at position %d, but it was acked at position %d", sighting, m.id, position, m.position)
		}
		return m, nil
	case m.life.deleted != 0 && m.position != noPosition: // A message without an ack may have arrived late.
		t.suspect(t.staleness().when(e.Target == ""), m, causeTopicRevives, "%s %s at %s, but the topic was deleted at %s, after that message was acked",
			sighting, m.id, t.of.run.at(e.T), t.of.run.at(m.life.deleted))
	}
	return nil, nil
}

// mustStore reports whether no request, limit or rule allows a replica to lack the message.
func (t *judgedTopic) mustStore(m *topicMessage) bool {
	lane := &m.life.lanes[m.lane]
	isUnwatched := sidetopic.Lanes()[m.lane] == sidetopic.LaneUnread || m.sentAt <= lane.unwatchedAt
	switch {
	case m.position == noPosition, m.mayBeRemoved, m.position < lane.mayTrimTo:
		return false
	case t.limit > 0 && m.position <= m.life.highest-t.limit:
		return false
	case t.rules[sidetopic.RuleNeedsConsumer] && isUnwatched:
		return false
	}
	return !t.rules[sidetopic.RuleRemovesFinished] || m.finishingAt == 0
}

// lossExcuse returns the causes that can explain why an acked message is gone.
func (t *judgedTopic) lossExcuse(m *topicMessage) excuseCause {
	// A removal or a finish names a position, which the next incarnation uses again.
	outlasts := func(late *scope) excuseCause {
		return late.during(m.life.began, m.life.began, lateRequest) & late.since(m.sentAt, lateRequest)
	}
	by := t.lateDeletions.since(m.sentAt, lateDelete) | outlasts(&t.lateRemovals)
	if t.rules[sidetopic.RuleRemovesFinished] {
		by |= outlasts(&t.lateFinishes[m.lane])
	}
	if t.rules[sidetopic.RuleNeedsConsumer] {
		by |= t.lateResets[m.lane].since(m.sentAt, lateRequest)
	}
	return by | t.copiesLost(m.sentAt)
}

// copiesLost returns fewCopies if as many brokers have lost data since a time as the topic had replicas.
func (t *judgedTopic) copiesLost(since int64) excuseCause {
	lost := t.of.brokersWithLoss(since, t.rules[sidetopic.RuleUnsynced])
	return fewCopies.when(t.fewest < fullReplicas && lost >= t.fewest)
}

// lazyFinishWithin is how long a system with the rule lazy-finish may take to write a finish, in ns.
const lazyFinishWithin = 5_000_000_000

// redeliveryExcuse returns the causes that can explain a delivery after a confirmed finish.
func (t *judgedTopic) redeliveryExcuse(m *topicMessage) excuseCause {
	by := t.lateDeletions.since(m.finishedAt, lateDelete) | t.lateResets[m.lane].since(m.finishedAt, lateRequest)
	if t.rules[sidetopic.RuleCumulative] {
		by |= t.lateFinishes[m.lane].since(m.finishedAt, lateRequest)
	}
	if t.rules[sidetopic.RuleLazyFinish] && t.fewest == 1 {
		by |= t.of.run.onBrokers.any.during(m.finishedAt, m.finishedAt+lazyFinishWithin, killed)
	}
	return by | t.staleness() | t.copiesLost(m.finishedAt)
}

// staleness returns the causes for which a former leader may still be answering now.
func (t *judgedTopic) staleness() excuseCause {
	r := t.of.run
	return r.onBrokers.any.since(r.now-failoverLag, processStalled|networkFault)
}

// suspect reports a violation, unless it has an excuse or the topic already has one with that
// cause. The message m may be nil.
func (t *judgedTopic) suspect(by excuseCause, m *topicMessage, code, text string, args ...any) {
	if t.of.excuse(by) || slices.Contains(t.reported, code) {
		return
	}
	t.reported = append(t.reported, code)
	t.of.add(t.violation(m, code, fmt.Sprintf(text, args...)))
}

func (t *judgedTopic) violation(m *topicMessage, code, detail string) Violation {
	return Violation{ID: cmp.Or(m, &topicMessage{}).id, Topic: t.name, T: t.of.run.now, Code: code, Detail: "in " + t.name + ", " + detail}
}
