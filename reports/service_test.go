package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services/report"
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
	if err := WriteSummary(&b, "", run, verdict, SummaryOptions{Verbose: true}); err != nil {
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

func lossIn(class, trial, id string) checker.Violation {
	return checker.Violation{ID: id, Code: "input-without-effect", FaultClass: class, Trial: trial, Headline: "<" + trial + "> loses input " + id}
}

func losing(list ...checker.Violation) checker.Verdict {
	p := checker.Property{Slug: checker.NoLostEffects, Status: checker.Fail, Total: int64(len(list)), Violations: list}
	return checker.Verdict{Status: checker.Fail, Properties: []checker.Property{p}}
}

func TestReportsShowTheTableAndEachDistinctFinding(t *testing.T) {
	verdict := losing(lossIn("failed-call", "http-503/a", "a"), lossIn("failed-call", "http-429/a", "b"), lossIn("outage", "outage/long", "c"))
	verdict.Classes = []checker.ClassResult{{
		Class: "failed-call", Promises: []string{"no-loss", "recovery"}, SetAside: 2, NoLoss: checker.Cell{Status: checker.CellViolated, Faults: 4},
		NoRepeat: checker.Cell{Status: checker.CellNotPromised, Faults: 4}, Recovery: checker.Cell{Status: checker.CellHeld, Faults: 3},
	}, {Class: "bad-input"}}
	summary, html := applicationReports(t, verdict)
	wantParts(t, summary, "FAIL <http-503/a> loses input a.", "also <outage/long> loses input c.",
		"failed-call VIOLATED (4 tried), 2 set aside violated, not promised (4) held (3) bad-input not tested not tested not tested",
		"If a failed call may lose work: --set 'application.promises.failed-call=[recovery]'")
	wantParts(t, html, "<li>&lt;outage/long&gt; loses input c.</li>", `<td class="fail">VIOLATED (4 tried), 2 set aside</td>`)
	if strings.Contains(summary, "http-429") {
		t.Errorf("one finding is shown twice: %s", summary)
	}
}

func TestTimelineLeavesOutTheFaultsOfLaterTrials(t *testing.T) {
	trial := func(at int64, name string) history.Event {
		e := history.AppNote(appnote.TrialBegan{Trial: appnote.Trial{Name: name}})
		e.T = at
		return e
	}
	events := []history.Event{trial(1, "kill/a"), trial(10, "kill/b"), trial(20, "kill/c")}
	got := withoutLaterTrials([]effectiveFault{{from: 2}, {from: 11}, {from: 21}}, events, "kill/b")
	if len(got) != 2 {
		t.Errorf("got %+v", got)
	}
}

func TestErrorAfterSomeFaultsDoesNotSayThatNothingWasTested(t *testing.T) {
	run := Run{HarnessError: "application.send.command exited", Application: &Application{Trials: []report.Trial{{TookEffect: true}}}}
	if got := headline(run, checker.Verdict{}); got != "The run ended with an error after 1 fault: application.send.command exited" {
		t.Errorf("got %q", got)
	}
}

func TestStepsShowHarmThatIsAllowedOrCameElsewhere(t *testing.T) {
	verdict := losing(lossIn("crash", "hold/a", "producer-1-9"))
	verdict.Tolerated = []checker.Tolerated{{Promise: "no-loss", Trials: []string{"reset/a"}}}
	summary, _ := applicationReports(t, verdict,
		history.Event{What: history.NoteAppStep, Try: 1, Text: "the ack"},
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "reset/a", ID: "producer-1-1"},
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "hold/a", ID: "producer-1-2"},
	)
	wantParts(t, summary, "each: 1 the ack: reset (allowed loss), hold (fails for another input)", "2 of 2 standard faults took effect")
}

func TestTimelineHasAFailedCallOnce(t *testing.T) {
	var b storyBuilder
	for _, e := range []history.Event{{Pos: "kill/a", Text: "a crash"}, {Pos: "silence/a", Text: "a silence"}, {Pos: "silence/a", Text: "a long silence"}} {
		e.Ev = history.Note
		e.What = history.NoteAppStruck
		b.addServiceStep(&e)
	}
	if len(b.steps) != 1 || b.steps[0].Text != "fault: a long silence" {
		t.Errorf("got %+v", b.steps)
	}
}

func TestAPassCountsWhatWentWrongAndWhatWasLeftOut(t *testing.T) {
	verdict := checker.Verdict{
		Status: checker.Pass, Tolerated: []checker.Tolerated{{Promise: "no-repeat", Total: 2}, {Promise: "no-loss", Total: 1}},
		Classes: []checker.ClassResult{{Class: "crash", NoLoss: checker.Cell{Status: checker.CellHeld, Faults: 5, LeftOut: 3}, NoRepeat: checker.Cell{Status: checker.CellNotTested}}},
	}
	hang := history.AppNote(appnote.Restored{TCPLimit: 7875 * second})
	summary, html := applicationReports(t, verdict, history.Event{What: history.NoteAppStruck, Pos: "silence/db"}, hang, hang)
	const counts = "1 lost input and 2 repeats that no promise rules out, and 1 call that would hang"
	wantParts(t, summary, counts, "held (5 of 8)", "late or hidden repeat")
	wantParts(t, html, counts, "held (5 of 8 faults)", "late or hidden repeat")
}

func TestAStoresSettingIsNoRemedyForACrashOfTheService(t *testing.T) {
	for class, want := range map[string]int{"outage": 1, "crash": 0} {
		main, _ := Run{Remedies: []string{"Set appendonly."}}.splitRemedies(losing(lossIn(class, "trial", "a")))
		if len(main) != want {
			t.Errorf("the headline of a loss in the class %s has the remedies %q", class, main)
		}
	}
}

func TestAnUndecidedOrUnfinishedFaultHasNotPassed(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Inconclusive, Undecided: []checker.Undecided{{Trial: "kill/a"}}}
	closed := history.Event{What: history.NoteAppClosed}
	_, html := applicationReports(t, verdict,
		history.Event{What: history.NoteAppStep, Try: 1, Text: "the ack"}, closed,
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "kill/a"}, closed,
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "reset/a"}, closed,
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "hold/a"},
	)
	wantParts(t, html, "kill before (undecided)", "reset<", "hold (not finished)")
}
