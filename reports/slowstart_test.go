package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/scenarios"
)

func TestTheHintAfterASlowStartNamesTheKeyToRaise(t *testing.T) {
	for _, c := range []struct{ reason, excuse, want string }{
		{"most obligations were excused", "slow-start", "raise phases.quiet.for"},
		{"a deadline was missed, but the brokers' first start had been slow; use a less loaded machine", "", "raise phases.recovery"},
		{"the warm-up never ended", "", "raise phases.warm_up.within"},
		{"most obligations were excused", "window-ended", "Try other seeds"},
	} {
		p := checker.Property{Slug: checker.ProducerProgress, Required: true, Status: checker.Inconclusive}
		p.Obligations = &checker.Obligations{Checked: 3, Excused: map[string]int64{c.excuse: 4}}
		verdict := checker.Verdict{Status: checker.Inconclusive, Reason: c.reason, Properties: []checker.Property{p}}
		text := Conclusion("run", Run{World: scenarios.WorldProcess}, verdict, SummaryOptions{})
		if !strings.Contains(strings.Join(strings.Fields(text), " "), c.want) {
			t.Errorf("the conclusion lacks %q:\n%s", c.want, text)
		}
	}
}
