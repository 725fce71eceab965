// Package gate decides whether a release may ship, by evaluating its campaigns against a
// policy file.
//
// The package defines the policy's keys, the rules, and the output formats of a decision:
// text, JSON, JUnit, SARIF, Markdown and HTML. It runs no tests. Decide reads neither files nor
// clocks, so the same policy, campaigns and day give the same decision.
//
//	policy, err := gate.Load("gate.yaml")
//	if err != nil {
//		return err // gate.yaml:7:5: unknown key …
//	}
//	campaign, err := gate.Read("campaigns/tonight", fleet.Local{})
//	decision := gate.Decide(policy, []gate.Campaign{campaign}, time.Now())
//	os.Exit(decision.ExitCode)
//
// Missing evidence never passes, and an inconclusive run is no evidence. The gate fails on a
// rule with no runs to evaluate, on a campaign without a recent run, and on an exception that
// is no longer needed.
package gate
