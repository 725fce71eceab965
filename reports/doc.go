// Package reports says what a run amounted to, to the three who ask: a
// machine (verdict.json), a person at a terminal (Summary) and a person with
// a browser (report.html).
//
// It owns those three forms, the outcome and the exit code of one run. It
// never judges: every status, exposure and violation is the checker's, and
// the history is only counted and drawn. It never reads a clock, so one run
// directory always gives the same bytes.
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
//	left_out       why faults of the plan were not carried out; absent when all were
//	harness_error  absent when the harness did its work
//	totals         attempts, acks, … counted over the history
//	faults         fault kind → times it took effect
//	fault_summary  how many planned faults took effect: see FaultSummary; absent without a plan
//	failovers      of each kill of the leader: fault, process, first_ack; absent without any
//	properties     slug, class, required, status, reason, exposure, counters, violations_total, violations; see docs/codes.md
//	claims         name, count, reached
//	timeline       the steps that led to a violation: see TimelineEvent; absent without one
//	environment    go, os, arch, cpus, pestle, target, build
//
// # report.html
//
// One page, which keeps the rules of package page: a file of its own, without
// any request to anywhere. That of a run that failed begins with its Story: that of
// the smallest run that fails like it where Run.Smallest has one, else its own.
package reports
