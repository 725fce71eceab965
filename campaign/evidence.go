package campaign

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/reports/evidence"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
)

// noticedJump matches the warning of a broker that takes a coarse jump of the clock for a pause.
const noticedJump = `did not run for a while`

// addEvidence adds to run what the brokers logged and said about their state. The verdict
// does not depend on it, so it returns a warning for what it cannot read.
func addEvidence(dir string, run *reports.Run, plan scenarios.Plan, tally *reports.Tally, verdict checker.Verdict) (warnings []string) {
	if dir == "" {
		return nil
	}
	run.Application, run.ServiceLogs = tally.Application(), serviceLogs(dir, plan)
	service := run.Service(verdict)
	addCallFaults(run.Faults, service.CallFaults())
	if run.HarnessError == "" {
		run.Warnings = slices.Concat(run.Warnings, service.Warnings())
		stalls := reports.Hazards(verdict.Hazards).Warnings(plan.Phases.Recovery)
		if len(stalls) == 0 { // those are about all producers at once
			stalls = run.StallWarnings(plan.Phases.Recovery)
		}
		if verdict.Status != checker.Fail { // a failure has its hints
			stalls = append(stalls, reports.NeedsEveryBroker(plan.Target, run.Setup)...)
		}
		run.Warnings = append(run.Warnings, stalls...)
	}
	about := evidence.Run{Dir: dir, Origin: tally.Origin, End: tally.Origin, Restarts: map[string][]int64{}}
	if system, err := catalog.Open(plan.Target); err == nil { // otherwise the general patterns apply
		if classifier, ok := system.(systems.LogClassifier); ok {
			about.Patterns = classifier.LogPatterns()
		}
	}
	if service.State().MayHaveJumped {
		about.Patterns.Ignore = append(slices.Clone(about.Patterns.Ignore), noticedJump)
	}
	exited := false
	times := newFaultTimes()
	if saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness)); err == nil {
		_ = saved.Walk(func(e *history.Event) error { // the checker reports a damaged history
			about.End = max(about.End, e.T)
			times.observe(e)
			if e.Ev == history.Phase && e.What == history.PhaseVerify {
				about.Teardown = e.T
			}
			if e.Ev == history.Note && e.What == history.NoteSlowStop {
				run.Warnings = append(run.Warnings, e.Target+" did not shut down in time when it was no longer needed, and was killed. This is not part of the verdict.")
			}
			if warning := service.ExitWarning(e); warning != "" && !exited {
				exited = true
				run.Warnings = append(run.Warnings, warning)
			}
			if e.Ev == history.Note && e.What == history.NoteRestarted {
				about.Restarts[e.Target] = append(about.Restarts[e.Target], e.T)
			}
			return nil
		})
	}
	if started, err := time.Parse(time.RFC3339, run.Started); err == nil {
		about.Ended = started.UnixNano() + int64(time.Second/2) + run.Elapsed // Started is rounded down to a second
		about.Ended += service.State().Skipped
	}
	journal := run.FaultLog
	if journal == nil {
		journal, _ = stored.ReadFaults(dir) // savedFaultSummary reports a damaged journal
	}
	for _, e := range journal {
		if e.Kind == faults.ClockJump && e.Effective != faults.Never && e.Ref >= 1 && e.Ref <= len(plan.Faults) {
			jump := evidence.Jump{Process: e.Target, Offset: plan.Faults[e.Ref-1].Offset}
			jump.From, jump.To = times.span(e)
			about.Jumps = append(about.Jumps, jump)
		}
	}
	var err error
	if run.BrokerState, err = evidence.ReadState(dir, tally.Origin); err != nil {
		warnings = append(warnings, oneLine(err))
	}
	if state := run.BrokerState; state != nil && about.Teardown > 0 {
		for _, s := range state.Snapshots { // the last one is taken just before the teardown
			about.Teardown = max(about.Teardown, state.Origin+s.T)
		}
	}
	if run.BrokerLogs, err = evidence.ReadLogs(about); err != nil {
		warnings = append(warnings, oneLine(err))
	}
	return warnings
}

// serviceLogs returns the log of each container of the plan's Compose project.
func serviceLogs(dir string, plan scenarios.Plan) (logs []reports.ServiceLog) {
	const longest = 16 << 10
	if plan.Compose == nil {
		return nil
	}
	services := map[string]string{}
	for _, p := range scenarios.Cast(plan) {
		services[p.Name] = plan.ServiceOf(p)
	}
	for _, name := range evidence.ProjectLogs(dir) {
		if text, whole, err := evidence.Excerpt(dir, name, nil, 0, longest); err == nil {
			service := cmp.Or(services[name], strings.TrimPrefix(name, faults.ServiceProcess("")))
			logs = append(logs, reports.ServiceLog{Service: service, File: rundir.Log("", name), Text: string(text), Whole: whole})
		}
	}
	return logs
}
