package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

func TestWhyAFaultWasMissed(t *testing.T) {
	planned := []faults.Fault{{Ref: 1, Kind: faults.Pause, Target: "broker-1"}}
	missed := func(asked int64, reason faults.Reason, note string) []faults.Entry {
		return []faults.Entry{{Ref: 1, Asked: asked, Effective: faults.Never, Reason: reason, Note: note}}
	}
	effective := []faults.Entry{{Ref: 1, Effective: 5}}
	for name, c := range map[string]struct {
		journal      []faults.Entry
		contradicted []int
		want         faults.Reason
	}{
		"took effect":           {effective, nil, ""},
		"contradicted":          {effective, []int{1}, faults.ReasonContradicted},
		"no chaos":              {nil, nil, faults.ReasonChaosNotStarted},
		"with a code":           {missed(faults.Never, faults.ReasonTargetBusy, "any wording"), nil, faults.ReasonTargetBusy},
		"old journal, left out": {missed(faults.Never, "", "left out: needs root"), nil, faults.ReasonUnsupported},
		"old journal, injected": {missed(3, "", "0 packets dropped"), nil, faults.ReasonNoEffect},
	} {
		s := NewFaultSummary(planned, c.journal, c.contradicted)
		var got faults.Reason
		if len(s.Missed) > 0 {
			got = s.Missed[0].Reason
		}
		if got != c.want || (s.TookEffect == 1) != (c.want == "") || (s.Warning == "") != (c.want == "") {
			t.Errorf("%s: want the reason %q, got %+v", name, c.want, s)
		}
	}
}

func TestAWeaknessIsNotListedAsAViolation(t *testing.T) {
	const weakness = "stop changed nothing"
	run, verdict, _ := clusterRun()
	verdict.Reason, verdict.Properties[0].Status = weakness, checker.Fail
	file := NewVerdictFile(run, verdict, NewTally(scenarios.Plan{}))
	if file.Reason != "violated: "+checker.NoDataLoss+", 1 time" || file.Caveat != weakness || file.Verdict().Reason != weakness {
		t.Errorf("the reason is %q and the caveat %q", file.Reason, file.Caveat)
	}
	var out strings.Builder
	if err := Summary(&out, "", run, verdict, false); err != nil {
		t.Fatal(err)
	}
	first, rest, _ := strings.Cut(strings.TrimSpace(out.String()), "\n")
	if strings.Contains(first, weakness) || !strings.Contains(rest, "Coverage gaps in this run: "+weakness) {
		t.Errorf("the summary is\n%s", &out)
	}
}
