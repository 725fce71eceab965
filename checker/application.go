package checker

import (
	"slices"
	"strings"

	"pestle/internal/finding"
	"pestle/services/check"
)

// This file connects the checks of a service to the properties and the excuses.

// application holds those checks and the state of their deadlines.
type application struct {
	checks    *check.Checks
	deadlines serviceDeadlines
}

func (a *application) start(r *run) {
	cfg := check.Config{
		Recovery:            r.cfg.Recovery,
		MsgTimeout:          r.cfg.MsgTimeout,
		HasConsumers:        len(r.cfg.Streams) > 0,
		HiddenRetries:       r.cfg.HiddenRetries,
		KeepsOrder:          r.cfg.Order != OrderNone,
		ReordersAfterFaults: r.cfg.Order == OrderUndisturbed,
		Causes: check.Causes{
			Gone:           finding.Excuse(gone),
			Redelivery:     finding.Excuse(causesRedelivery),
			Backlog:        finding.Excuse(backlog),
			LatePublish:    finding.Excuse(latePublish),
			MalformedInput: finding.Excuse(malformedInput),
			NotPromised:    finding.Excuse(notPromised),
			StaleDelivery:  finding.Excuse(staleDelivery),
		},
	}
	a.deadlines.run = r
	a.checks = check.New(cfg, serviceRun{r}, &a.deadlines)
}

// applicationRows returns the properties of a service.
func (c *Checker) applicationRows() []propertyRow {
	row := func(result func(*check.Checks) check.Result, d declaration) propertyRow {
		return propertyRow{&c.run, func() rawResult { return c.applicationResult(result(c.application.checks)) }, d}
	}
	return []propertyRow{
		row((*check.Checks).LostEffects, declareNoLostEffects()),
		row((*check.Checks).RepeatedEffects, declareNoRepeatedEffects()),
		row((*check.Checks).PhantomEffects, declareNoPhantomEffects()),
		row((*check.Checks).EffectOrder, declareEffectOrder()),
		{&c.run, c.applicationProgress, declareApplicationProgress()},
		row((*check.Checks).Invariant, declareApplicationInvariant()),
	}
}

func (c *Checker) applicationResult(r check.Result) rawResult {
	j := rawResult{exposure: r.Exposure, checked: r.Checked, missing: r.Missing, uncheckable: r.Uncheckable, anomalies: r.Anomalies}
	j.findings.doubt = r.Doubt
	for _, v := range r.Violations {
		j.findings.add(Violation(v))
	}
	for _, by := range r.Excused {
		j.findings.excuse(excuseCause(by))
	}
	if !c.application.checks.Declared() {
		c.run.markUncheckable(&j, "the plan has no application")
	}
	return j
}

// applicationProgress returns the result of application-progress, with its bounds and their extensions.
func (c *Checker) applicationProgress() rawResult {
	checks := c.application.checks
	j := c.applicationResult(checks.Progress())
	judged := c.run.conclude(&c.application.deadlines.found)
	j.findings.extended = judged.extended
	j.findings.longestExtension = judged.longestExtension
	if checks.Declared() {
		j.bounds = Bounds{boundRecovery: c.cfg.Recovery, boundSlowStart: finding.RestartAllowance(checks.Startup())}
	}
	return j
}

// IsCrashLoop reports whether the violation is about a process of an application that keeps exiting.
func (v Violation) IsCrashLoop() bool { return strings.Contains(v.Headline, check.InCrashLoop) }

// serviceRun implements check.Run.
type serviceRun struct{ run *run }

func (s serviceRun) State() check.State {
	return check.State{
		Now:            s.run.now,
		LostLines:      s.run.lostLines > 0,
		Faulted:        s.run.faults.effective > 0,
		LastFaultEnded: s.run.faults.lastEnded,
		Quiet:          s.run.quiet.open,
		QuietSince:     s.run.quiet.start,
	}
}

func (s serviceRun) RecentFaults() (list []check.Fault) {
	for _, f := range s.run.faults.recent {
		list = append(list, check.Fault{Kind: f.kind, Target: f.target, Began: f.began})
	}
	return list
}

func (s serviceRun) OnBrokers(from, to int64, of finding.Excuse) finding.Excuse {
	return finding.Excuse(s.run.onBrokers.during(anyBroker, from, to, excuseCause(of)))
}

func (s serviceRun) Deduplicates(id string) bool { return s.run.deduplicates(id) }

func (s serviceRun) Counter(id string) uint64 {
	_, counter := s.run.sender(id)
	return counter
}

func (serviceRun) Partition(pos string) string { return partitionOf(pos) }

func (s serviceRun) At(t int64) string { return s.run.at(t) }

// serviceDeadlines implements check.Deadlines.
type serviceDeadlines struct {
	run       *run
	instances scope    // The excuses of the service's instances.
	found     findings // The missed and the extended deadlines of MetAt.
}

func (s *serviceDeadlines) deadline(d check.Deadline) deadline {
	return deadline{from: d.From, allowed: d.Allowed, slack: d.Slack, on: &s.instances, ignores: slowStart.when(d.IgnoresSlowStart)}
}

func (s *serviceDeadlines) Starved(from, to int64) { s.instances.grant(cpuStarved, from, to) }

func (s *serviceDeadlines) SetCoarseJumps(coarse bool) { s.instances.coarseJumps = coarse }

func (s *serviceDeadlines) Timeout(from int64) check.Deadline {
	d := s.run.timeout(from, &s.instances)
	return check.Deadline{From: d.from, Allowed: d.allowed, IgnoresSlowStart: d.ignores&slowStart != 0}
}

func (s *serviceDeadlines) BrokersSlack(from int64) int64 {
	d := s.run.progressBy(from)
	due, _ := s.run.due(d)
	return due - d.plain()
}

func (s *serviceDeadlines) Passed(d check.Deadline, t int64) bool {
	return s.run.passed(s.deadline(d), t)
}

func (s *serviceDeadlines) MetAt(d check.Deadline, t int64, violation func(due int64) finding.Violation) {
	s.run.metAt(&s.found, s.deadline(d), t, func(due int64) Violation { return Violation(violation(due)) })
}

func (s *serviceDeadlines) Missed() (list []finding.Violation) {
	judged := s.run.conclude(&s.found)
	for _, v := range slices.Concat(judged.list, judged.unlisted) {
		list = append(list, finding.Violation(v))
	}
	return list
}
