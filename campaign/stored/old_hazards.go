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
	isOld := len(list) > 0 && !slices.ContainsFunc(list, func(h checker.Hazard) bool { return h.Status != "" || h.Needs != "" })
	if !isOld {
		return list
	}
	list = slices.Clone(list)
	for i, h := range list {
		if need := needInLimit(h.Limit); need != "" {
			list[i].Limit, list[i].Needs = "", need
		}
	}
	for _, h := range hazards.All() {
		appliesToEveryRun := !h.Needs.Cluster && !h.Needs.Project && h.Needs.Applies == nil
		isListed := slices.ContainsFunc(list, func(listed checker.Hazard) bool { return listed.Name == h.Name })
		if appliesToEveryRun && !isListed {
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
