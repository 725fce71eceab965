package checker

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/hazards"
	"pestle/internal/gap"
)

// This file requires that the crashes of a plan have met a backlog; see outages.go.

// backlogAdvice names the settings that make a crash meet a backlog.
const backlogAdvice = "use --set faults=hazards, or let a consumer be away when the broker goes down: " +
	"add the fault " + hazards.BacklogLine + ", and give the broker's fault " + hazards.AfterBacklog

// requiresBacklog reports whether the plan requires a crash of this kind on a broker.
func (c *Config) requiresBacklog(kind string) bool {
	return faults.Kind(kind).Spec().Crashes() && slices.Contains(c.BrokerFaultKinds, kind)
}

// missingBacklogs returns a gap for each kind of crash that should have met a backlog and did not.
// Evidence for a power loss also holds for a kill.
func (o *outages) missingBacklogs() (gaps []gap.Gap) {
	const evidence = " met a message that was acked before it and delivered or read back after it"
	anyCrash := func(faults.Kind) bool { return true }
	crashed, crashProven := o.evidenceOf(anyCrash)
	_, powerProven := o.evidenceOf(func(kind faults.Kind) bool { return kind.Spec().CutsPower })
	requiresCrash := o.run.cfg.requiresBacklog(string(faults.Kill)) || o.run.cfg.requiresBacklog(string(faults.OutOfMemory))
	requiresPowerLoss := o.run.cfg.requiresBacklog(string(faults.PowerLoss))
	switch {
	case crashProven:
	case o.run.cfg.ForeignFaults:
		return []gap.Gap{noBacklog(faults.Kill, "no restart of a broker was seen that"+evidence)}
	case requiresCrash, crashed && o.run.cfg.PlansCrash && !requiresPowerLoss:
		gaps = append(gaps, noBacklog(faults.Kill, "no crash of a broker"+evidence).WithSwitch(backlogAdvice))
	}
	if requiresPowerLoss && !powerProven {
		gaps = append(gaps, noBacklog(faults.PowerLoss, "no power loss of a broker"+evidence).WithSwitch(backlogAdvice))
	}
	return gaps
}

// noBacklog returns the gap of a kind of crash. It has the name of the hazard that the crash of one broker tests.
func noBacklog(kind faults.Kind, reason string) gap.Gap {
	names := hazards.BlamedFor(hazards.Struck{Spec: kind.Spec(), Brokers: 1, Hit: 1})
	return gap.New(gap.NoBacklog, strings.Join(names, ","), reason)
}

// survivorsOf returns the number of messages that were seen again after a broker's crash of a kind.
func (o *outages) survivorsOf(kind string) int64 {
	return o.survivors[slices.Index(crashKinds, faults.Kind(kind))]
}
