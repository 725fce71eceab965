//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/hazards"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file says what a user must change so that a scenario tests a hazard.

// lackOf returns what a hazard without a limit needs, in case the run does not test it.
func (p Plan) lackOf(h hazards.Hazard, site site, setup hazards.Setup) checker.Lack {
	restart, missing := restartFor(p.Target, h)
	ownSwitch := ""
	if h.Needs.Switch != nil {
		ownSwitch = h.Needs.Switch(setup, restart)
	}
	lack := checker.Lack{Needs: checker.NeedsEpisodes, Switch: p.commonSwitch(site, setup)}
	switch {
	case site.lacksPermissionFor(h):
		lack.Needs = checker.NeedsPermission
	case h.Uses(faults.Spec.NeedsRoot) && slices.ContainsFunc(p.Omissions, isForLackOfRoot):
		lack.Needs = checker.NeedsRoot
	case ownSwitch != "":
		lack.Switch = ownSwitch
	case setup.AimsAtHazards:
		lack = checker.Lack{Needs: checker.NeedsSeeds}
	}
	if len(missing) > 0 {
		lack.Needs, lack.Keys = checker.NeedsCommands, strings.Join(missing, ", ")
	}
	return lack
}

// commonSwitch returns the arguments for all hazards that one change can bring about.
func (p Plan) commonSwitch(site site, setup hazards.Setup) string {
	var switches []string
	if !setup.AimsAtHazards {
		switches = append(switches, "--set faults="+hazardsWord)
	}
	if site.lacksOnlyPermission(faults.PowerLoss) {
		switches = append(switches, p.permittingSwitch())
	}
	return strings.Join(switches, " ")
}

// canUse reports whether the plan's system and client have a capability.
func (p Plan) canUse(c target.Capability) bool {
	_, refused := p.Target.Refuses(p.Workload.Client, c)
	return !refused
}

// drainForDelays returns the time that the drain would need for the delays of "faults: hazards", or "" if it has
// that. It rounds up to whole minutes, because other seeds may draw longer times.
func (p Plan) drainForDelays() string {
	delayed := p.Workload.withDelays(p.canUse(target.Defer), p.canUse(target.RequeueDelay))
	if delayed.leastDrain() <= p.Phases.DrainWithin {
		return ""
	}
	p.Phases.makeDrainFit(delayed)
	return form.FormatDuration((p.Phases.DrainWithin + minute - 1) / minute * minute)
}

// restartFor returns the restart for a hazard that lacks the fewest commands, and the keys of those commands.
// An episode may strike any broker, so each needs them.
func restartFor(t Target, h hazards.Hazard) (restart faults.Kind, missing []string) {
	for _, kind := range h.Needs.Restarts {
		if kind.Spec().Kills() && t.WhyFragile(hazards.FragileKill) != "" {
			continue
		}
		var keys []string
		for i := range t.Running {
			keys = append(keys, missingCommands(t, i+1, kind)...)
		}
		if restart == "" || len(keys) < len(missing) {
			restart, missing = kind, keys
		}
	}
	return restart, missing
}

func (s site) lacksPermissionFor(h hazards.Hazard) bool {
	return slices.ContainsFunc(h.Needs.Faults, s.lacksOnlyPermission)
}

// lacksOnlyPermission reports whether power-loss in compose.allow is all that a kind of fault lacks.
func (s site) lacksOnlyPermission(kind faults.Kind) bool {
	o := s.obstacleTo(onAnyBroker(kind), ofExistingCluster|ofWorld|ofPermission)
	return o != nil && o.cause == ofPermission
}

// permittingSwitch returns the argument that adds power-loss to what compose.allow has.
func (p Plan) permittingSwitch() string {
	if p.Compose == nil || len(p.Compose.Allow) == 0 {
		return "--set compose.allow=" + AllowPowerLoss
	}
	return "--set 'compose.allow=[" + strings.Join(p.Compose.Allow, ", ") + ", " + AllowPowerLoss + "]'"
}
