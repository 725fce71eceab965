package reports

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/history"
	"pestle/reports/evidence"
)

// eventful builds the history of a run with many faults. Its times are in tenths of a second.
type eventful struct{ events []history.Event }

const tenth = second / 10

func (h *eventful) add(at int64, e history.Event) {
	e.T = at * tenth
	h.events = append(h.events, e)
}

func (h *eventful) note(at int64, what, target string) {
	h.add(at, history.Event{Ev: history.Note, What: what, Target: target, Text: "exit status 1"})
}

func (h *eventful) fault(from, to int64, kind, target string) {
	e := history.Event{Ev: history.Fault, What: kind, Target: target, Edge: history.EdgeEffective, Ref: len(h.events) + 1}
	h.add(from, e)
	e.Edge = history.EdgeEnded
	h.add(to, e)
}

// newEventful returns a history whose first ten seconds have faults and an exit that did no harm.
func newEventful() *eventful {
	h := &eventful{}
	for _, channel := range []string{"a", "b"} {
		h.add(0, history.Event{Src: "consumer-" + channel + "-1", Ev: history.Note, What: history.NoteStarted})
		h.add(0, history.Event{Src: "consumer-" + channel + "-1", Ev: history.Consume, Channel: channel, ID: "producer-1-1"})
	}
	for at := range int64(4) {
		h.fault(10+20*at, 15+20*at, "kill", "broker-1")
	}
	h.note(90, history.NoteExited, "broker-1")
	h.note(95, history.NoteReady, "broker-1")
	return h
}

// steps returns the start of each step before the violation, in a timeline that has room for so many.
func (h *eventful) steps(run Run, slug string, v checker.Violation, room int) (list []string) {
	slices.SortStableFunc(h.events, func(a, b history.Event) int { return int(a.T - b.T) })
	verdict := checker.Verdict{Properties: []checker.Property{{Slug: slug, Violations: []checker.Violation{v}}}}
	story, _ := NewStory(run, verdict, h.events)
	last := len(story.Steps) - 1
	for _, step := range keySteps(story.Steps[:last], min(room, last), story.Steps[last].At...) {
		start, _, _ := strings.Cut(step.Text, ": the ")
		list = append(list, start)
	}
	return list
}

func TestTheTimelineOfALateBrokerShowsWhatEndedIt(t *testing.T) {
	h := newEventful()
	h.fault(200, 205, "power-loss", "broker-1")
	h.fault(300, 305, "kill", "broker-1")
	h.fault(301, 306, "kill", "consumer-a-1")
	for at := range int64(6) {
		h.fault(310+at, 320+at, "pause", "broker-2")
	}
	logged := func(text string, first, last int64) evidence.Group {
		return evidence.Group{Severity: evidence.Serious, Text: text, First: first * tenth, Sources: []evidence.Source{{Process: "broker-1", First: first * tenth, Last: last * tenth}}}
	}
	run := Run{BrokerLogs: &BrokerLogs{Groups: []evidence.Group{logged("old", 20, 30), logged("repeated", 20, 400)}}}
	late := checker.Violation{T: 900 * tenth, Detail: "broker-1 was restarted, and is late"}
	want := []string{"power loss of broker-1", "kill of broker-1", "broker-1 logged: repeated"}
	if diff := cmp.Diff(want, h.steps(run, checker.ComesBack, late, len(want))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestTheTimelineOfAMissedDeadlineShowsTheLastFaults(t *testing.T) {
	h := newEventful()
	h.fault(200, 205, "power-loss", "broker-1")
	want := []string{"power loss of broker-1", "the power loss of broker-1 ends"}
	if diff := cmp.Diff(want, h.steps(Run{}, checker.ProducerProgress, checker.Violation{T: 900 * tenth}, maxSteps)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestTheTimelineOfALossLeavesOutEarlierExitsAndOtherChannels(t *testing.T) {
	const id = "producer-1-7"
	h := newEventful()
	h.add(200, history.Event{Src: "producer-1", Ev: history.Attempt, ID: id})
	h.add(200, history.Event{Src: "producer-1", Ev: history.Ack, ID: id})
	h.add(201, history.Event{Src: "consumer-b-1", Ev: history.Consume, Channel: "b", ID: id})
	h.fault(202, 203, "pause", "consumer-b-1")
	h.fault(204, 205, "pause", "consumer-a-1")
	h.fault(300, 305, "latency", "broker-1")
	h.add(301, history.Event{Src: "consumer-b-1", Ev: history.Finish, Channel: "b", ID: id})
	want := []string{"producer-1 sends the message", "producer-1 receives the ack for the message from the target", "consumer-b-1 receives the message", "pause of consumer-a-1", "the pause of consumer-a-1 ends"}
	lost := checker.Violation{ID: id, Channel: "a", T: 900 * tenth}
	if diff := cmp.Diff(want, h.steps(Run{}, checker.NoDataLoss, lost, maxSteps)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestATimelineSaysWhetherAKilledConsumerStartsAgain(t *testing.T) {
	h := &eventful{}
	started := history.Event{Src: "consumer-a-1", Ev: history.Note, What: history.NoteStarted}
	h.add(0, started)
	h.fault(10, 15, "kill", "consumer-a-1")
	h.add(16, started)
	h.fault(20, 25, "kill", "consumer-a-1")
	verdict := checker.Verdict{Properties: []checker.Property{{Slug: checker.Drain, Violations: []checker.Violation{{T: 30 * tenth, Detail: "stuck"}}}}}
	story, _ := NewStory(Run{}, verdict, h.events)
	var got []string
	for _, step := range story.Steps {
		got = append(got, step.Text)
	}
	want := []string{
		"kill of consumer-a-1: the process is killed with SIGKILL, and restarted later",
		"consumer-a-1 starts again",
		"kill of consumer-a-1: the process is killed with SIGKILL, and does not start again",
		"violation: stuck",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
