package invariant_test

import (
	"strings"
	"testing"

	"pestle/sim/invariant"
)

func TestExcess(t *testing.T) {
	for name, c := range map[string]struct {
		step invariant.Step
		want string // the start of the description
	}{
		"linear in the objects":       {invariant.Step{Work: 3000, Objects: 1000}, ""},
		"quadratic in the objects":    {invariant.Step{Work: 100 * 100 / 2, Input: 1, Objects: 100}, "did 5000 units"},
		"a job within its quota":      {invariant.Step{Work: 10_000, Backlog: 1e6, Quota: 10_000}, ""},
		"a job beyond its quota":      {invariant.Step{Work: 500, Backlog: 500, Quota: 8}, "did 500 units"},
		"a quota without a backlog":   {invariant.Step{Work: 500, Quota: 10_000}, "did 500 units"},
		"a deletion of a backlog":     {invariant.Step{Work: 500, Backlog: 500, Quota: 8, Sweeps: 1}, ""},
		"dead letters":                {invariant.Step{Proposed: 100, Moved: 100, Quota: 128}, ""},
		"too many dead letters":       {invariant.Step{Proposed: 200, Moved: 200, Quota: 128}, "proposed 200 entries"},
		"others beside a dead letter": {invariant.Step{Proposed: 100, Moved: 1, Quota: 128}, "proposed 100 entries"},
		"too many proposals":          {invariant.Step{Work: 1, Proposed: 100, Input: 1, Objects: 10}, "proposed 100 entries"},
	} {
		if got := c.step.Excess(); !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
