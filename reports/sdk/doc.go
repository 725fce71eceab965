// Package sdk writes assertions in the sdk.jsonl format of the Antithesis SDKs, so that the
// Antithesis platform and other tools can read Pestle's results.
//
// It defines the line format and how a run maps to assertions. All results and counts come
// from the checker.
//
//	log, err := sdk.Open(sdk.Version{Pestle: "0.1.0", Go: "go1.26"}, catalog, "run/sdk.jsonl")
//	err = log.Hit(drained, true, map[string]any{"channels": 2})
//	err = log.Close()
//	err = sdk.Write(dir, plan, verdictFile, events) // or write the log of a whole run
//
// # sdk.jsonl
//
// Each line is a JSON object with one key:
//
//	antithesis_setup    status "complete", details: the system is up
//	antithesis_sdk      language, sdk_version (Pestle's own), protocol_version: before the first assertion
//	antithesis_assert   a declaration (hit false, condition ignored) or an evaluation (hit true)
//
// Every assertion is declared once per file, so that unreached assertions are visible too.
// An assertion's ID is its message:
//
//	message                       display_type          satisfied when
//	<property>                    Always                required: checked, and never violated
//	<property>                    AlwaysOrUnreachable   not required: never violated
//	<property>: enough was tested Sometimes             coverage is sufficient for a verdict
//	claim: <claim>                Sometimes             the situation occurred
//	fault: <kind> took effect     Sometimes             a planned fault of that kind took effect
//	point: <point>                Reachable             a fault waiting for that point was triggered
//	phase: <phase>                Reachable             the run entered that phase
//
// An inconclusive property is declared but not evaluated. A property that the target does
// not promise is not declared.
package sdk
