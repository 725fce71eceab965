package checker

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
)

func TestAnUndecidedInputIsListedUntilItClears(t *testing.T) {
	left := []string{"+ 2000 h app-undecided id=producer-1-2"}
	inProgress := []string{"- 60000 h app-final"}
	suspicion := []Undecided{{Trial: "kill/db", Class: "crash", Promise: "no-loss", Promised: true, Text: "the effect of input producer-1-2 is late after crash"}}
	for name, test := range map[string]struct {
		edits []string
		want  []Undecided
	}{
		"while the run goes on":        {inProgress, suspicion},
		"after a later fault":          {[]string{"+ 3600 h app-effect id=producer-1-2"}, suspicion},
		"not if it comes by itself":    {append([]string{"+ 2500 h app-effect id=producer-1-2"}, inProgress...), nil},
		"not once it is a dead letter": {append([]string{"+ 2500 h app-dead-letter id=producer-1-2"}, inProgress...), nil},
		"not once it is lost":          {nil, nil},
	} {
		got := verdictOfTrials(t, slices.Concat(lostInCrash, usualPromises, left, test.edits)...).Undecided
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

// firstViolationWith checks an edited trialRun in which a placeholder note has been replaced.
func firstViolationWith(t *testing.T, note appnote.Note, edits ...string) Violation {
	t.Helper()
	events := trialRun.edit(t, append(edits, "+ 4000 h app-drained")...).events(t)
	i := slices.IndexFunc(events, func(e history.Event) bool { return e.What == history.NoteAppDrained })
	line := history.AppNote(note)
	line.T, line.Src, line.Seq = events[i].T, events[i].Src, events[i].Seq
	events[i] = line
	for _, p := range verdictOf(t, Config{Producers: []string{"producer-1"}, Recovery: 5e9, MsgTimeout: 3e9}, events).Properties {
		if len(p.Violations) > 0 {
			return p.Violations[0]
		}
	}
	return Violation{}
}

func TestAPendingInputIsStillQueuedAndAnotherIsLost(t *testing.T) {
	oneListed := []string{"- 60000 h app-final", "+ 60000 h app-final size=1 try=1 defer=30000"}
	for id, want := range map[string]string{
		"producer-1-2": "input-stranded: crash leaves input producer-1-2 still queued after 58 seconds",
		"producer-1-9": "input-without-effect: crash loses input producer-1-2",
	} {
		v := firstViolationWith(t, appnote.Located{Input: id, Where: appnote.PendingList, As: appnote.Queued}, slices.Concat(lostInCrash, oneListed)...)
		if got := v.Code + ": " + v.Headline; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestOneInputThatHangsIsNoHangingInstance(t *testing.T) {
	silence := []string{"+ 3800 h app-trial pos=silence/db", "+ 3900 h app-struck pos=silence/db text=silence"}
	for onlyInput, want := range map[bool]string{true: "input producer-1-4 hangs after silence", false: "the application hangs after silence"} {
		v := firstViolationWith(t, appnote.Hung{Instance: "application-1", Input: "producer-1-4", OnlyInput: onlyInput}, silence...)
		if v.Headline != want {
			t.Errorf("got the headline %q, want %q", v.Headline, want)
		}
		if strings.Contains(v.Detail, "application-1 did not work") == onlyInput {
			t.Errorf("got the detail %q", v.Detail)
		}
	}
}
