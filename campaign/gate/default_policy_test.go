package gate

import (
	"fmt"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/reports"
)

func TestTheDefaultPolicy(t *testing.T) {
	passed := runs(4, reports.Passed)
	other := runs(1, reports.Inconclusive)
	other[0].Scenario = "other"
	for _, c := range []struct {
		name     string
		campaign Campaign
		code     int
		text     string
	}{
		{"four conclusive runs", campaignOf(passed), 0, "1 required hazard tested"},
		{"three", campaignOf(passed[:3], runs(5, reports.Inconclusive)), 3, "3 conclusive runs (minimum 4)"},
		{"further inconclusive runs", campaignOf(passed, runs(20, reports.Inconclusive)), 0, "4 conclusive runs"},
		{"a scenario without a conclusive run", campaignOf(passed, other), 3, "scenario other"},
		{"an untested hazard", campaignOf(runs(4, reports.Passed, withHazards(leaseUntested))), 3, "hazard lease-expiry"},
		{"a loss", campaignOf(passed, violating(1, causesOf(checker.NoDataLoss)[0])), 1, "no-data-loss"},
	} {
		p, err := DefaultPolicy([]Campaign{c.campaign})
		if err != nil {
			t.Fatal(err)
		}
		d := Decide(p, []Campaign{c.campaign}, today)
		wellFormed(t, d)
		expect(t, c.name, d, c.code, c.text)
		expect(t, c.name+", with the printed policy", decided(t, d.DefaultPolicy, today, c.campaign), c.code, c.text)
	}
}

func TestTheFirstLineNamesARareLoss(t *testing.T) {
	c := campaignOf(violating(9, causesOf(checker.MessageOrdering)[0]), violating(1, causesOf(checker.NoDataLoss)[0]))
	var out strings.Builder
	if err := Summary(&out, decided(t, targetWith("seeds: 1"), today, c)); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(out.String(), "RED  data was lost") {
		t.Errorf("the summary is:\n%s", &out)
	}
}

func TestAWaiverWithAPlaceholderIsRefused(t *testing.T) {
	c := campaignOf(violating(1, causesOf(checker.NoDataLoss)[0]))
	printed := decided(t, targetWith("seeds: 1"), today, c).Results[0].Waiver
	for _, filled := range [][2]string{{"NAME", "WHY"}, {"jo", "WHY"}, {"NAME", "rare"}, {"jo", "todo"}, {"jo", "'...'"}} {
		waiver := strings.NewReplacer("NAME", filled[0], "WHY", filled[1]).Replace(printed)
		_, err := Parse("gate.yaml", []byte(targetWith("seeds: 1")+"allowed:\n"+waiver))
		if !strings.Contains(fmt.Sprint(err), "placeholder") {
			t.Errorf("%s: got the error %v", waiver, err)
		}
	}
}
