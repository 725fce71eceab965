//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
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
	lacks := map[string]checker.Lack{}
	for _, h := range checker.Hazards() {
		lack := checker.Lack{Needs: usual, Switch: strings.Join(switches, " ")}
		switch {
		case limits[h.Name] != "":
			continue
		case slices.Contains(unpermitted, h.Name):
			lack.Needs = checker.NeedsPermission
		case needsRoot(h.Name) && slices.ContainsFunc(p.Omissions, isForLackOfRoot):
			lack.Needs = checker.NeedsRoot
		case h.Name == checker.HazardLargeBacklog && p.Target.Existing(): // only the owner may flood a cluster
			lack = checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set 'faults=[]' --set 'episodes=[{queue: large, blow: kill}]'"}
		case usual == checker.NeedsEpisodes:
		case h.Name == checker.HazardReplicaRead && !p.Phases.ReadReplicas:
			lack = checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set " + readReplicasKey + "=on"}
		default:
			lack.Switch = ""
		}
		lacks[h.Name] = lack
	}
	return lacks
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
