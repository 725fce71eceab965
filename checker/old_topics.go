package checker

import (
	"pestle/checker/internal/oldtopics"
	"pestle/internal/finding"
)

// This file connects the checks of the side topics of release 0.3.0 to the properties and the excuses.

// oldTopics holds those checks and their findings.
type oldTopics struct {
	checks *oldtopics.Checks
	found  [oldtopics.Properties]findings
}

func (o *oldTopics) start(r *run) {
	causes := oldtopics.Causes{
		Disturbance:    finding.Excuse(anyDisturbance),
		HoldUp:         finding.Excuse(anyHoldUp),
		SlowBroker:     finding.Excuse(processStalled | slowDisk | clockDrift),
		Failover:       finding.Excuse(gone | lost | election | procedure),
		ClockJump:      finding.Excuse(clockJump),
		DataDamaged:    finding.Excuse(dataDamaged),
		SlowCluster:    finding.Excuse(slowCluster),
		TCPBackoff:     finding.Excuse(tcpBackoff),
		ConnectionLost: finding.Excuse(connectionLost),
		MessageTimeout: finding.Excuse(messageTimeout),
		StaleDelivery:  finding.Excuse(staleDelivery),
	}
	o.checks = oldtopics.New(oldTopicsRun{r}, causes, func(p oldtopics.Property) oldtopics.Findings {
		return oldTopicsFindings{r, &o.found[p]}
	})
}

func (o *oldTopics) result(r *run, p oldtopics.Property) rawResult {
	e := o.checks.Evidence(p)
	j := r.sideResult(&o.found[p], e.Exposure, e.Used, e.Checked, e.Feature, e.Missing)
	j.missing = append(j.missing, e.Gaps...)
	if e.WithExcused > 0 {
		j.checked = e.WithExcused - j.findings.excused.total()
	}
	return j
}

// oldTopicsRun implements oldtopics.Run.
type oldTopicsRun struct{ run *run }

func (o oldTopicsRun) Now() int64 { return o.run.now }

func (o oldTopicsRun) At(t int64) string { return o.run.at(t) }

func (o oldTopicsRun) Disturbed(from, to int64, of finding.Excuse) finding.Excuse {
	return finding.Excuse(o.run.disturbed(from, to, excuseCause(of)))
}

func (o oldTopicsRun) Lasted(from, to, length int64, of finding.Excuse) bool {
	return o.run.lasted(from, to, length, excuseCause(of), &o.run.onBrokers.any)
}

func (o oldTopicsRun) UnexcusedUntil(from, length int64, of finding.Excuse) int64 {
	until, _ := o.run.unexcusedUntil(from, length, excuseCause(of), &o.run.onBrokers.any)
	return until
}

func (o oldTopicsRun) WrongClock(from, to, amount int64) finding.Excuse {
	return finding.Excuse(o.run.wrongClock(from, to, amount))
}

func (o oldTopicsRun) Due(from, allowed int64) (int64, finding.Excuse) {
	due, by := o.run.due(deadline{from: from, allowed: allowed, on: &o.run.onBrokers.any, ignores: slowStart})
	return due, finding.Excuse(by)
}

func (o oldTopicsRun) EarliestTimeout(t, timeout int64) int64 {
	return o.run.earliestTimeout(t, timeout)
}

// oldTopicsFindings implements oldtopics.Findings.
type oldTopicsFindings struct {
	run   *run
	found *findings
}

func (o oldTopicsFindings) Add(v finding.Violation) { o.found.add(Violation(v)) }

func (o oldTopicsFindings) Excuse(by finding.Excuse) bool { return o.found.excuse(excuseCause(by)) }

func (o oldTopicsFindings) Suspect(v finding.Violation, excused func() finding.Excuse) {
	o.run.suspect(o.found, noticeLag, Violation(v), func() excuseCause { return excuseCause(excused()) })
}

func (o oldTopicsFindings) Doubt(why string) { o.found.doubt = why }
