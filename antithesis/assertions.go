package antithesis

import (
	"pestle/reports/sdk"
	"pestle/sim/invariant"
)

// The commands' own assertions, in addition to the checker's properties. Do not reword their
// messages: Antithesis uses the message as the ID that identifies a property across test runs.
var (
	produced = sdk.Assertion{Message: "a producer did its work to the end", Kind: sdk.Sometimes, File: "antithesis/work.go"}
	consumed = sdk.Assertion{Message: "a consumer consumed", Kind: sdk.Sometimes, File: "antithesis/work.go"}
	drained  = sdk.Assertion{Message: "with faults stopped, everything acked is consumed within the bound", Kind: sdk.Always, File: "antithesis/drain.go"}
)

// assertions returns the assertions of all commands. They are declared up front so that one
// that is never reached is still reported.
func assertions() []sdk.Assertion {
	all := []sdk.Assertion{produced, consumed, drained}
	for _, rule := range invariant.StatisticsRules() {
		all = append(all, statsAssertion(rule))
	}
	return all
}
