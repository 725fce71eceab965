package checker

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
)

// invariantChecks returns the edits that add checks to trialRun: before the faults, after the crash, after
// the deployment and at the end. A check holds (h), is wrong after a full wait (W) or a short one (w), or fails (f).
func invariantChecks(results string) []string {
	edits := slices.Concat(promised("crash", "invariant"), promised("deployment", "invariant"))
	for i, at := range []string{"400", "2000", "4000", "59000"} {
		read := map[byte]string{'W': " size=1 text=account-3", 'w': " size=1 text=account-3", 'f': " pos=locked"}[results[i]]
		wait := map[byte]string{'W': " size=1"}[results[i]]
		edits = append(edits, "+ "+at+" h app-invariant-read"+read, "+ "+at+" h app-invariant-awaited"+wait)
	}
	return edits
}

// describeInvariant returns the property's status, its violations, and its cells for crashes and deployments.
func describeInvariant(t *testing.T, v Verdict) string {
	p := v.property(t, ApplicationInvariant)
	parts := []string{string(p.Status)}
	for _, each := range p.Violations {
		parts = append(parts, strings.TrimSuffix(each.Headline, `: "account-3"`))
	}
	for _, class := range []appnote.Class{appnote.Crash, appnote.Deployment} {
		parts = append(parts, string(v.Classes[slices.Index(appnote.Classes(), class)].Invariant.Status))
	}
	return strings.Join(parts, "; ")
}

func TestApplicationInvariant(t *testing.T) {
	const byCrash, byDeployment = "fail; crash breaks the invariant; ", "fail; deployment breaks the invariant; "
	redelivered := []string{"+ 3450 h app-handled target=application-1 id=producer-1-2"}
	scanned := append(slices.Clone(redelivered), "+ 3451 h app-handled target=application-1 id=producer-1-3")
	doubled := []string{"+ 20100 p1 attempt 6", "+ 20101 p1 unknown 6 what=not-waited-for", "+ 20200 h app-effect id=producer-1-6"}
	for name, c := range map[string]struct {
		checks string
		edits  []string
		want   string
	}{
		"holds":                        {"hhhh", nil, "pass; held; held"},
		"damage stays":                 {"hWww", nil, byCrash + "violated; inconclusive"},
		"a later fault repairs it":     {"hWhh", nil, byCrash + "violated; held"},
		"the second fault breaks it":   {"hhWw", nil, byDeployment + "held; violated"},
		"the end confirms it":          {"hwwW", nil, byCrash + "violated; inconclusive"},
		"a short wait proves nothing":  {"hwhh", nil, "inconclusive; inconclusive; held"},
		"unfinished work at the end":   {"hhhw", nil, "inconclusive; held; held"},
		"the command fails":            {"hfhh", nil, "inconclusive; inconclusive; held"},
		"either fault may be to blame": {"hfWw", nil, byDeployment + "inconclusive; violated"},
		"a late redelivery":            {"hhWw", redelivered, byCrash + "violated; inconclusive"},
		"a scan is no redelivery":      {"hhWw", scanned, byDeployment + "held; violated"},
		"an input that is sent twice":  {"hhhW", doubled, "fail; sending input producer-1-6 twice breaks the invariant; held; held"},
		"a redelivery is still due":    {"hhhh", []string{"- 60000 h app-final", "+ 60000 h app-final size=1"}, "inconclusive; inconclusive; inconclusive"},
		"allowed damage hides a fault": {"hWww", []string{"+ 5 h app-promised pos=crash"}, "inconclusive; violated-not-promised; inconclusive"},
		"wrong from the start": {"Wwww", nil,
			"fail; the service or its invariant is wrong before any fault; inconclusive; inconclusive"},
	} {
		if got := describeInvariant(t, verdictOfTrials(t, append(invariantChecks(c.checks), c.edits...)...)); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, c.want)
		}
	}
}

func TestAListedFaultIsNotBlamedForAnInputThatWasSentTwice(t *testing.T) {
	for want, cause := range map[CellStatus]string{CellViolated: history.CauseOther, CellInconclusive: history.CauseNotWaitedFor} {
		events := applicationRun.edit(t,
			"+ 1 h app-promised pos=crash text=invariant", "+ 250 h app-invariant-read", "+ 251 h app-invariant-awaited",
			"+ 20050 p1 attempt 7", "+ 20051 p1 unknown 7",
			"+ 39000 h app-invariant-read size=1 text=account-3", "+ 39001 h app-invariant-awaited size=1",
		).events(t)
		events[slices.IndexFunc(events, func(e history.Event) bool { return e.Ev == history.Unknown })].What = cause
		row := verdictOf(t, applicationConfig(), events).Classes[slices.Index(appnote.Classes(), appnote.Crash)]
		if got := row.Invariant.Status; got != want {
			t.Errorf("after the outcome %q, the cell is %s, want %s", cause, got, want)
		}
	}
}

func TestABrokenInvariantIsQuoted(t *testing.T) {
	events := asSaved(t, ApplicationInvariant, trialRun.edit(t, invariantChecks("hWww")...).events(t))
	got := verdictOf(t, applicationConfig(), events).property(t, ApplicationInvariant).Violations[0]
	if !strings.Contains(got.Detail, `printed 1 line: "account-3"`) {
		t.Errorf("the detail is %q", got.Detail)
	}
	if !strings.HasSuffix(got.Headline, `: "account-3"`) {
		t.Errorf("the headline is %q", got.Headline)
	}
}

func TestATableWithoutAnInvariantHasNoCellForIt(t *testing.T) {
	if got := verdictOfTrials(t).Classes[0].Invariant; got != nil {
		t.Errorf("got %+v", got)
	}
}

func TestMessagesThatMalformedInputsLeaveUnfinished(t *testing.T) {
	leftAtEnd := []string{"- 60000 h app-final", "+ 60000 h app-final size=3"}
	noneBefore, oneBefore := []string{"+ 19000 h app-backlog"}, []string{"+ 19000 h app-backlog size=1"}
	for name, c := range map[string]struct {
		checks string
		edits  []string
		status Status
		reason string
	}{
		"the invariant is promised":     {"hhhh", slices.Concat(noneBefore, promised("bad-input", "invariant")), Inconclusive, "make it set a malformed input aside"},
		"they may break it":             {"hhhh", noneBefore, Pass, ""},
		"a message was due before them": {"hhhh", oneBefore, Inconclusive, "make phases.drain longer"},
		"a crash has broken it":         {"hWww", noneBefore, Fail, ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := verdictOfTrials(t, slices.Concat(invariantChecks(c.checks), leftAtEnd, c.edits)...).property(t, ApplicationInvariant)
			if got.Status != c.status {
				t.Errorf("the status is %s (%s), want %s", got.Status, got.Reason, c.status)
			}
			if !strings.Contains(got.Reason, c.reason) {
				t.Errorf("the reason is %q, want it to contain %q", got.Reason, c.reason)
			}
		})
	}
}
