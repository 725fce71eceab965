package report

import (
	"strings"
	"testing"

	"pestle/internal/appnote"
	"pestle/services/check"
)

func TestAdviceAboutOnePromiseKeepsTheInvariantAsItIs(t *testing.T) {
	for want, row := range map[string]check.ClassResult{
		"[no-loss]":                     {},
		"[invariant,no-loss]":           {Promises: []string{"invariant"}, Invariant: &check.Cell{}},
		"[no-loss,may-break-invariant]": {Invariant: &check.Cell{}},
	} {
		row.Class = "crash"
		got := promisesSetting(Verdict{Table: check.Table{Classes: []check.ClassResult{row}}}, row.Class, appnote.NoLoss)
		if got != "--set 'application.promises.crash="+want+"'" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAdviceAfterAHoldIsAboutLocks(t *testing.T) {
	for trial, want := range map[string]bool{"hold/db/write/3": true, "hold-kill/db/write/3": false, "kill/db/write/3": false} {
		if advice := invariantAdvice(check.Violation{Trial: trial}); strings.Contains(advice, "lock the record") != want {
			t.Errorf("%s: %s", trial, advice)
		}
	}
}

func TestEachCellHasAHeading(t *testing.T) {
	for want, row := range map[int]check.ClassResult{3: {}, 4: {Invariant: &check.Cell{}}} {
		verdict := Verdict{Table: check.Table{Classes: []check.ClassResult{row}}}
		if got := len(columnsOf(verdict)); got != want {
			t.Errorf("got %d headings, want %d", got, want)
		}
		if got := len(viewClasses(verdict)[0].Cells); got != want {
			t.Errorf("got %d cells, want %d", got, want)
		}
	}
}
