package reports

import (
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
