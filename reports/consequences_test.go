package reports

import (
	"testing"

	"pestle/checker"
)

func TestAFirstCauseStandsAboveItsConsequences(t *testing.T) {
	failed := func(slug string, class checker.Class, code string, at int64) checker.Property {
		return checker.Property{Slug: slug, Class: class, Required: true, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{Code: code, T: at}}}
	}
	v := checker.Verdict{Properties: []checker.Property{
		failed(checker.Drain, checker.Liveness, "", 3),
		failed(checker.NoDataLoss, checker.Safety, "", 3),
		failed(checker.ProducerProgress, checker.Liveness, "", 1),
		failed(checker.ComesBack, checker.Liveness, "broker-absent", 2),
	}}
	const want = "violated: no-data-loss, 1 time; producer-progress, 1 time; comes-back, 1 time; and probably as a consequence, drain"
	if got := describeFailures(v); got != want || causesFirst(v)[3].Slug != checker.Drain {
		t.Errorf("got %q, and the order %v", got, causesFirst(v))
	}
}
