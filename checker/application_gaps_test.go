package checker

import (
	"slices"
	"testing"

	"pestle/services/check"
)

func TestAPromiseWithoutEvidenceIsNotKept(t *testing.T) {
	silence := []string{"+ 5000 h app-trial pos=silence/db", "+ 5100 h app-struck pos=silence/db"}
	cut := slices.Concat(silence, []string{"+ 5200 h app-wait-cut pos=recovery", "+ 5300 h app-checked", "+ 5400 h app-recovered"})
	hidden := []string{"+ 1360 h app-caveat pos=repeats-hidden text=array"}
	type outcome struct {
		status   Status
		gaps     string
		onlyGaps bool
	}
	for name, c := range map[string]struct {
		edits []string
		want  outcome
	}{
		"full evidence":                   {nil, outcome{status: Pass}},
		"a wait that was cut":             {cut, outcome{Inconclusive, check.GapLongWaits, true}},
		"the same without a promise":      {slices.Concat(cut, promised("silent-peer", "no-loss")), outcome{status: Pass}},
		"the same with a loss":            {slices.Concat(cut, lostInCrash), outcome{Fail, check.GapLongWaits, false}},
		"no check of the recovery":        {silence, outcome{Inconclusive, check.GapUnproven, true}},
		"hidden repeats":                  {slices.Concat(hidden, promised("crash", "no-repeat")), outcome{Inconclusive, check.GapRepeatsHidden, true}},
		"hidden repeats that are allowed": {hidden, outcome{status: Pass}},
		"a place that cannot be read":     {slices.Concat(lostInCrash, []string{"+ 59999 h app-located id=producer-1-2 text=db pos=unread"}), outcome{Inconclusive, check.GapUnproven, false}},
	} {
		cfg := Config{Producers: []string{"producer-1"}, Recovery: 5e9, MsgTimeout: 3e9, Required: []string{NoLostEffects}, ProvePromises: true}
		v := verdictOf(t, cfg, trialRun.edit(t, c.edits...).events(t))
		got := outcome{status: v.Status, onlyGaps: v.OnlyGaps}
		for _, row := range v.Classes {
			got.gaps += row.NoLoss.Gap + row.NoRepeat.Gap + row.Recovery.Gap
		}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
