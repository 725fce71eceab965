package checker

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/gap"
)

// NoDataLoss is the name (slug) of the property no-data-loss.
const NoDataLoss = "no-data-loss"

const (
	causeMissingOnReadBack   = "missing-on-read-back"
	causeAckedMessageLost    = "acked-message-lost"
	causeRequeuedMessageLost = "requeued-message-lost"
	causeTopicVanished       = "topic-vanished"
	causeChannelVanished     = "channel-vanished"
)

// Codes of no-data-loss that reports word differently.
const (
	CauseMissingOnReplica = "missing-on-replica" // A replica that is up to date lacks a message.
	CauseDuplicateAckLost = "duplicate-ack-lost" // Every ack of a lost message said that it was already stored.
)

// CauseBatchTorn is the code for a batch of which a channel got only a part. It is the only
// violation of no-data-loss that can concern a message that was never acked.
const CauseBatchTorn = "batch-torn"

func declareNoDataLoss() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoDataLoss, Class: Safety,
			Statement:  "on every channel, each acked message is delivered until it is finished, or is still stored for that channel; every up-to-date replica that is read has the unfinished ones; a channel gets all of an atomic batch or none of it",
			Needs:      "the run must fully drain every channel, have a fault that took effect or an aborted transaction, and have an acked message in flight or stored during each kind of fault in the plan; a planned crash or power loss of a broker must meet a message that was acked before it, and that is delivered or read back after it",
			Exemptions: "no fault justifies a lost message; a message may be missing only if an admin operation discarded it, if it expired under the topic's configured retention, or if its ephemeral channel had no consumer at the time; a channel may move past a message that the topic keeps only if its consumers commit first, for at-most-once delivery, or at a limit on deliveries; a replica may lack messages if a fault damaged or erased its broker's data",
		},
		causes: []Cause{
			{NoDataLoss, causeMissingOnReadBack, "9fa31025", nil, "acked and consumed message missing when the topic was read back"},
			{NoDataLoss, causeAckedMessageLost, "2347772a", []string{"139fe18d"}, "acked message neither delivered nor still stored at the end of the drain"},
			{NoDataLoss, causeRequeuedMessageLost, "1b9faaf1", []string{"165865a8"}, "requeued or unfinished message never delivered again"},
			{NoDataLoss, CauseBatchTorn, "756ea8ea", nil, "a channel received only part of a batch"},
			{NoDataLoss, causeTopicVanished, "bae96755", nil, "a topic or stream no longer exists"},
			{NoDataLoss, causeChannelVanished, "fda944a3", nil, "a channel, queue or consumer group no longer exists"},
			{NoDataLoss, CauseMissingOnReplica, "7229a290", nil, "acked and unfinished message missing on a replica that is up to date"},
			{NoDataLoss, CauseDuplicateAckLost, "6ec76438", nil, "message acked only as a duplicate, and neither delivered nor still stored"},
		},
		counters: []Counter{
			{NoDataLoss, "messages-acked", "messages acked", "message acked"},
			{NoDataLoss, "messages-expired-unread", "messages expired before a channel finished them", "message expired before a channel finished it"},
			{NoDataLoss, "channels-proven-drained", "channels fully drained", "channel fully drained"},
			{NoDataLoss, "messages-stored", "messages still stored", "message still stored"},
			{NoDataLoss, "messages-read-back", "messages read back", "message read back"},
			{NoDataLoss, "messages-expired", "messages expired after they were consumed", "message expired after it was consumed"},
			{NoDataLoss, "acked-during-", "acked messages at risk during ", "acked message at risk during "},
			{NoDataLoss, counterUndelivered, "acked messages missing on a channel that was not drained", "acked message missing on a channel that was not drained"},
			{NoDataLoss, "messages-passed-over", "undelivered messages overtaken by later ones", "undelivered message overtaken by later ones"},
		},
	}
}

// noDataLoss checks that an acked message is never lost.
//
// Every channel of the topic must consume and finish the message, or the message must be
// listed as still stored for that channel. A delivery that was requeued or never answered
// must be repeated. A message is reported lost only when no more deliveries can be
// expected, as shown by one of these:
//
//   - The channel consumed every producer's last message, and the target's statistics then
//     showed it empty. These are two independent read paths.
//   - The topic was read back to its end.
//   - The statistics report a backlog, and nothing was delivered since. At most that many
//     messages may be missing.
//   - There are no statistics, and a consumer that was started after the drain got a new
//     message, but none of the missing ones. Silence alone proves nothing.
//
// Messages that are not yet due may always remain. No others may remain on a channel that
// counts as empty.
//
// A target that retains finished messages is read back after the drain. An acked message
// missing there is lost to future readers, even if every channel consumed it. If the
// read-back fails, the statistics alone cannot prove a loss, and the consumers alone cannot
// rule one out. A message that is found there is still lost to a channel that has moved past it.
//
// A message that the topic's retention discarded is expired, not lost; see retention.go.
//
// A corrupted delivery still counts as a delivery: it violates no-data-corruption instead.
//
// A channel must also get all of an atomic batch or none of it; see batches.go.
//
// A run may also read the backlog on each replica; see replica_backlog.go.
type noDataLoss struct {
	run *run
	findings
	outages     *outages
	drain       *drain
	recoveries  *comesBack
	ordering    *messageOrdering
	acked       int64
	aborted     bool  // A producer aborted a transaction, which puts other messages at risk without a fault.
	owed        int64 // Number of acked messages, counted once for each channel that had to deliver them and did not discard them.
	stored      int64
	kept        int64   // Number of messages read back after the drain.
	expiredRead int64   // Number of consumed messages that had expired when the topic was read back.
	during      []int64 // Number of acked messages in flight or stored during each fault kind.

	vanishings vanishings
	replicas   replicaBacklog
	fresh      freshRound
}

// drainEvidence is the evidence that a channel has drained.
type drainEvidence struct {
	proven     bool  // The channel consumed every producer's last message and was then seen empty.
	reportedAt int64 // Time when the target last reported the size of the channel's backlog; 0 if never.
	left       int   // Number of messages in the last reported backlog.
}

func (p *noDataLoss) recordAck(m *message) {
	p.acked++
	for i := range m.arrivals {
		if !m.arrivals[i].notExpected {
			p.owed++
		}
	}
}

// cover counts m as exposed to each kind of fault that was active since m was first sent. A
// message is counted only once. Call it when m is acked and every channel has finished it.
func (p *noDataLoss) cover(m *message) {
	if m.covered {
		return
	}
	m.covered = true
	p.through(m, p.during)
}

func (p *noDataLoss) through(m *message, during []int64) {
	for i := range p.run.faults.kinds {
		if p.run.faults.kinds[i].activeSince(m.firstAttempt()) {
			during[i]++
		}
	}
}

// recordBacklog records the backlog that the target reported for channel s. The event's
// text starts with the number of remaining messages. Even a drained channel may still hold
// deferred messages that are due long after the run.
func (p *noDataLoss) recordBacklog(s *stream, e *history.Event) {
	number, _, _ := strings.Cut(e.Text, " ")
	left, err := strconv.Atoi(number)
	switch {
	case e.What == history.NoteDrained:
		s.ending = drainEvidence{proven: len(p.unseenSentinels(s)) == 0, reportedAt: e.T, left: left}
	case err == nil:
		s.ending = drainEvidence{reportedAt: e.T, left: left}
	}
}

// proven reports whether channel s was seen empty after its last expected message, and no
// producer has sent since.
func (p *noDataLoss) proven(s *stream) bool {
	for _, producer := range p.run.producers {
		if producer.sentinel == 0 {
			return false
		}
	}
	return s.ending.proven
}

// hasMovedPast reports whether channel s was seen empty although m was not deferred, so that a copy in the
// topic's log is of no use to it. A lease is no excuse, because a backlog includes the messages in flight.
// A commit before the delivery and a limit on deliveries are meant to leave messages in the log.
func (p *noDataLoss) hasMovedPast(m *message, s *stream) bool {
	wasDeferred := deferredUntil(m, s) > s.ending.reportedAt
	mayLeave := p.run.cfg.CommitsFirst || p.run.mayHaveReachedLimit(m, s)
	return p.proven(s) && !wasDeferred && !mayLeave
}

// streamEnd explains why no more deliveries are expected on channel s, or returns "" if
// more may arrive. It also returns the time of that evidence and the number of messages
// that may remain queued.
func (p *noDataLoss) streamEnd(s *stream) (why string, since int64, left int) {
	end := s.ending
	counted := end.reportedAt > s.topic.sent && end.reportedAt >= s.lastDeliveredAt && s.topic.unread == ""
	switch {
	case p.proven(s):
		return "the channel was fully drained", end.reportedAt, end.left
	case s.topic.read && (!counted || end.left > 0): // The topic was read to its end, but possibly before the messages that were acked during the drain.
		return "topic " + s.topic.name + " was read back to its end after the drain that began", p.drain.began, 0
	case counted:
		return "the target's statistics showed " + count(end.left, "message", "messages") + " left on the channel", end.reportedAt, end.left
	case end.reportedAt == 0 && p.fresh.provesLoss(s) && p.run.onBrokers.any.during(p.fresh.began, p.fresh.ended, machineStall) == 0 && !p.recoveries.halfDown():
		return "a new consumer got a later message but none of the missing ones, after the drain that ended", p.fresh.first, math.MaxInt
	}
	return "", 0, 0
}

// unseenSentinels returns the names of the producers whose last message s has not consumed.
func (p *noDataLoss) unseenSentinels(s *stream) []string {
	var names []string
	for _, producer := range p.run.producers {
		if producer.sentinel == 0 || !producer.sentinelSeen(s) {
			names = append(names, producer.name)
		}
	}
	return names
}

// sentinelSeen reports whether s consumed the producer's last message, or need not because
// it went to another topic.
func (p *producer) sentinelSeen(s *stream) bool {
	m := p.open[p.sentinel]
	return m == nil || m.topic != s.topic || m.arrivals[s.slot].consumed
}

// readBack runs once topic t has been read to its end. It reports messages that every
// channel finished but that the topic does not hold. Unfinished messages are checked
// separately, per channel.
func (p *noDataLoss) readBack(t *topic, now int64) {
	t.read, t.readAt = true, now
	p.eachFinishedAndUnread(t, func(id messageID, sent int64) {
		if p.run.mayHaveExpired(t, sent, now) {
			p.expiredRead++
			return
		}
		p.add(Violation{ID: id.String(), T: now, Code: causeMissingOnReadBack,
			Detail: fmt.Sprintf("%s was acked and consumed, but was missing when topic %s was read back to its end at %s", id, t.name, p.run.at(now))})
	})
}

// eachFinishedAndUnread visits the acked messages of t that every channel has finished, and that no read
// of the topic has shown.
func (p *noDataLoss) eachFinishedAndUnread(t *topic, visit func(id messageID, sent int64)) {
	for _, by := range p.run.producers {
		for _, counter := range slices.Sorted(maps.Keys(by.open)) {
			if m := by.open[counter]; m.topic == t && m.acked > 0 && m.missing == 0 && !m.foundInReadBack {
				visit(m.messageID, m.firstAttempt())
			}
		}
		for _, number := range slices.Sorted(maps.Keys(by.compacted)) {
			for i, facts := range by.compacted[number] {
				if int(facts.topic)-1 == t.index && !facts.kept {
					visit(messageID{by, number*blockSize + uint64(i)}, p.run.origin+int64(facts.sent)*sentUnit)
				}
			}
		}
	}
}

func (p *noDataLoss) result() rawResult {
	found := p.clone()
	during := append([]int64(nil), p.during...)
	var passedOver int64
	for m := p.run.waiting.first; m != nil; m = m.next {
		p.through(m, during)
		for _, s := range m.topic.streams {
			if a := &m.arrivals[s.slot]; a.expected() && !a.consumed && a.stored == 0 && p.ordering.passedOver(m, s) {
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
	if p.run.faults.effective == 0 && !p.run.cfg.HiddenFaults && !p.aborted {
		missing = append(missing, "no fault took effect, so no acked message was at risk")
	}
	var drained, expiredUnread int64
	for _, s := range p.run.streams {
		expiredUnread += p.lost(s, &found)
		if s.slot == 0 && s.topic.unread != "" {
			missing = append(missing, s.topic.unread)
		}
		switch {
		case p.proven(s):
			drained++
		case !p.drain.mayMissLastMessages(s):
			missing = append(missing, p.unproven(s))
			if n := p.countUndelivered(s); n > 0 {
				exposure[counterUndelivered] += n
				missing = append(missing, count(n, "acked message has", "acked messages have")+" not reached "+s.String()+", and may be lost")
			}
		}
	}
	if found.total == 0 { // Check for partly delivered batches only if no message was lost, since a loss may explain them.
		p.tornBatches(&found)
	}
	p.replicas.addViolations(p.run, &found)
	exposure["channels-proven-drained"] = drained
	if slices.ContainsFunc(p.run.topics, func(t *topic) bool { return t.expiry != nil }) {
		exposure["messages-expired-unread"], exposure["messages-expired"] = expiredUnread, p.expiredRead
	}
	if len(p.run.streams) == 0 {
		missing = append(missing, "the plan has no channel")
	}
	for i := range p.run.faults.kinds {
		kind := &p.run.faults.kinds[i]
		if !slices.ContainsFunc(p.run.topics, func(t *topic) bool { return !t.read }) {
			during[i] = max(during[i], kind.acked) // A Kafka-style topic also retains consumed messages, so the fault put those at risk too.
		}
		if p.run.cfg.requiresBacklog(kind.name) {
			exposure["acked-during-"+kind.name] = p.outages.survivorsOf(kind.name)
			continue
		}
		exposure["acked-during-"+kind.name] = during[i]
		// A call or a command may take only milliseconds, and its effects outlast it.
		brief := faults.IsAdmin(faults.Kind(kind.name)) || faults.Kind(kind.name) == faults.Command
		if kind.effective > 0 && during[i] == 0 && !brief {
			missing = append(missing, fmt.Sprintf("no acked message was in flight or stored during any %s fault, so that fault was not tested", kind.name))
		}
	}
	missing = append(missing, gap.Reasons(p.outages.missingBacklogs())...)
	p.addVanished(&found)
	found.excused[retentionLimit.first()] += expiredUnread
	return rawResult{findings: found, checked: p.owed - found.excused.total(), exposure: exposure, missing: missing}
}

// couldShowLoss reports whether every channel was read far enough to miss a message.
func (p *noDataLoss) couldShowLoss() bool {
	unread := func(s *stream) bool { return s.topic.unread != "" || !p.proven(s) && !p.drain.mayMissLastMessages(s) }
	return len(p.run.streams) > 0 && !slices.ContainsFunc(p.run.streams, unread)
}

// lost adds a violation to the list for each message that channel s has definitely lost. It
// returns the number of messages that expired before the channel finished them.
func (p *noDataLoss) lost(s *stream, found *findings) (expired int64) {
	why, since, left := p.streamEnd(s)
	if why == "" {
		return 0
	}
	var absent []*message
	for m := p.run.waiting.first; m != nil; m = m.next {
		if m.topic == s.topic && m.ackedAt < since {
			a := &m.arrivals[s.slot]
			switch {
			case !a.expected() || a.stored > since || p.run.mayLackFinish(a):
			case p.run.expired(m, s, max(since, s.topic.readAt)):
				expired++
			default:
				absent = append(absent, m)
			}
		}
	}
	slices.SortStableFunc(absent, func(a, b *message) int { return cmp.Compare(p.run.dueOn(a, s), p.run.dueOn(b, s)) }) // Sort by due time: the remaining backlog is assumed to be the messages due last.
	if left == math.MaxInt {
		left = p.countNotDue(absent, s, since)
	} else if p.proven(s) {
		left = min(left, p.countNotDue(absent, s, since-p.run.recovery())) // Messages may have become due just before the poll.
	}
	for _, m := range absent[:max(0, len(absent)-left)] {
		code, what := causeAckedMessageLost, "was never consumed on "+s.String()
		acked := "acked"
		switch {
		case m.arrivals[s.slot].consumed:
			code, what = causeRequeuedMessageLost, "was consumed but never finished on "+s.String()
		case m.duplicates == m.acked && len(m.positions) == 0: // If another channel got it, the ack was right.
			code, acked = CauseDuplicateAckLost, "acked as a duplicate"
		}
		where := " and was not found stored there"
		if m.foundInReadBack {
			where = ", although the topic still holds it"
		}
		found.add(Violation{ID: m.String(), Channel: s.channel, T: since, Code: code, Detail: fmt.Sprintf("%s, sent at %s and %s at %s, %s%s; %s at %s",
			m, p.run.at(m.firstAttempt()), acked, p.run.at(m.ackedAt), what, where, why, p.run.at(since))})
	}
	return expired
}

// mayLackFinish reports whether the finish of a delivery may be among the lines that the history is missing.
func (r *run) mayLackFinish(a *arrival) bool { return a.consumed && r.lostLines > 0 }

// hasLost reports whether channel s has definitely lost a message.
func (p *noDataLoss) hasLost(s *stream) bool {
	var found findings
	p.lost(s, &found)
	return found.total > 0
}

// dueOn returns the latest time at which m becomes ready for delivery or redelivery on s.
func (r *run) dueOn(m *message, s *stream) int64 {
	due := deferredUntil(m, s)
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.stream == s.index {
			due = max(due, max(d.deliveredAt, d.leased)+r.lease())
		}
	}
	return due
}

// deferredUntil returns the end of the delays that m's producer and the consumers of s have asked for.
func deferredUntil(m *message, s *stream) int64 {
	until := m.ackedLast + m.deferral
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.stream == s.index {
			until = max(until, d.due)
		}
	}
	return until
}

// countNotDue returns how many of the messages were not yet due on s at time t.
func (p *noDataLoss) countNotDue(list []*message, s *stream, t int64) (n int) {
	for _, m := range list {
		if p.run.dueOn(m, s) > t {
			n++
		}
	}
	return n
}

func (p *noDataLoss) unproven(s *stream) string {
	why := "the target's statistics never showed it empty after the producers' last messages"
	if names := p.unseenSentinels(s); p.drain.ended > 0 && p.drain.busy(s) {
		why = "its consumers were still busy; increase phases.drain or the channel's in_flight"
	} else if len(names) > 0 {
		why = "the last message of " + strings.Join(names, ", ") + " was not consumed"
	}
	return fmt.Sprintf("%s was not fully drained: %s", s, why)
}

// counterUndelivered is the code of the counter of the messages that may be lost, without a proof.
const counterUndelivered = "messages-undelivered"

// countUndelivered returns the number of acked messages that a channel owes and has never delivered.
func (p *noDataLoss) countUndelivered(s *stream) (n int64) {
	for m := p.run.waiting.first; m != nil; m = m.next {
		if m.topic != s.topic {
			continue
		}
		a := &m.arrivals[s.slot]
		if a.expected() && !a.consumed && a.stored == 0 && p.run.dueOn(m, s) <= p.run.now {
			n++
		}
	}
	return n
}

// PossibleLoss returns the clause of Missing about acked messages that were not delivered, or "".
func (v Verdict) PossibleLoss() string {
	for _, p := range v.Properties {
		if p.Required && p.Status == Inconclusive && p.Counters[counterUndelivered] > 0 {
			return p.missingClause()
		}
	}
	return ""
}
