package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/gap"
	"pestle/internal/runnote"
)

// AdminCalls is the name (slug) of the property admin-calls.
const AdminCalls = "admin-calls"

const (
	causeCallFailed       = "call-failed"
	causeCallHadNoEffect  = "call-had-no-effect"
	causeReplicaBehind    = "replica-never-caught-up"
	causeTopicReturned    = "deleted-topic-returned"
	causeTopicMissing     = "created-topic-missing"
	causeForeignMessage   = "foreign-message-in-topic"
	causeTopicLostMessage = "new-topic-lost-message"
)

func declareAdminCalls() declaration {
	return declaration{
		Entry: Entry{
			Slug: AdminCalls, Class: Liveness,
			Statement:  "an administrative call succeeds and takes effect within 60 seconds without a fault, every replica then catches up within the same time, a deleted topic stays deleted, and a new topic has exactly its own messages",
			Needs:      "the run must complete an administrative call, or check that the replicas caught up after an operation",
			Exemptions: "the time starts again after each fault; a refusal that the system documents is allowed; calls that involve a broker are not checked while it is without its data, nor is what an unanswered attempt could explain if it was executed within 30 s without a fault",
			Headline:   "An administrative operation did not work",
		},
		causes: []Cause{
			{AdminCalls, causeCallFailed, "2e048877", nil, "administrative call failed on a healthy cluster"},
			{AdminCalls, causeCallHadNoEffect, "04306097", nil, "accepted administrative call never took effect"},
			{AdminCalls, causeReplicaBehind, "1486972f", nil, "replica did not catch up after an operation"},
			{AdminCalls, causeTopicReturned, "4c4d8f48", nil, "deleted topic still exists on a broker"},
			{AdminCalls, causeTopicMissing, "3c2f4ff7", nil, "created topic is missing on a broker"},
			{AdminCalls, causeForeignMessage, "60882c27", nil, "topic has a message of a deleted or different topic"},
			{AdminCalls, causeTopicLostMessage, "993302fa", nil, "new topic lost an acked message"},
		},
		counters: []Counter{
			{AdminCalls, "calls-succeeded", "administrative calls that took effect", "administrative call that took effect"},
			{AdminCalls, "calls-refused", "calls refused for a documented reason", "call refused for a documented reason"},
			{AdminCalls, "catch-ups-checked", "checks that all replicas caught up", "check that all replicas caught up"},
			{AdminCalls, "side-messages-read", "messages read from side topics", "message read from a side topic"},
		},
	}
}

// adminCalls checks that administrative calls succeed and take effect on a healthy cluster,
// that replicas catch up afterwards, and that a side topic has exactly its own messages.
//
// The harness repeats a call until it succeeds. An attempt that got no answer may still be
// executed much later, for example by a broker that was paused. Whatever such a late attempt
// could explain is excused for that topic, until the brokers have been well for lateCallWithin.
type adminCalls struct {
	run *run
	findings
	open    *adminCall // The call in progress; the harness makes one at a time.
	side    map[string]*administeredTopic
	late    []lateCall // Oldest first.
	longest int64      // Longest time that the harness gave a call, in ns; 0 if no call used it up.
	reduced bool       // The workload's topic has too few replicas to stay available.

	succeeded, refused, caughtUp, read int64
	failedCommands                     []gap.Gap
}

// adminCall is a call that has no outcome yet.
type adminCall struct {
	name     string
	began    int64
	replicas int
	accepted bool
	excuse   *excuse // The brokers' excuse, if the call disturbs them.
}

// lateCall is an attempt of a call that may still be executed.
type lateCall struct {
	*excuse
	ended int64
}

// lateCallWithin is how long undisturbed brokers may take to execute an attempt that the harness
// has stopped waiting for, in ns.
const lateCallWithin = 30_000_000_000

// expireLateCalls ends the excuses for the attempts that can no longer be executed.
func (p *adminCalls) expireLateCalls() {
	for len(p.late) > 0 && p.run.now > p.late[0].ended+lateCallWithin && p.run.onBrokers.any.since(p.run.now-lateCallWithin, anyDisruption) == 0 {
		p.late[0].end(max(p.late[0].ended, p.run.onBrokers.any.lastEnd(anyDisruption)) + lateCallWithin)
		p.late = p.late[1:]
	}
}

// disturbs reports whether the call may move leaders or close the workload's connections.
// Calls on side topics, and checks, must not affect the workload.
func (c *adminCall) disturbs() bool {
	return c != nil && !slices.Contains([]string{
		history.CallCreateTopic, history.CallDeleteTopic, history.CallPublish, history.CallRead,
		history.CallCheckExists, history.CallCheckDeleted, history.CallCatchUp,
	}, c.name)
}

// administeredTopic is the expected state of a side topic.
type administeredTopic struct {
	scope
	own                  map[string]bool // Messages sent since the topic was last deleted.
	unread               map[string]bool // Those of them that were acked and have not been read.
	former               map[string]bool // Messages sent before that deletion, if a publish may have been executed after it.
	unreadSince          int64           // Time when the first message since the latest read was sent; 0 if none was.
	createdAt, deletedAt int64           // Times when the latest successful creation and deletion began and ended; 0 if there was none.
}

func (p *adminCalls) topic(name string) *administeredTopic {
	if p.side == nil {
		p.side = map[string]*administeredTopic{}
	}
	if p.side[name] == nil {
		p.side[strings.Clone(name)] = &administeredTopic{own: map[string]bool{}, former: map[string]bool{}, unread: map[string]bool{}}
	}
	return p.side[name]
}

// fullReplicas is the smallest number of replicas that survives the loss of one.
const fullReplicas = 3

// suspendsAvailability reports whether an administrative call has suspended the promise that
// the target stays available while a minority of its brokers is down.
func (p *adminCalls) suspendsAvailability() bool { return p.reduced || p.open.disturbs() }

// adminNote handles a note about an administrative call or a command fault. It ignores other
// notes.
func (c *Checker) adminNote(e *history.Event) error {
	p := &c.calls
	switch e.What {
	case history.NoteAdminCall:
		if p.open != nil {
			return fmt.Errorf("the administrative call %s has no outcome yet", p.open.name)
		}
		replicas := runnote.Read[runnote.AdminCall](e).Replicas
		p.open = &adminCall{name: strings.Clone(e.Text), began: e.T, replicas: replicas}
		p.reduced = p.reduced || replicas > 0 && replicas < fullReplicas
		if p.open.disturbs() {
			c.recoveries.noteOverdue()
			c.closeWindow(disruptiveCall)
			p.open.excuse = c.run.onBrokers.of(anyBroker).open(disruptiveCall, e.T)
			c.run.faults.active++ // Progress is not required during the call.
			c.producing.availableSince = 0
			c.faultsChanged()
		}
	case history.NoteAdminAccepted, history.NoteAdminDone, history.NoteAdminRefused, history.NoteAdminFailed, history.NoteAdminAbandoned:
		if p.open == nil {
			return fmt.Errorf("no administrative call is in progress")
		}
		if e.What == history.NoteAdminAccepted {
			p.open.accepted = true
			return nil
		}
		c.endAdminCall(e)
	case history.NoteAdminSent:
		t := p.topic(e.Topic)
		t.own[strings.Clone(e.Text)], t.unreadSince = true, cmp.Or(t.unreadSince, e.T)
	case history.NoteAdminStored:
		p.topic(e.Topic).unread[strings.Clone(e.Text)] = true
	case history.NoteAdminFound:
		p.checkFound(e)
	case history.NoteCommandFailed:
		if len(p.failedCommands) < maxLost {
			reason := fmt.Sprintf("the command of fault %d did not work: %s", e.Ref, e.Text)
			p.failedCommands = append(p.failedCommands, gap.New(gap.CommandFailed, string(faults.Command), reason))
		}
	case history.NoteTakenDown:
		broker := c.run.brokers.of(e.Target)
		c.recordExit(e.Target)
		c.recoveries.recordDown(broker, e.Target)
		c.finality.wentDown(broker)
		c.faultsChanged()
	}
	return nil
}

// endAdminCall handles the outcome of the call in progress.
func (c *Checker) endAdminCall(e *history.Event) {
	p := &c.calls
	call := p.open
	if p.open = nil; call.disturbs() {
		c.run.faults.active--
	}
	switch e.What {
	case history.NoteAdminDone:
		p.recordSuccess(call, e)
	case history.NoteAdminRefused:
		p.refused++
	case history.NoteAdminFailed:
		p.checkFailure(call, e)
	}
	if call.disturbs() {
		call.excuse.end(c.run.now)
		c.run.onBrokers.of(anyBroker).grant(connectionLost, c.run.now, c.run.now)
		c.faultsChanged()
		return
	}
	answered := e.What == history.NoteAdminDone && runnote.Read[runnote.AdminDone](e).TimedOut == 0 &&
		(e.Attempts <= 1 || p.run.onBrokers.any.since(call.began, stalled|networkFault|badDisk) == 0)
	cause := lateCreate.when(call.name == history.CallCreateTopic) | lateDelete.when(call.name == history.CallDeleteTopic) | latePublish.when(call.name == history.CallPublish)
	if !answered && e.What != history.NoteAdminRefused && cause != 0 {
		p.late = append(p.late, lateCall{p.topic(e.Topic).open(cause, call.began), e.T})
	}
}

func (p *adminCalls) recordSuccess(call *adminCall, e *history.Event) {
	switch t := p.topic(e.Topic); call.name {
	case history.CallCatchUp:
		p.caughtUp++
	case history.CallCheckExists, history.CallCheckDeleted, history.CallPublish:
	case history.CallRead:
		p.checkComplete(t, e)
	case history.CallDeleteTopic:
		p.succeeded++
		t.deletedAt, t.unreadSince = e.T, 0
		if t.since(call.began, latePublish) == 0 {
			clear(t.former)
		} else {
			maps.Copy(t.former, t.own)
		}
		clear(t.own)
		clear(t.unread)
	default:
		if p.succeeded++; call.name == history.CallCreateTopic {
			t.createdAt = call.began
		}
		p.reduced = p.reduced && call.replicas < fullReplicas
	}
}

// checkFound checks a message that was read from a side topic.
func (p *adminCalls) checkFound(e *history.Event) {
	p.read++
	t := p.topic(e.Topic)
	delete(t.unread, e.Text)
	if t.own[e.Text] || p.excuse(latePublish.when(t.former[e.Text])) {
		return
	}
	why := "it was never sent to that topic"
	if t.deletedAt > 0 {
		why = "it was not sent after the topic was deleted at " + p.run.at(t.deletedAt)
	}
	p.add(newViolation(e, causeForeignMessage, "%.80q was read from the side topic %s at %s, but %s", e.Text, e.Topic, p.run.at(e.T), why))
}

// checkComplete checks, after a side topic was read to its end, that no acked message is
// missing.
func (p *adminCalls) checkComplete(t *administeredTopic, e *history.Event) {
	missing := slices.Sorted(maps.Keys(t.unread))
	clear(t.unread)
	since := t.unreadSince
	t.unreadSince = 0
	_, mayLose := p.run.cfg.Unpromised[NoDataLoss]
	if len(missing) == 0 || mayLose || p.excuse(t.since(since, lateDelete)|p.run.onBrokers.any.since(since, dataDamaged.when(p.run.clusterSize() < fullReplicas))) {
		return
	}
	p.add(newViolation(e, causeTopicLostMessage, "the side topic %s was read to its end at %s, and lacked %s, such as %s",
		e.Topic, p.run.at(e.T), count(len(missing), "acked message", "acked messages"), missing[0]))
}

// checkFailure checks a call that the harness gave up on.
func (p *adminCalls) checkFailure(call *adminCall, e *history.Event) {
	// The harness's own time starts anew after each fault. TCP's backoff may use up half of it.
	const ofFaults = anyDisruption &^ (disruptiveCall | connectionLost | machineStall | tcpBackoff)
	t, all := p.topic(e.Topic), &p.run.onBrokers.any
	waited := runnote.Read[runnote.AdminFailed](e).Waited
	excused := all.since(e.T-waited+noticeLag+1, ofFaults) | all.since(e.T-waited/2, tcpBackoff)
	if call.name == history.CallCheckDeleted {
		excused |= t.since(t.deletedAt, lateCreate|latePublish) // some systems create a topic on publish
	} else if call.name != history.CallDeleteTopic {
		excused |= t.since(t.createdAt, lateDelete)
	}
	p.longest = max(p.longest, waited)
	if p.excuse(excused) {
		return
	}
	code, what := causeCallFailed, "the call "+call.name+" had not succeeded"
	switch {
	case call.name == history.CallCheckDeleted:
		code, what = causeTopicReturned, "the deleted topic was not gone from every broker"
	case call.name == history.CallCheckExists:
		code, what = causeTopicMissing, "the created topic was not on every broker"
	case call.name == history.CallCatchUp:
		code, what = causeReplicaBehind, "the replicas had not caught up"
	case call.accepted:
		code, what = causeCallHadNoEffect, "the call "+call.name+" had been accepted but had not taken effect"
	}
	if e.Topic != "" {
		what = e.Topic + ": " + what
	}
	_, why, _ := strings.Cut(e.Text, ": ")
	v := newViolation(e, code, "%s at %s, after %s without a fault: %s", what, p.run.at(e.T), duration(waited), why)
	p.run.unmet(&p.findings, p.run.timeout(e.T-waited, all), always(v), p.run.excuseWithDoubt)
}

func (p *adminCalls) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), checked: p.succeeded + p.refused + p.caughtUp + p.read, bounds: Bounds{boundCall: p.longest}, exposure: counts{
		"calls-succeeded": p.succeeded, "calls-refused": p.refused, "catch-ups-checked": p.caughtUp, "side-messages-read": p.read,
	}}
	switch {
	case p.succeeded+p.caughtUp+j.findings.total > 0 || j.findings.doubt != "":
	case p.run.now == 0:
		j.missing = append(j.missing, emptyHistory)
	default:
		j.uncheckable = "no administrative call was completed"
	}
	return j
}
