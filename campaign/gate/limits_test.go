package gate

import (
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/reports"
	"pestle/reports/figures"
)

// measuring returns a change that gives a record a wait of 9 s, of which some time counts, and a p99 under faults.
func measuring(counted, p99 int64) func(*result.Record) {
	outage := &figures.Outage{Kind: "kill", Producer: "producer-2", Wait: 9e9, Counted: counted}
	return func(r *result.Record) {
		r.SetFigures(&figures.Figures{Acked: 10, Outage: outage, Recovery: outage, UnderFaults: figures.Latency{Messages: 50, GivenUp: 3, P99: p99}})
	}
}

func TestLimitsJudgeTheFigures(t *testing.T) {
	const limits = "seeds: 1, recovery: 2s, latency: 1h"
	old := runs(1, reports.Passed, func(r *result.Record) { r.Scenario, r.Figures = "old", nil })
	for name, c := range map[string]struct {
		records [][]result.Record
		code    int
		text    string
	}{
		"the whole wait is shown":  {[][]result.Record{runs(1, reports.Passed, measuring(2e9, 1))}, 0, "producer-2 waited 2.00 s for an acknowledgement after the fault kill, or 9.00 s with"},
		"messages were given up":   {[][]result.Record{runs(1, reports.Passed, measuring(1, figures.GivenUp))}, 1, "3 of 50 messages were given up"},
		"old figures meet nothing": {[][]result.Record{old, runs(1, reports.Passed)}, 3, "did not record"},
		"and hide no failure":      {[][]result.Record{old, runs(1, reports.Passed, measuring(3e9, 1))}, 1, "waited 3.00 s"},
	} {
		expect(t, name, decided(t, targetWith(limits), today, campaignOf(c.records...)), c.code, c.text)
	}
	var b strings.Builder
	d := decided(t, targetWith(limits), today, campaignOf(runs(1, reports.Passed)))
	if err := Markdown(&b, d); err != nil || d.ExitCode != 0 || !strings.Contains(b.String(), "waited 1.00 s") || !strings.Contains(b.String(), "p99 latency") {
		t.Errorf("error %v, Markdown:\n%s", err, b.String())
	}
}
