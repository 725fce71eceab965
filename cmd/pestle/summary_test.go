package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pestle/campaign/fleet"
	"pestle/run/driver"
)

func TestAPassingRunIsShortUnlessVerbose(t *testing.T) {
	for name, out := range map[string]string{
		"run": runShort(t), "check": outputOf(t, exitPass, "check", "run"), "replay": outputOf(t, exitPass, "replay", "run"),
	} {
		_, summary, passed := strings.Cut(out, "PASS")
		if lines := strings.Count(summary, "\n"); !passed || lines > 10 || strings.Contains(out, "not applicable") {
			t.Errorf("%s prints %d lines:\n%s", name, lines, out)
		}
	}
	wantAll(t, "check --verbose", outputOf(t, exitPass, "check", "run", "--verbose"), "not applicable", "0 messages without a")
}

func TestABriefDisplayLeavesRoomForTheSummary(t *testing.T) {
	var out strings.Builder
	show := newRunDisplay(&out, false)
	show.notes(strings.Repeat("note: a line\n", 30))
	for i := range 200 {
		show.status("a slow step")
		show.progress(driver.Progress{Elapsed: time.Duration(i) * time.Second, Total: time.Hour})
	}
	const progressLines = 4 // one after ten seconds, and one for each minute
	if lines := strings.Count(out.String(), "\n"); lines != maxNoteLines+maxStatusLines+progressLines {
		t.Errorf("it prints %d lines:\n%s", lines, &out)
	}
}

func TestProgressSaysOnceThatTheGateCannotTurnGreen(t *testing.T) {
	for _, c := range []struct {
		progress fleet.Progress
		notes    int
	}{
		{fleet.Progress{Done: 1, Total: 4, Inconclusive: 1}, 1},
		{fleet.Progress{Done: 1, Total: 4, Inconclusive: 1, Overloaded: 1}, 0},
		{fleet.Progress{Done: 2, Total: 8, Inconclusive: 2}, 0},
		{fleet.Progress{Done: 3, Total: 8, Inconclusive: 3}, 1},
		{fleet.Progress{Done: 1, Total: 100, Failed: 1}, 1},
		{fleet.Progress{Done: 1, Total: 2}, 0},
	} {
		var out strings.Builder
		show := newDisplay(&out)
		show.campaign(c.progress)
		show.campaign(c.progress)
		counted := strings.Contains(out.String(), fmt.Sprint(c.progress.Inconclusive, " inconclusive"))
		if strings.Count(out.String(), "can no longer turn green") != c.notes || !counted {
			t.Errorf("%+v prints:\n%s", c.progress, &out)
		}
	}
}

func TestALongRunKeepsReportingProgress(t *testing.T) {
	var out strings.Builder
	show := newRunDisplay(&out, false)
	for i := range 11 * 60 {
		show.progress(driver.Progress{Elapsed: time.Duration(i) * time.Second, Total: time.Hour})
	}
	if lines := strings.Count(out.String(), "\n"); lines != 11 {
		t.Errorf("got %d lines, want a first one and one for each minute:\n%s", lines, &out)
	}
}

func TestProgressOfARunThatOutlastsItsPlan(t *testing.T) {
	p := driver.Progress{Elapsed: 600 * time.Second, Total: 470 * time.Second}
	p.Phase, p.Waiting = "chaos", "broker-3 to become ready"
	for _, verbose := range []bool{false, true} {
		var out strings.Builder
		newRunDisplay(&out, verbose).progress(p)
		if got := out.String(); strings.Contains(got, "470") || !strings.Contains(got, "600 s") || !strings.Contains(got, "waiting for broker-3 to become ready") {
			t.Errorf("with verbose %v, the line is %q", verbose, got)
		}
	}
}
