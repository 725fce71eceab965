package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/scenarios"
	"pestle/workload"
)

// applicationReports returns the unwrapped summary and the page of a run with the given notes.
func applicationReports(t *testing.T, verdict checker.Verdict, notes ...history.Event) (summary, html string) {
	t.Helper()
	plan := scenarios.Plan{Standard: &scenarios.Standard{}}
	plan.Workload.Application = &scenarios.Application{Command: []string{"service"}, Instances: 2, Input: workload.Input{IDForm: workload.IDInteger}}
	x := NewExtract(plan, verdict)
	for i, e := range notes {
		e.Ev, e.T = history.Note, int64(i+1)*second
		x.Observe(&e)
	}
	run := Run{Application: x.Application()}
	var b strings.Builder
	if err := WriteSummary(&b, "", run, verdict, SummaryOptions{}); err != nil {
		t.Fatal(err)
	}
	page, err := render("", run, plan, verdict, x, nil)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(b.String()), " "), string(page)
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from %.2000s", part, text)
		}
	}
}

func TestReportsMarkTheFailingStep(t *testing.T) {
	const id = "producer-1-57"
	lost := checker.Violation{ID: id, T: 9 * second, Trial: "kill-process/b", Headline: "a crash loses input " + id}
	summary, html := applicationReports(t,
		checker.Verdict{Status: checker.Fail, Properties: []checker.Property{{Slug: checker.NoLostEffects, Status: checker.Fail, Total: 1, Violations: []checker.Violation{lost}}}},
		history.Event{What: history.NoteAppStep, Try: 1, Text: "the ack"},
		history.Event{What: history.NoteAppStep, Try: 2, Text: "the insert", Peer: "<b>"},
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "kill/a"},
		history.Event{What: history.NoteAppStruck, Try: 2, Pos: "kill-process/b", ID: id},
		history.Event{What: history.NoteAppHandled, Target: "application-1", ID: "producer-1-58"},
		history.Event{What: history.NoteEffect, ID: "producer-1-58"},
		history.Event{What: history.NoteAppLogTail, Target: "application-2", Text: "<worker lost>"},
	)
	wantParts(t, summary, "FAIL A crash loses input 1210000576 (producer-1-57).", "1 the ack: kill before > 2 the insert (<b>): kill of the child FAILS",
		"application-2: <worker lost>", "outlived its child")
	wantParts(t, html, `<li class="failing">`, "<code>&lt;b&gt;</code>", "&lt;worker lost&gt;",
		"application-1 over time: 1 in total", "application-2 over time: 0 in total")
}

func TestPassSaysWhichStepsHadNoFault(t *testing.T) {
	learned := history.Event{What: history.NoteAppLearned}
	for want, notes := range map[string][]history.Event{
		"but only timed faults were used, because the application could not be traced: denied": {{What: history.NoteAppUntraced, Text: "denied"}, learned},
		"but only timed faults were used, because no step":                                     {learned},
		"but no fault reached 1 of":                                                            {{What: history.NoteAppStep, Try: 1}, learned, {What: history.NoteAppMissed, Try: 1}},
	} {
		summary, html := applicationReports(t, checker.Verdict{Status: checker.Pass}, notes...)
		wantParts(t, summary, want)
		wantParts(t, html, want)
	}
}
