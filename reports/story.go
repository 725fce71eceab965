package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/reports/page"
)

// Bounds of a story.
const (
	maxSteps = 40
	// few is how many messages a run may send, and how many faults it may have, for
	// a story to tell of all of them.
	few = 3
)

// Story tells how a run came to a violation, for a reader who has seen nothing of
// it yet.
type Story struct {
	What   string   // what went wrong, in one sentence
	IDs    []string // of the messages that it is about
	Faults []string // what took effect, as nouns; none where there were more than a few
	Lanes  []string // the processes in it: producers, brokers, consumers
	Steps  []Step   // in order; the last one is the proof
	Left   int      // steps that are not told, ahead of the others
}

// Step is one thing that happened.
type Step struct {
	T    int64    // since the run's first line, ns
	At   []string // the processes in which it did
	To   string   // the process that something got to from the first of them; "": it stayed
	Look string   // attempt, ack, consume, stored, bad, fault, healed, note or proof
	Text string
	Code StepCode
}

func newStep(t int64, code StepCode, at []string, text string) Step {
	return Step{T: t, At: at, Look: code.look(), Text: text, Code: code}
}

// Smallest is the smallest run that fails for the same reason as another one.
type Smallest struct {
	Story   Story
	Dir     string // its directory, seen from the report's; "": the report's own
	Command string // the line that shows it
	Other   string // what it fails of, where that is not what the other run does; "": it is

	Worth bool // it shows what comes of that, with a fault of its own

	Faults, Messages       int // of its plan, and that it sends
	WasFaults, WasMessages int // of the run that it comes from
}

// Takes says which faults it takes, in one sentence.
func (s Smallest) Takes() string {
	switch {
	case s.Faults == 0:
		return "It takes no fault at all."
	case len(s.Story.Faults) == 0:
		return fmt.Sprintf("It takes %d faults.", s.Faults)
	}
	return "It takes " + strings.Join(s.Story.Faults, ", and ") + "."
}

// Text tells the story for a terminal.
func (s Smallest) Text() string {
	return fmt.Sprintf("%s\n%s\n\n%s\n\n", page.Printable(s.Story.What), page.Printable(s.Takes()), strings.Join(s.Story.Lines(), "\n"))
}

// Subject returns the violation that a report is about, with its property's slug: a vanished
// topic or channel, else a lost message, else the one proven first. ok is false if there is none.
func Subject(verdict checker.Verdict) (slug string, first checker.Violation, ok bool) {
	if v, ok := vanishedIn(verdict); ok {
		return checker.NoDataLoss, v, true
	}
	least := 0
	for _, p := range verdict.Properties {
		weight := 1
		if p.Slug == checker.NoDataLoss {
			weight = 0
		}
		for _, v := range p.Violations {
			if !ok || weight < least || weight == least && v.T < first.T {
				slug, first, least, ok = p.Slug, v, weight, true
			}
		}
	}
	return slug, first, ok
}

// Told returns the messages whose story a report tells: that of the violation, for a
// wrong order also the other half of it, and all messages of the run where the
// violation names none and there are few.
func Told(verdict checker.Verdict, events []history.Event) []string {
	slug, v, ok := Subject(verdict)
	if ids := messagesOf(v); slug == checker.MessageOrdering && len(ids) > 1 {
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

// NewStory tells how the run came to the violation that Subject names; ok is false
// when there is none. The events are the merged history, in order.
func NewStory(run Run, verdict checker.Verdict, events []history.Event) (s Story, ok bool) {
	slug, v, ok := Subject(verdict)
	if !ok || len(events) == 0 {
		return Story{}, false
	}
	t := teller{ids: Told(verdict, events), origin: events[0].T, proven: v.T, got: map[string]string{}, holds: map[holder]holding{}}
	t.clients(events)
	troubles := troublesOf(events)
	for i := range troubles {
		t.trouble(&troubles[i], len(troubles) <= few)
	}
	t.inside(run.moments(), troubles)
	what := t.what(slug, v)
	if v.Vanished() {
		what = t.vanished(v, events)
	}
	t.steps = slices.DeleteFunc(t.steps, func(s Step) bool { return s.T > v.T })
	slices.SortStableFunc(t.steps, func(a, b Step) int { return cmp.Compare(a.T, b.T) })
	s = Story{What: what, IDs: t.ids, Left: max(0, len(t.steps)-maxSteps)}
	s.Steps = append(t.steps[s.Left:], newStep(v.T, StepViolation, t.culprits, "here it is proven: "+v.Detail))
	if len(troubles) <= few {
		for i := range troubles {
			s.Faults = append(s.Faults, "a "+troubles[i].name()+t.fromAck(troubles[i].from))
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

// side places a process: what is published goes from left to right.
func side(process string) int {
	switch role, _ := faults.RoleOf(process); role {
	case faults.Producer:
		return 0
	case faults.Consumer:
		return 2
	}
	return 1
}

// teller gathers the steps of a story. Their times are those of the history.
type teller struct {
	ids      []string
	origin   int64 // of the run
	proven   int64
	steps    []Step
	acked    int64             // when a message was acknowledged last; 0: never
	acker    string            // who did it; "": not known
	culprits []string          // brokers that broke an invariant
	got      map[string]string // where a message came from last, by channel, and by channel and message
	holds    map[holder]holding
	twice    bool // it was told that a broker wrote a message twice
}

func (t *teller) add(at int64, code StepCode, in, to, format string, args ...any) {
	s := newStep(at, code, nil, fmt.Sprintf(format, args...))
	s.To = to
	if in != "" {
		s.At = []string{in}
	} else if to != "" {
		s.At, s.To = []string{to}, ""
	}
	t.steps = append(t.steps, s)
}

// name is what a message is called: there is mostly one.
func (t *teller) name(id string) string {
	if len(t.ids) == 1 {
		return "the message"
	}
	return id
}

// clients tells what producers and consumers did with the messages, and which
// brokers ended by themselves.
func (t *teller) clients(events []history.Event) {
	ended := map[string]string{}   // by broker: why it ended last
	serving := map[string]string{} // by client: the broker it is connected to; an answer comes on the connection that asked
	for i := range events {
		e := &events[i]
		switch e.What {
		case history.NoteConnected:
			serving[e.Src] = e.Target
			t.reached(e)
		case history.NoteExited, history.NoteCrashed, history.NoteAbsent:
			why := ": " + e.Text
			if ended[e.Target] == why {
				why = " again"
			} else {
				ended[e.Target] = why
			}
			code, what := StepExited, "ends by itself"
			switch e.What {
			case history.NoteCrashed:
				code, what = StepCrashed, "crashes"
			case history.NoteAbsent:
				code, what = StepNotReady, "does not get ready"
			}
			t.add(e.T, code, e.Target, "", "%s %s%s", e.Target, what, why)
		}
		if e.What == history.NoteInvariant && e.T == t.proven {
			t.culprits = []string{e.Target}
		}
		if !slices.Contains(t.ids, e.ID) || e.What == history.NoteSentinel {
			continue
		}
		name := t.name(e.ID)
		switch e.Ev {
		case history.Attempt:
			t.add(e.T, StepSent, e.Src, serving[e.Src], "%s sends %s%s", e.Src, name, again("try", e.Try))
		case history.Ack:
			t.acked, t.acker = e.T, serving[e.Src]
			t.add(e.T, StepAcked, t.acker, e.Src, "%s has the acknowledgement of %s from %s", e.Src, name, cmp.Or(t.acker, "the target"))
		case history.Fail:
			t.add(e.T, StepSendRefused, e.Src, "", "%s cannot send %s: %s", e.Src, name, e.Text)
		case history.Unknown:
			t.add(e.T, StepSendUnknown, e.Src, "", "%s does not learn what became of %s: %s", e.Src, name, e.Text)
		case history.Consume:
			copied := ""
			if from, before := t.got[e.Channel+" "+e.ID]; before && from != e.Pos {
				copied = "another copy of "
			}
			t.got[e.Channel], t.got[e.Channel+" "+e.ID] = e.Pos, e.Pos
			t.add(e.T, StepDelivered, e.Target, e.Src, "%s gets %s%s%s", e.Src, copied, name, again("delivery", e.Attempts))
		case history.Finish:
			t.add(e.T, StepFinished, e.Src, e.Target, "%s is done with %s", e.Src, name)
		case history.Requeue:
			t.add(e.T, StepRequeued, e.Src, e.Target, "%s gives %s back", e.Src, name)
		case history.Note:
			t.add(e.T, StepNote, e.Src, "", "%s", noteWords(e))
		}
	}
}

// reached tells where the sends went that waited for a connection.
func (t *teller) reached(e *history.Event) {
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

// fromAck says how far a moment is from the acknowledgement of the message, and
// without one from the start of the run.
func (t *teller) fromAck(at int64) string {
	switch {
	case t.acked == 0:
		return " at " + page.Clock(at-t.origin)
	case at < t.acked:
		return ", " + page.Span(t.acked-at) + " before the acknowledgement arrived"
	}
	return ", " + page.Span(at-t.acked) + " after the acknowledgement"
}

// trouble tells a fault from its effect to its end: any one where all are told, else
// what was on while a message was under way.
func (t *teller) trouble(f *trouble, all bool) {
	if !all && !t.meanwhile(f) {
		return
	}
	what := f.name()
	spec, _ := faults.Find(faults.Kind(f.kind))
	t.steps = append(t.steps, newStep(f.from, StepFaultBegan, f.processes(), what+": "+spec.Does))
	if f.to > f.from {
		t.steps = append(t.steps, newStep(f.to, StepFaultEnded, f.processes(), "the "+what+" is over"))
	}
}

// meanwhile tells whether a fault was on between the first and the last thing that
// happened to a message, or soon after; without a message, shortly before the proof.
func (t *teller) meanwhile(f *trouble) bool {
	if len(t.ids) == 0 {
		return f.from <= t.proven && (f.to == 0 || f.to >= t.proven-2*around)
	}
	first, last := t.proven, int64(0)
	for _, s := range t.steps {
		if s.Look != "fault" && s.Look != "healed" {
			first, last = min(first, s.T), max(last, s.T)
		}
	}
	return f.from <= last+around && (f.to == 0 || f.to >= first)
}

// trouble is one fault that took effect.
type trouble struct {
	ref      int
	kind     string
	from, to int64 // to is 0 when it did not end
	links    [][2]string
}

// troublesOf lists the faults that took effect, in order.
func troublesOf(events []history.Event) (list []trouble) {
	for i := range events {
		e := &events[i]
		if e.Ev != history.Fault {
			continue
		}
		at := slices.IndexFunc(list, func(f trouble) bool { return f.ref == e.Ref })
		switch {
		case e.Edge == history.EdgeEnded && at >= 0:
			list[at].to = e.T
		case e.Edge == history.EdgeEffective:
			if at < 0 {
				at, list = len(list), append(list, trouble{ref: e.Ref, kind: e.What, from: e.T})
			}
			list[at].links = append(list[at].links, [2]string{e.Target, e.Peer})
		}
	}
	return list
}

func (f *trouble) processes() (list []string) {
	for _, l := range f.links {
		for _, name := range l {
			if name != "" && !slices.Contains(list, name) {
				list = append(list, name)
			}
		}
	}
	slices.SortFunc(list, func(a, b string) int { return cmp.Or(cmp.Compare(side(a), side(b)), cmp.Compare(a, b)) })
	return list
}

// name says what it was and where: power loss of broker-1, partition between
// broker-1 and broker-2, broker-3.
func (f *trouble) name() string {
	what := cmp.Or(nouns[faults.Kind(f.kind)], strings.ReplaceAll(f.kind, "-", " "))
	left := slices.Clone(f.links)
	var parts []string
	for len(left) > 0 {
		// The process that most of the links have in common stands alone.
		hub, most := "", 0
		for _, name := range f.processes() {
			n := 0
			for _, l := range left {
				if l[0] == name || l[1] == name {
					n++
				}
			}
			if n > most {
				hub, most = name, n
			}
		}
		var ends []string
		left = slices.DeleteFunc(left, func(l [2]string) bool {
			if l[0] != hub && l[1] != hub {
				return false
			}
			if l[1] == hub {
				l[0], l[1] = l[1], l[0]
			}
			if l[1] != "" && !slices.Contains(ends, l[1]) {
				ends = append(ends, l[1])
			}
			return true
		})
		if len(ends) == 0 {
			parts = append(parts, "of "+hub)
			continue
		}
		slices.Sort(ends)
		others := strings.Join(ends, ", ")
		if len(ends) > few {
			others = fmt.Sprintf("%d others", len(ends))
		}
		parts = append(parts, "between "+hub+" and "+others)
	}
	return what + " " + strings.Join(parts, ", ")
}

// Lines writes the steps as lines of text, each with its time.
func (s Story) Lines() []string {
	lines := make([]string, 0, len(s.Steps)+1)
	if s.Left > 0 {
		lines = append(lines, fmt.Sprintf("%12s  after %s that %s not told here", "", page.Counted(int64(s.Left), "step"), map[bool]string{true: "is", false: "are"}[s.Left == 1]))
	}
	for _, step := range s.Steps {
		lines = append(lines, fmt.Sprintf("%12s  %s", micros(step.T), page.Printable(step.Text)))
	}
	return lines
}

// micros writes a moment of the run to the microsecond: a message passes
// through a broker in less than a millisecond.
func micros(ns int64) string { return fmt.Sprintf("%d.%06d s", ns/second, ns%second/microsecond) }
