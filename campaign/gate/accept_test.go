package gate

import (
	"io"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/services/check"
	"pestle/services/report"
)

func natsPolicy(keys string) string {
	return "targets: [{kind: nats, properties: [application-progress], " + keys + "}]"
}

func TestAnUnprovenPromiseBlocksUnlessItsGapIsAccepted(t *testing.T) {
	for _, c := range []struct {
		keys     string
		onlyGaps bool
		want     int
	}{
		{"seeds: 1, max_inconclusive: 50%", true, 3},
		{"seeds: 4, accept: [long-waits]", true, 0},
		{"seeds: 4, accept: [repeats-hidden]", true, 3},
		{"seeds: 4, accept: [long-waits]", false, 3},
	} {
		campaign := natsCampaign(1, func(_ *subject.Subject, r []result.Record) {
			r[0].Gaps = []subject.Gap{{Name: check.GapLongWaits, Reason: "An outage was cut."}}
			r[1].Gaps = []subject.Gap{{Name: check.GapLongWaits, Reason: "A hang was cut.", Unproven: true}}
			r[1].Outcome, r[1].OnlyGaps = reports.Inconclusive, c.onlyGaps
			r[1].NotPassed = map[string]checker.Status{checker.ApplicationProgress: checker.Inconclusive}
		})
		if d := decided(t, natsPolicy(c.keys), today, campaign); d.ExitCode != c.want {
			t.Errorf("%+v: got %d: %s", c, d.ExitCode, d.Reason)
		}
	}
}

func TestWarningsAndGapsReachEveryFormat(t *testing.T) {
	d := decided(t, natsPolicy("seeds: 4"), today, natsCampaign(1, func(_ *subject.Subject, r []result.Record) {
		r[0].Warnings = []string{"An input is lost."}
		r[1].Warnings = []string{"A call hangs.", "A stop was slow."}
		r[2].Gaps = []subject.Gap{{Name: "some-steps", Reason: "A step had no fault."}}
	}))
	for name, write := range map[string]func(io.Writer, Decision) error{"JUnit": JUnit, "SARIF": SARIF, "Markdown": Markdown, "the summary": Summary} {
		var b strings.Builder
		if err := write(&b, d); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"An input is lost", "A call hangs", "some-steps"} {
			if !strings.Contains(b.String(), want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	}
}

func TestSeedsCloseTheGapOfTheBudgetTogether(t *testing.T) {
	for second, wantGaps := range map[string]int{"a c": 0, "a b": 1, "a b c": 1} {
		c := natsCampaign(1, func(_ *subject.Subject, r []result.Record) {
			for i, names := range []string{"a b", second} {
				r[i].Trials, r[i].OverBudget = strings.Fields(names), 1
				r[i].Gaps = []subject.Gap{{Name: report.StandardBudget}}
			}
		})
		if gaps := c.Scenarios[0].Subject.Gaps; len(gaps) != wantGaps {
			t.Errorf("after the faults a b and %s, the gaps are %v", second, gaps)
		}
	}
}

func TestUnseenTopicsBlockTheGateUntilTheyAreAccepted(t *testing.T) {
	unseen := func(_ *subject.Subject, r []result.Record) {
		r[0].Gaps = []subject.Gap{gap.New(gap.Unseen, gap.TopicsUnseen, "your own topics were not seen")}
	}
	for keys, code := range map[string]int{"seeds: 1": 3, "seeds: 1, accept: [topics-unseen]": 0} {
		expect(t, keys, decided(t, natsPolicy(keys), today, natsCampaign(1, unseen)), code, "Your own topics were not seen")
	}
}
