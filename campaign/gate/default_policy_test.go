package gate

import (
	"fmt"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
)

func TestTheDefaultPolicy(t *testing.T) {
	passed := runs(4, reports.Passed)
	other := runs(1, reports.Inconclusive)
	other[0].Scenario = "other"
	busy := runs(20, reports.Inconclusive, lacking("the machine was too busy for a verdict: broker-1 waited for a CPU; use a less loaded machine"))
	slow := runs(20, reports.Inconclusive, lacking("the warm-up never ended"))
	for _, c := range []struct {
		name     string
		campaign Campaign
		code     int
		text     string
	}{
		{"four conclusive runs", campaignOf(passed), 0, "1 required hazard tested"},
		{"three", campaignOf(passed[:3], runs(5, reports.Inconclusive)), 3, "3 conclusive runs (minimum 4)"},
		{"a quarter is inconclusive", campaignOf(runs(6, reports.Passed), runs(2, reports.Inconclusive)), 0, "inconclusive in 2 of 8 runs"},
		{"more than a quarter", campaignOf(runs(5, reports.Passed), runs(2, reports.Inconclusive)), 3, "inconclusive in 2 of 7 runs"},
		{"a busy machine", withRecords(passed, busy), 0, "not counted: 20 runs on a busy machine"},
		{"a busy machine and another reason", withRecords(passed, busy, runs(9, reports.Inconclusive)), 3, "inconclusive in 9 of 33 runs"},
		{"a broker that is slow by itself", withRecords(passed, slow), 3, "inconclusive in 20 of 24 runs"},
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

// withRecords is like campaignOf, for a campaign whose whole directory the gate has.
func withRecords(lists ...[]result.Record) Campaign {
	c, records := summarized(lists...)
	c.records = records
	return c
}

// lacking returns a change that gives a slow run its reason.
func lacking(reason string) func(*result.Record) {
	return func(r *result.Record) { r.Missing, r.TooSlow, r.Overloaded = []string{reason}, true, true }
}

func TestAPolicyCountsABusyMachineUnlessItAcceptsThat(t *testing.T) {
	c := withRecords(runs(4, reports.Passed), runs(4, reports.Inconclusive, lacking("it was waiting for CPU; use a less loaded machine")))
	expect(t, "counted", decided(t, targetWith("seeds: 4"), today, c), 3, "inconclusive in 4 of 8 runs")
	expect(t, "accepted", decided(t, targetWith("seeds: 4, accept: [busy-machine]"), today, c), 0, "inconclusive in 0 of 8 runs")
}

func TestTheFirstLineNamesARareLoss(t *testing.T) {
	c := campaignOf(violating(9, causesOf(checker.MessageOrdering)[0]), violating(1, causesOf(checker.NoDataLoss)[0]))
	var out strings.Builder
	if err := Summary(&out, decided(t, targetWith("seeds: 1"), today, c)); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(out.String(), "RED  Data was lost") {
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
