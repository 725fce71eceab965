package stored

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/hazards"
)

// upgradeHazards returns the hazards of a run or a scenario as this release would list them. Earlier ones
// lacked some hazards, and gave a limit to those that a scenario only failed to test.
func upgradeHazards(list []checker.Hazard) []checker.Hazard {
	if len(list) == 0 {
		return list
	}
	lacksNeeds := !slices.ContainsFunc(list, func(h checker.Hazard) bool { return h.Status != "" || h.Needs != "" })
	hadReplicas := slices.ContainsFunc(list, func(h checker.Hazard) bool { return hazards.Find(h.Name).Needs.Replicas })
	list = slices.Clone(list)
	for i, h := range list {
		if need := needInLimit(h.Limit); lacksNeeds && need != "" {
			list[i].Limit, list[i].Needs = "", need
		}
	}
	for _, h := range hazards.All() {
		appliesToEveryRun := !h.Needs.SeveralBrokers() && !h.Needs.Project && h.Needs.Applies == nil
		wouldBeListed := lacksNeeds && appliesToEveryRun || hadReplicas && h.Needs.Replicas
		isListed := slices.ContainsFunc(list, func(listed checker.Hazard) bool { return listed.Name == h.Name })
		if wouldBeListed && !isListed {
			list = checker.AddHazards(list, []checker.Hazard{{Name: h.Name, Needs: checker.NeedsEpisodes}})
		}
	}
	return list
}

// needInLimit returns the need that release 0.9.0 or an earlier one recorded as a limit, or "" for a true limit.
func needInLimit(limit string) checker.Need {
	switch {
	case limit == "Its faults need root.":
		return checker.NeedsRoot
	case strings.HasPrefix(limit, "The scenario does not permit"):
		return checker.NeedsPermission
	case strings.Contains(limit, "FUSE"):
		return checker.NeedsFUSE
	case strings.Contains(limit, "only by chance"), strings.Contains(limit, "sweep"), strings.Contains(limit, "phases.read_replicas"):
		return checker.NeedsEpisodes
	}
	return ""
}
