package campaign

import (
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/hazards"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/reports"
	"pestle/scenarios"
)

// This file withdraws the credit for power losses that met no message on a disk. The history cannot show
// that, because a broker that keeps its messages elsewhere delivers them afterwards all the same.

func isOfPowerLoss(h checker.Hazard) bool {
	return hazards.Find(h.Name).Uses(func(spec faults.Spec) bool { return spec.CutsPower })
}

func saysNoMessages(g gap.Gap) bool { return g.Name == ondisk.GapNoMessages }

// addWorldNotes adds the gaps that a world has noted to the run's subject. If a power loss that the plan
// requires only seems to have been tested, the run cannot pass.
func addWorldNotes(run *reports.Run, plan scenarios.Plan, v checker.Verdict, notes []gap.Gap) {
	seemsTested := slices.ContainsFunc(v.Hazards, func(h checker.Hazard) bool { return h.Tested && isOfPowerLoss(h) })
	isRequired := slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind.Spec().CutsPower && !f.Maybe })
	for _, g := range notes {
		if saysNoMessages(g) && v.Status == checker.Fail { // the power loss may be what has removed them
			continue
		}
		if saysNoMessages(g) && seemsTested && isRequired {
			g = gap.New(gap.Unavailable, g.Name, g.Reason+"; "+g.Switch)
			run.Skipped = append(run.Skipped, g)
		}
		if run.Subject != nil {
			run.Subject.AddGaps(g)
		}
	}
}

// withDiskGaps returns the verdict with the hazards that follow from the gaps of the run's disks.
func withDiskGaps(run reports.Run, v checker.Verdict) checker.Verdict {
	return withoutMissingDiskFaults(run, withoutEmptyPowerLosses(run, v))
}

// withoutMissingDiskFaults returns the verdict in which the hazards of failing disks need the FUSE file
// system, if the run's subject says that the engine could not provide it.
func withoutMissingDiskFaults(run reports.Run, v checker.Verdict) checker.Verdict {
	saysNoFaults := func(g gap.Gap) bool { return g.Name == ondisk.GapNoFaults }
	if run.Subject == nil || !slices.ContainsFunc(run.Subject.Gaps, saysNoFaults) {
		return v
	}
	v.Hazards = slices.Clone(v.Hazards)
	for i, h := range v.Hazards {
		if h.Limit == "" && hazards.Find(h.Name).Needs.FUSE {
			v.Hazards[i].Needs, v.Hazards[i].Switch = checker.NeedsFUSE, ""
		}
	}
	return v
}

// withoutEmptyPowerLosses returns the verdict with no hazard of a power loss tested, if the run's
// subject says that no disk held messages.
func withoutEmptyPowerLosses(run reports.Run, v checker.Verdict) checker.Verdict {
	if run.Subject == nil || !slices.ContainsFunc(run.Subject.Gaps, saysNoMessages) {
		return v
	}
	v.Hazards = slices.Clone(v.Hazards)
	for i, h := range v.Hazards {
		if isOfPowerLoss(h) {
			v.Hazards[i].Tested, v.Hazards[i].Count = false, 0
		}
	}
	return v
}
