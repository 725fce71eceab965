package checker

import (
	"slices"

	"pestle/history"
	"pestle/internal/finding"
	"pestle/services/check"
)

// This file is the boundary between the checker and the test of a service.

// The names (slugs) of the properties of a service.
const (
	NoLostEffects        = check.NoLostEffects
	NoRepeatedEffects    = check.NoRepeatedEffects
	NoPhantomEffects     = check.NoPhantomEffects
	EffectOrder          = check.EffectOrder
	ApplicationProgress  = check.ApplicationProgress
	ApplicationInvariant = check.ApplicationInvariant
)

// The parts of a Verdict about a service.
type (
	// ClassResult says what an application has survived of one class of faults.
	ClassResult = check.ClassResult
	// Cell is the result of one promise under one class of faults.
	Cell = check.Cell
	// CellStatus says what became of that promise.
	CellStatus = check.CellStatus
	// Tolerated sums up the violations of one promise that an application does not make for a class.
	Tolerated = check.Tolerated
	// Undecided is a fault after which an application may have broken a promise.
	Undecided = check.Undecided
)

// Values of a CellStatus.
const (
	CellHeld         = check.CellHeld
	CellViolated     = check.CellViolated
	CellNotPromised  = check.CellNotPromised
	CellNotTested    = check.CellNotTested
	CellInconclusive = check.CellInconclusive
)

// service is all that the checker knows of the checks of a service. They ask it through check.Run and check.Deadlines.
type service interface {
	Observe(e *history.Event) error
	Declared() bool
	Startup() int64
	Result(check.Property) check.Result
	Table([]check.Anomaly) check.Table
	MarkGaps(rows []check.ClassResult, all, failed bool) []check.Unproven
}

func (c *Checker) startService() {
	r := c.run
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
	c.serviceDeadlines.run = r
	c.service = check.New(cfg, serviceRun{r}, &c.serviceDeadlines)
}

// serviceRows returns the properties of a service.
func (c *Checker) serviceRows() (rows []propertyRow) {
	for _, p := range check.Properties() {
		rows = append(rows, propertyRow{&c.run, func() rawResult { return c.serviceResult(p) }, declareOfService(p)})
	}
	return rows
}

func declareOfService(p check.Property) declaration {
	d := declaration{Entry: Entry{Slug: p.Slug, Class: Safety, Statement: p.Statement, Needs: p.Needs, Exemptions: p.Exemptions, Headline: p.Headline}}
	if p.IsLiveness {
		d.Class = Liveness
	}
	for _, c := range p.Causes {
		d.causes = append(d.causes, Cause{Property: p.Slug, Code: c.Code, Fingerprint: c.Fingerprint, Text: c.Text})
	}
	for _, c := range p.Counters {
		d.counters = append(d.counters, Counter{p.Slug, c.Code, c.Label, c.Singular})
	}
	return d
}

func (c *Checker) serviceResult(p check.Property) rawResult {
	r := c.service.Result(p)
	j := rawResult{exposure: r.Exposure, checked: r.Checked, missing: r.Missing, uncheckable: r.Uncheckable, anomalies: r.Anomalies}
	j.findings.doubt = r.Doubt
	for _, v := range r.Violations {
		j.findings.add(Violation(v))
	}
	for _, by := range r.Excused {
		j.findings.excuse(excuseCause(by))
	}
	if !c.service.Declared() {
		c.run.markUncheckable(&j, "the plan has no application")
	}
	if p.IsLiveness {
		c.addServiceBounds(&j)
	}
	return j
}

// addServiceBounds adds the bounds of the service's deadlines, and their extensions.
func (c *Checker) addServiceBounds(j *rawResult) {
	judged := c.run.conclude(&c.serviceDeadlines.found)
	j.findings.extended = judged.extended
	j.findings.longestExtension = judged.longestExtension
	if c.service.Declared() {
		j.bounds = Bounds{boundRecovery: c.cfg.Recovery, boundSlowStart: finding.RestartAllowance(c.service.Startup())}
	}
}

// addServiceTable adds what a service has survived to a verdict that has its properties. A promise without
// evidence makes its property inconclusive.
func (c *Checker) addServiceTable(v *Verdict, anomalies []check.Anomaly, failed bool) {
	table := c.service.Table(anomalies)
	v.Classes, v.Tolerated, v.Undecided = table.Classes, table.Tolerated, table.Undecided
	for _, u := range c.service.MarkGaps(v.Classes, c.cfg.ProvePromises, failed) {
		p := &v.Properties[slices.IndexFunc(v.Properties, func(p Property) bool { return p.Slug == u.Property })]
		if p.Status == Pass {
			p.Status, p.Reason = Inconclusive, u.Why
		}
		p.Required = p.Status != NotApplicable
	}
}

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
