package main

import (
	"strings"
	"testing"
	"time"

	"pestle/run/driver"
)

func TestAPassingRunIsShortUnlessVerbose(t *testing.T) {
	for name, out := range map[string]string{
		"run": runShort(t), "check": outputOf(t, exitPass, "check", "run"), "replay": outputOf(t, exitPass, "replay", "run", "--json"),
	} {
		if lines := strings.Count(out, "\n"); lines > maxPassLines || strings.Contains(out, "not applicable") {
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
	const progressLines = 3 // one for each minute; they do not shorten the summary
	if lines := strings.Count(out.String(), "\n"); lines != show.lines+progressLines {
		t.Errorf("it counts %d lines and prints:\n%s", show.lines, &out)
	}
	if show.lines > maxNoteLines+maxStatusLines {
		t.Errorf("%d lines shorten the summary:\n%s", show.lines, &out)
	}
}

func TestALongRunKeepsReportingProgress(t *testing.T) {
	var out strings.Builder
	show := newRunDisplay(&out, false)
	for i := range 11 * 60 {
		show.progress(driver.Progress{Elapsed: time.Duration(i) * time.Second, Total: time.Hour})
	}
	if lines := strings.Count(out.String(), "\n"); lines != 10 {
		t.Errorf("got %d lines, want one for each minute:\n%s", lines, &out)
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
