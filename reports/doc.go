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
// One JSON object, keys in this order, times in nanoseconds:
//
//	schema         1
//	status         pass, fail, inconclusive or harness-error
//	exit_code      0, 1, 3 or 2, in that order
//	reason         why the status is not pass; absent otherwise
//	caveat         what a failed run did not test well; absent otherwise
//	run scenario seed plan_hash world command
//	settings       the --set arguments of the run, or of the run that it was replayed or shrunk from
//	shrunk         shrinking changed the plan; absent otherwise
//	started        UTC, as text; elapsed in nanoseconds
//	origin         CLOCK_MONOTONIC of the first history line: violations' t minus origin is the time into the run
//	partial        the run was interrupted
//	left_out       why planned faults were skipped; absent if none was
//	omissions      known triggers that the plan leaves out; absent if there are none
//	harness_error  absent unless the harness itself failed
//	totals         attempts, acks, … counted over the history
//	faults         fault kind → times it took effect
//	fault_summary  how many planned faults took effect: see FaultSummary; absent without a plan
//	failovers      for each leader kill: fault, process, first_ack; absent without any
//	properties     slug, class, required, status, reason, exposure, counters, obligations, bounds, violations_total, violations; see docs/reference/codes.md
//	claims         name, count, reached
//	timeline       the steps that led to a violation: see TimelineEvent; absent without one
//	broker_logs    warnings and errors in the brokers' logs: see BrokerLogs; absent without any
//	broker_state   what the brokers said about their own state: see BrokerState; absent if they were not asked
//	application    the steps, faults and log lines of the user's application: see Application; absent without one
//	environment    go, os, arch, cpus, pestle, target, build
//
// # report.html
//
// The report is a single self-contained file that makes no network requests (see package
// page). A failed run's report starts with a failure timeline (Story), taken from
// Run.Smallest if that is set and otherwise from the run itself.
package reports
