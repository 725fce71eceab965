package reports

import (
	"slices"

	"pestle/checker"
	"pestle/history"
	"pestle/reports/page"
)

// vanishedIn returns the first violation that reports a vanished topic or channel, if there
// is one.
func vanishedIn(verdict checker.Verdict) (v checker.Violation, ok bool) {
	for _, p := range verdict.Properties {
		if i := slices.IndexFunc(p.Violations, checker.Violation.Vanished); i >= 0 {
			return p.Violations[i], true
		}
	}
	return v, false
}

// vanished handles a topic or channel that disappeared. It adds the brokers' log lines that
// may explain this to the failure timeline, and returns the timeline's headline.
func (t *storyBuilder) vanished(v checker.Violation, events []history.Event) (headline string) {
	name := "The topic"
	for i := range events {
		switch e := &events[i]; {
		case e.Ev != history.Note:
		case e.What == history.NoteLogged:
			t.add(e.T, StepLogged, e.Target, "", "found in the log of %s: %s", e.Target, e.Text)
		case e.What == history.NoteVanished && e.T == v.T && e.Channel == "":
			name = "Topic " + e.Topic
		case e.What == history.NoteVanished && e.T == v.T:
			name = "Channel " + e.Channel + " of topic " + e.Topic
		}
	}
	return page.Clip(name) + " no longer exists on the brokers, although the plan did not delete it."
}
