package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/format"
	"pestle/internal/sidetopic"
	"pestle/internal/worlds"
	"pestle/reports/page"
	"pestle/services/check"
	"pestle/services/report"
)

// Size limits of a failure timeline.
const (
	maxSteps = 40
	// A failure timeline shows all messages of a run if there are at most this many, and
	// likewise all faults.
	few = 3
)

// Story is a failure timeline: the steps that led to a violation, written for a reader who
// is new to the run.
type Story struct {
	What   string   // what went wrong, in one sentence
	IDs    []string // IDs of the messages involved
	Faults []string // faults that took effect, as noun phrases; empty if there were more than three
	Lanes  []string // processes involved: producers, then brokers, then consumers
	Steps  []Step   // in time order; the last step is the violation
	Left   int      // number of earlier steps omitted from Steps
}

// Step is one event in a failure timeline.
type Step struct {
	T    int64    // ns since the run's first event
	At   []string // processes in which the step happened
	To   string   // process that received a message from At[0]; "" if there is none
	Look string   // CSS class: attempt, ack, consume, stored, bad, fault, healed, leader, note or proof
	Text string
	Code StepCode
}

func newStep(t int64, code StepCode, at []string, text string) Step {
	return Step{T: t, At: at, Look: code.look(), Text: text, Code: code}
}

// Smallest describes the minimal reproduction that shrinking found for a failed run.
type Smallest struct {
	Story   Story
	Dir     string // the shrunk run's directory, relative to the report's; "" if they are the same
	Command string // command line that replays the shrunk run
	Other   string // the failure that the shrunk run shows, if it differs from the full run's; otherwise ""

	Worth    bool // shrinking added faults to turn a premature ack into data loss
	Unproven bool // shrinking did not show that every remaining fault is needed

	Faults, Messages       int // faults planned and messages sent in the shrunk run
	WasFaults, WasMessages int // faults planned and messages sent in the original run

	Episodes []string // descriptions of the shrunk run's episodes, in their order
}

// Takes returns a sentence that lists the faults needed to reproduce the failure.
func (s Smallest) Takes() string {
	sentence := "The failure needs " + format.Counted(int64(s.Faults), "fault")
	if s.Unproven {
		sentence = "The failure needs at most " + format.Counted(int64(s.Faults), "fault")
	}
	switch {
	case s.Faults == 0:
		return "The failure needs no fault."
	case len(s.Episodes) > few:
		return fmt.Sprintf("%s in %d episodes.", sentence, len(s.Episodes))
	case len(s.Episodes) > 1: // the timeline has only the episode that did the harm
		return fmt.Sprintf("%s in %d episodes (%s).", sentence, len(s.Episodes), strings.Join(s.Episodes, "; "))
	case len(s.Story.Faults) == 0:
		return sentence + "."
	}
	return sentence + " (" + strings.Join(s.Story.Faults, "; ") + ")."
}

// violation returns the details of the last step.
func (s Story) violation() string {
	if len(s.Steps) == 0 {
		return ""
	}
	return strings.TrimPrefix(s.Steps[len(s.Steps)-1].Text, violationLabel)
}

const violationLabel = "violation: "

// Text formats the failure timeline for a terminal.
func (s Smallest) Text() string {
	return paragraph(s.Story.What) + paragraph(s.Takes()) + "\n" + s.Story.wrappedLines() + "\n"
}

// Subject returns the main violation of a report and the name of its property. It prefers a
// topic or channel that disappeared, then a lost message, then the violation detected
// first. ok is false if there is no violation.
func Subject(verdict checker.Verdict) (slug string, first checker.Violation, ok bool) {
	if v, ok := vanishedIn(verdict); ok {
		return checker.NoDataLoss, v, true
	}
	least := 0
	for _, p := range causesFirst(verdict) {
		weight := 1
		if p.Slug == checker.NoDataLoss {
			weight = 0
		}
		for _, v := range p.Violations {
			vaguer := slug == p.Slug && first.Headline != "" // the checker lists the clearest example first
			if !ok || weight < least || weight == least && v.T < first.T && !vaguer {
				slug, first, least, ok = p.Slug, v, weight, true
			}
		}
	}
	return slug, first, ok
}

// Told returns the IDs of the messages that the failure timeline follows: the violating
// message, plus the second message of an ordering violation or of a reused position. If the violation names no
// message, Told returns all messages of the run, provided that there are at most three.
func Told(verdict checker.Verdict, events []history.Event) []string {
	slug, v, ok := Subject(verdict)
	comparesTwo := slug == checker.MessageOrdering || slug == checker.EffectOrder || slug == checker.EachTopic
	if ids := messagesOf(v); comparesTwo && len(ids) > 1 {
		return ids[:2]
	}
	if !ok || v.ID != "" {
		return messagesOf(v)[:min(1, len(v.ID))]
	}
	var all []string
	for _, e := range events {
		if e.Ev == history.Attempt && !slices.Contains(all, e.ID) {
			if all = append(all, e.ID); len(all) > few {
				return nil
			}
		}
	}
	return all
}

// NewStory builds the failure timeline for the run's main violation (see Subject). ok is
// false if there is no violation. The events must be the merged history, in order.
func NewStory(run Run, verdict checker.Verdict, events []history.Event) (s Story, ok bool) {
	slug, v, ok := Subject(verdict)
	if !ok || len(events) == 0 {
		return Story{}, false
	}
	t := storyBuilder{ids: Told(verdict, events), origin: events[0].T, proven: v.T, got: map[string]string{}, holds: map[holder]holding{}}
	t.ids = slices.DeleteFunc(t.ids, func(id string) bool { return worlds.IsSimulated(run.World) && isSideMessage(id) })
	t.channel = v.Channel
	t.ofApplication = check.IsProperty(slug)
	effective := effectiveFaults(events, run.Calls)
	markKillsForGood(effective, events)
	if len(effective) > few && !t.ofApplication {
		t.relevance = newRelevance(slug, v, t.ids, events, effective)
		t.relevance.blame(run, verdict, effective)
	}
	if t.relevance.broker != "" {
		t.culprits = []string{t.relevance.broker}
	}
	t.addClientSteps(events)
	t.addInstanceExits(events)
	shown := withoutLaterTrials(effective, events, v.Trial)
	for i := range shown {
		t.addFault(&shown[i], len(effective) <= few)
	}
	room := maxSteps
	if slug == checker.NoDataLoss && len(effective) > few && run.Explanations == nil {
		threats := t.laterThreats(effective)
		t.steps, room = append(t.steps, threats...), room+len(threats) // They must not displace the send.
	}
	t.addBrokerSteps(run.Moments, effective)
	t.addLeaderSteps(events)
	what := t.describeViolation(slug, v)
	if v.Vanished() {
		what = t.vanished(v, events)
	}
	t.addLogSteps(run)
	t.steps = slices.DeleteFunc(t.steps, func(s Step) bool { return s.T > v.T || t.relevance.ignoresStep(s) })
	slices.SortStableFunc(t.steps, func(a, b Step) int { return cmp.Compare(a.T, b.T) })
	s = Story{What: what, IDs: t.ids, Left: max(0, len(t.steps)-room)}
	s.Steps = append(t.steps[s.Left:], newStep(v.T, StepViolation, t.culprits, violationLabel+v.Detail))
	if len(effective) <= few {
		for i := range effective {
			s.Faults = append(s.Faults, effective[i].name()+t.fromAck(effective[i].from))
		}
	}
	for i := range s.Steps {
		step := &s.Steps[i]
		step.T -= events[0].T
		step.Text = page.Clip(step.Text)
		for _, name := range append(slices.Clone(step.At), step.To) {
			if name != "" && !slices.Contains(s.Lanes, name) {
				s.Lanes = append(s.Lanes, name)
			}
		}
	}
	slices.SortFunc(s.Lanes, func(a, b string) int { return cmp.Or(cmp.Compare(side(a), side(b)), cmp.Compare(a, b)) })
	return s, true
}

// side returns a process's column group, so that messages flow from left to right: 0 for
// producers, 1 for brokers, 2 for consumers, 3 for an application and 4 for its effects.
func side(process string) int {
	switch role, _ := faults.RoleOf(process); role {
	case faults.Producer:
		return 0
	case faults.Consumer:
		return 2
	case faults.Application:
		return 3
	}
	if process == report.EffectsLane {
		return 4
	}
	return 1
}

// storyBuilder collects the steps of a failure timeline. Its times are history timestamps.
type storyBuilder struct {
	ids      []string
	channel  string // the channel of the violation, or ""
	origin   int64  // time of the run's first event
	proven   int64
	steps    []Step
	acked    int64             // time of the latest ack; 0 if there was none
	acker    string            // broker that sent the latest ack; "" if unknown
	culprits []string          // brokers that violated an invariant
	got      map[string]string // position of the latest delivery, keyed by channel and by "channel ID"
	holds    map[holder]holding
	twice    bool // the timeline already shows a message being stored twice

	relevance     relevance
	ofApplication bool // the violation is that of an application under test

	trial     string // the latest standard fault that has a step
	trialStep int    // the index of that step
}

func (t *storyBuilder) add(at int64, code StepCode, in, to, format string, args ...any) {
	s := newStep(at, code, nil, fmt.Sprintf(format, args...))
	s.To = to
	if in != "" {
		s.At = []string{in}
	} else if to != "" {
		s.At, s.To = []string{to}, ""
	}
	t.steps = append(t.steps, s)
}

// name returns "the message" if the timeline follows only one message, and otherwise the
// message's ID.
func (t *storyBuilder) name(id string) string {
	if len(t.ids) == 1 {
		return "the message"
	}
	return id
}

// addClientSteps adds steps for the sends and deliveries of the messages, and for brokers
// that exited unexpectedly.
func (t *storyBuilder) addClientSteps(events []history.Event) {
	ended := map[string]string{}   // latest exit reason of each broker
	serving := map[string]string{} // broker that each client is connected to, and so the source of its responses
	for i := range events {
		e := &events[i]
		switch e.What {
		case history.NoteConnected:
			serving[e.Src] = e.Target
			t.resolvePendingSends(e)
		case history.NoteExited, history.NoteCrashed, history.NoteAbsent:
			if e.T < t.relevance.since {
				continue
			}
			why := ": " + e.Text
			if same := variable.ReplaceAllString(why, ""); ended[e.Target] == same {
				why = " again"
			} else {
				ended[e.Target] = same
			}
			code, what := StepExited, "exits unexpectedly"
			switch e.What {
			case history.NoteCrashed:
				code, what = StepCrashed, "crashes"
			case history.NoteAbsent:
				code, what = StepNotReady, "does not become ready"
			}
			t.add(e.T, code, e.Target, "", "%s %s%s", e.Target, what, why)
		}
		if e.What == history.NoteInvariant && e.T == t.proven {
			t.culprits = []string{e.Target}
		}
		isBookkeeping := e.What == history.NoteKept || e.Ev == history.Finish || e.What == history.NoteFinishConfirmed
		if !slices.Contains(t.ids, e.ID) || e.What == history.NoteSentinel || t.addServiceStep(e) || t.ofApplication && isBookkeeping {
			continue
		}
		if t.relevance.ignoresAnswer(e) || isAboutOtherChannel(e, t.channel) {
			continue
		}
		name := t.name(e.ID)
		switch e.Ev {
		case history.Attempt:
			t.add(e.T, StepSent, e.Src, serving[e.Src], "%s sends %s%s", e.Src, name, again("try", e.Try))
		case history.Ack:
			t.acked, t.acker = e.T, serving[e.Src]
			remark := ""
			if e.What == history.AckDuplicate {
				remark = ", which calls it a duplicate"
			}
			t.add(e.T, StepAcked, t.acker, e.Src, "%s receives the ack for %s from %s%s", e.Src, name, cmp.Or(t.acker, "the target"), remark)
		case history.Fail:
			t.add(e.T, StepSendRefused, e.Src, "", "%s fails to send %s: %s", e.Src, name, e.Text)
		case history.Unknown:
			t.add(e.T, StepSendUnknown, e.Src, "", "%s does not know whether %s was stored: %s", e.Src, name, e.Text)
		case history.Consume:
			copied := ""
			if from, before := t.got[e.Channel+" "+e.ID]; before && from != e.Pos {
				copied = "another copy of "
			}
			t.got[e.Channel], t.got[e.Channel+" "+e.ID] = e.Pos, e.Pos
			receiver := e.Src
			if t.ofApplication {
				receiver = "Pestle's own " + receiver
			}
			t.add(e.T, StepDelivered, e.Target, e.Src, "%s receives %s%s%s", receiver, copied, name, again("delivery", e.Attempts))
		case history.Finish:
			t.add(e.T, StepFinished, e.Src, e.Target, "%s finishes %s", e.Src, name)
		case history.Requeue:
			t.add(e.T, StepRequeued, e.Src, e.Target, "%s requeues %s", e.Src, name)
		case history.Note:
			text := describeNote(e)
			if sidetopic.IsNote(e.What) {
				text = strings.Replace(text, "the message", name, 1)
			}
			t.add(e.T, StepNote, e.Src, "", "%s", text)
		}
	}
}

// resolvePendingSends handles a client's "connected" event e. It fills in the broker for
// that client's earlier sends, whose destination was not yet known.
func (t *storyBuilder) resolvePendingSends(e *history.Event) {
	for i := range t.steps {
		if s := &t.steps[i]; s.Code == StepSent && s.To == "" && s.At[0] == e.Src {
			s.To = e.Target
		}
	}
}

func again(what string, number int) string {
	if number < 2 {
		return ""
	}
	return fmt.Sprintf(" again, %s %d", what, number)
}

// fromAck describes a time relative to the message's ack, or to the start of the run if
// there was no ack.
func (t *storyBuilder) fromAck(at int64) string {
	switch {
	case t.acked == 0:
		return " at " + format.Clock(at-t.origin)
	case at < t.acked:
		return ", " + format.Span(t.acked-at) + " before the ack"
	}
	return ", " + format.Span(at-t.acked) + " after the ack"
}

// timeWidth is the width of the column of times in a timeline, with the gap after it.
const timeWidth = 14

// Lines formats the steps as lines of text, each with its time.
func (s Story) Lines() []string {
	lines := make([]string, 0, len(s.Steps)+1)
	if s.Left > 0 {
		lines = append(lines, fmt.Sprintf("%*s(%s omitted)", timeWidth, "", format.Counted(int64(s.Left), "earlier step")))
	}
	for _, step := range s.Steps {
		lines = append(lines, fmt.Sprintf("%*s  %s", timeWidth-2, micros(step.T), format.Printable(step.Text)))
	}
	return lines
}

// wrappedLines returns Lines as one text that is wrapped for a terminal.
func (s Story) wrappedLines() string {
	var b strings.Builder
	for _, line := range s.Lines() {
		_, text, _ := strings.Cut(strings.TrimLeft(line, " "), "  ")
		width := timeWidth
		if text != "" { // a late time is wider than its column
			width = len(line) - len(text)
		}
		b.WriteString(line[:width] + Wrap(line[width:], width) + "\n")
	}
	return b.String()
}

// micros formats a time with microsecond precision, because a message passes through a
// broker in less than a millisecond.
func micros(ns int64) string { return fmt.Sprintf("%d.%06d s", ns/second, ns%second/microsecond) }
