package checker

import (
	"slices"
	"testing"
)

func TestOverdueInput(t *testing.T) {
	const lost = "fail input-without-effect@crash crash/loss=violated"
	const open = "inconclusive crash/loss=inconclusive"
	undecided := []string{"+ 9001 h app-undecided id=producer-1-2"}
	oneTrial := []string{"- 3000 h app-trial pos=stop/db", "- 3200 h app-struck pos=stop/db id=producer-1-4 text=deployment"}
	read := []string{"+ 9000 h app-read"}
	overdue := []string{"+ 9001 h app-overdue id=producer-1-2"}
	freedByAStop := []string{
		"+ 15000 h app-trial pos=stop/other", "+ 15100 h app-struck pos=stop/other",
		"+ 15200 h app-handled target=application-1 id=producer-1-2", "+ 15300 h app-effect id=producer-1-2", "+ 15400 h app-recovered",
	}
	for name, test := range map[string]struct {
		edits []string
		want  string
	}{
		"stays lost although a later fault frees it": {slices.Concat(usualPromises, read, overdue, freedByAStop), lost},
		"is not blamed on that fault":                {slices.Concat(crashMayLose, read, overdue, freedByAStop), "pass crash/loss=violated-not-promised"},
		"needs a reading of the idle application":    {slices.Concat(usualPromises, overdue, freedByAStop), open},
		"may still be leased":                        {slices.Concat(usualPromises, read, []string{overdue[0] + " size=1"}, freedByAStop), open},
		"proves nothing if its wait was cut":         {slices.Concat(usualPromises, undecided, freedByAStop), open},
		"is done if no fault came in between":        {slices.Concat(usualPromises, undecided, freedByAStop[2:]), "pass"},
		"is stranded after its lease": {
			slices.Concat(usualPromises, read, []string{"+ 14000 h app-overdue id=producer-1-2 size=1"}), "fail input-stranded@crash crash/loss=violated",
		},
		"is not excused by having been a dead letter": {slices.Concat(usualPromises, []string{"+ 9001 h app-dead-letter id=producer-1-2"}), lost},
		"fails a run that is interrupted": {
			slices.Concat(usualPromises, read, overdue, []string{"- 60000 h app-final"}),
			"fail input-without-effect@crash crash/loss=violated crash/repeat=inconclusive",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := summarize(verdictOfTrials(t, slices.Concat(lostInCrash, oneTrial, test.edits)...)); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}
