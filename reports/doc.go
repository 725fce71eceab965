// Package reports presents the result of a run in three forms: verdict.json for programs,
// a summary for a terminal (WriteSummary), and report.html for a browser.
//
// It also determines a run's outcome and exit code. It checks no properties: every status,
// coverage count and violation comes from the checker, and the history is only counted and
// drawn. It never reads a clock, so a run directory always produces the same bytes.
//
//	run := reports.Run{ID: "first-light-1", Scenario: "first-light", Seed: 1, World: "process", …}
//	extract := reports.NewExtract(plan, verdict)
//	for … { extract.Observe(&event) } // the merged history
//	file := reports.NewVerdictFile(run, verdict, extract.Tally)
//	if err := reports.WriteVerdict(dir, file); err != nil { … }
//	if err := reports.WriteHTML(dir, run, plan, verdict, extract); err != nil { … }
//	if err := reports.Summary(os.Stdout, dir, run, verdict, term.IsTerminal(1)); err != nil { … }
//	os.Exit(run.Outcome(verdict).ExitCode())
//
// # verdict.json
//
// The file is one VerdictFile. docs/reference/json-fields.md is generated from its fields,
// and docs/reference/codes.md lists the stable codes.
//
// # report.html
//
// The report is a single self-contained file that makes no network requests (see package
// page). A failed run's report starts with a failure timeline (Story), taken from
// Run.Smallest if that is set and otherwise from the run itself.
//
// # Suspects
//
// A hazard has the status failed if it occurred in every suspect, and suspected if only in some.
// directory-loss is at most suspected, because a history cannot tell it from the power loss.
//
// The sentence on how the broker failed is left out if your client program may be at fault. A
// service's run and a trial of a sweep name their own fault instead.
//
// If every ack of a lost message called it a duplicate, the cause is duplicate-ack-lost. A policy
// that names the fingerprint 2347772a of acked-message-lost covers this cause too.
package reports
