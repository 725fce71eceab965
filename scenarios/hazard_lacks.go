//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file says what a user must change so that a scenario tests a hazard.

// lacks returns what each hazard without a limit needs, in case the run does not test it. All hazards
// that one change can bring about get the same switch.
func (p Plan) lacks(world string, limits map[string]string) map[string]checker.Lack {
	var switches, unpermitted []string
	usual := checker.NeedsSeeds
	if !slices.ContainsFunc(p.Omissions, func(o Omission) bool { return o.Name == otherFaults }) { // "faults: hazards" adds that
		usual = checker.NeedsEpisodes
		switches = append(switches, "--set faults="+hazardsWord)
	}
	for _, need := range diskFaultsOfHazards() {
		if lacksPermission(world, p.Target, p.permitsHolder(), need.kind) {
			unpermitted = append(unpermitted, need.hazards...)
		}
	}
	if unpermitted != nil {
		switches = append(switches, p.permittingSwitch())
	}
	delayed := p.Workload.withDelays(p.canUse(target.Defer), p.canUse(target.RequeueDelay))
	lacks := map[string]checker.Lack{}
	for _, h := range checker.Hazards() {
		lack := checker.Lack{Needs: usual, Switch: strings.Join(switches, " ")}
		blow, missing := blowFor(p.Target, h.Name)
		switch {
		case limits[h.Name] != "":
			continue
		case slices.Contains(unpermitted, h.Name):
			lack.Needs = checker.NeedsPermission
		case needsRoot(h.Name) && slices.ContainsFunc(p.Omissions, isForLackOfRoot):
			lack.Needs = checker.NeedsRoot
		case h.Name == checker.HazardLargeBacklog && p.Target.Existing(): // only the owner may flood a cluster
			lack = checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set 'faults=[]' --set 'episodes=[{queue: large, blow: " + string(blow) + "}]'"}
		case usual == checker.NeedsEpisodes:
		case h.Name == checker.HazardReplicaRead && !p.Phases.ReadReplicas:
			lack = checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set " + readReplicasKey + "=on"}
		case h.Name == checker.HazardDelayedMessages && delayed.leastDrain() > p.Phases.DrainWithin:
			lack = checker.Lack{Needs: checker.NeedsEpisodes, Switch: p.Phases.drainSwitch(delayed)}
		default:
			lack.Switch = ""
		}
		if len(missing) > 0 {
			lack.Needs, lack.Keys = checker.NeedsCommands, strings.Join(missing, ", ")
		}
		lacks[h.Name] = lack
	}
	return lacks
}

// canUse reports whether the plan's system and client have a capability.
func (p Plan) canUse(c target.Capability) bool {
	_, refused := p.Target.Refuses(p.Workload.Client, c)
	return !refused
}

// drainSwitch returns the argument that gives the drain time for a workload. It rounds up to whole
// minutes, because other seeds may draw longer times.
func (p Phases) drainSwitch(w Workload) string {
	p.makeDrainFit(w)
	return "--set phases.drain=" + form.FormatDuration((p.DrainWithin+minute-1)/minute*minute)
}

// blowsFor lists the kinds of fault with which an episode can test a hazard, if they take commands in an
// existing cluster. The first is preferred.
func blowsFor(t Target, hazard string) []faults.Kind {
	switch hazard {
	case checker.HazardNodeCrash, checker.HazardClusterCrash, checker.HazardDelayedMessages:
		return []faults.Kind{faults.Kill}
	case checker.HazardGracefulStop:
		return []faults.Kind{faults.Stop}
	case checker.HazardLeaderChange, checker.HazardLongOutage, checker.HazardLargeBacklog:
		if t.WhyFragile(target.FragileKill) != "" {
			return []faults.Kind{faults.Stop}
		}
		return []faults.Kind{faults.Kill, faults.Stop}
	}
	return nil
}

// blowFor returns the blow for a hazard that lacks the fewest commands, and the keys of those commands.
// An episode may strike any broker, so each needs them.
func blowFor(t Target, hazard string) (blow faults.Kind, missing []string) {
	for _, kind := range blowsFor(t, hazard) {
		var keys []string
		for i := range t.Running {
			keys = append(keys, missingCommands(t, i+1, kind)...)
		}
		if blow == "" || len(keys) < len(missing) {
			blow, missing = kind, keys
		}
	}
	return blow, missing
}

// lacksPermission reports whether power-loss in compose.allow is all that a kind of fault lacks.
func lacksPermission(world string, t Target, permitted bool, kind faults.Kind) bool {
	return whyNotInjected(world, t, permitted, kind) != "" && whyNotInjected(world, t, true, kind) == ""
}

// permittingSwitch returns the argument that adds power-loss to what compose.allow has.
func (p Plan) permittingSwitch() string {
	if p.Compose == nil || len(p.Compose.Allow) == 0 {
		return "--set compose.allow=" + AllowPowerLoss
	}
	return "--set 'compose.allow=[" + strings.Join(p.Compose.Allow, ", ") + ", " + AllowPowerLoss + "]'"
}

// needsRoot reports whether the faults of a hazard need root, if they hit processes outside containers.
func needsRoot(hazard string) bool {
	return slices.Contains(append(hazardsOfPowerLoss(), checker.HazardWriteError, checker.HazardReadError, checker.HazardPartition, checker.HazardConnectionLoss), hazard)
}
