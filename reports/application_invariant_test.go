package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/appnote"
)

func TestAdviceAboutOnePromiseKeepsTheInvariantAsItIs(t *testing.T) {
	for want, row := range map[string]checker.ClassResult{
		"[no-loss]":                     {},
		"[invariant,no-loss]":           {Promises: []string{"invariant"}, Invariant: &checker.Cell{}},
		"[no-loss,may-break-invariant]": {Invariant: &checker.Cell{}},
	} {
		row.Class = "crash"
		got := promisesSetting(checker.Verdict{Classes: []checker.ClassResult{row}}, row.Class, appnote.NoLoss)
		if got != "--set 'application.promises.crash="+want+"'" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAdviceAfterAHoldIsAboutLocks(t *testing.T) {
	for trial, want := range map[string]bool{"hold/db/write/3": true, "hold-kill/db/write/3": false, "kill/db/write/3": false} {
		if advice := invariantAdvice(checker.Violation{Trial: trial}); strings.Contains(advice, "lock the record") != want {
			t.Errorf("%s: %s", trial, advice)
		}
	}
}

func TestEachCellHasAHeading(t *testing.T) {
	for want, row := range map[int]checker.ClassResult{3: {}, 4: {Invariant: &checker.Cell{}}} {
		verdict := checker.Verdict{Classes: []checker.ClassResult{row}}
		if got := len(columnsOf(verdict)); got != want {
			t.Errorf("got %d headings, want %d", got, want)
		}
		if got := len(viewClasses(verdict)[0].Cells); got != want {
			t.Errorf("got %d cells, want %d", got, want)
		}
	}
}
