package compat

import (
	"slices"
	"testing"
)

// stricterRules ask for evidence that an earlier release did not require, or did not record. The
// changelog has their upgrade steps.
var stricterRules = []string{"hazard", "standard-faults", "recovery", "latency"}

// gateCheck is one result of a gate's decision.
type gateCheck struct{ Rule, Status, Subject, Text string }

// blocks reports whether the check would have kept the gate from being green in an earlier release too.
func (c gateCheck) blocks() bool {
	if c.Status == "inconclusive" {
		return !slices.Contains(stricterRules, c.Rule)
	}
	return c.Status == "fail" || c.Status == "harness-error"
}

// runGreenGate runs a gate that was green in the release. It may now lack evidence for stricterRules, and for no other.
func (r *release) runGreenGate(t *testing.T, dir, arguments string) (out Output, ok bool) {
	t.Helper()
	const notEnoughEvidence = 3
	if out, ok = r.run(dir, arguments+" --json", pass, notEnoughEvidence); !ok {
		return out, false
	}
	for _, c := range decode[struct{ Results []gateCheck }](t, out.JSON()).Results {
		if c.blocks() {
			r.broken("stored pestle "+arguments, "%s %s: %s", c.Rule, c.Subject, c.Text)
		}
	}
	return out, true
}
