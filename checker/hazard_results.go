package checker

import (
	"cmp"
	"slices"

	"pestle/hazards"
)

// This file has what a verdict says about the hazards, which package hazards describes.

// HazardScope says which hazards concern a run. It never makes a hazard count as tested. With the
// zero value, every hazard applies that needs no project, and that the history has enough brokers for.
type HazardScope struct {
	None          bool              // The run tests an application, and its result lists no hazards.
	Nodes         int               // Number of brokers at the start; 0 if only the history shows it.
	Independent   bool              // The brokers do not replicate, so a crash meets only the messages of that broker.
	ClientProgram bool              // The producers run the user's program, which is not known to find the leader.
	SendsNoIDs    bool              // A broker cannot tell a message that is sent again from a new one.
	Project       bool              // The brokers are those of the user's Compose files.
	Inapplicable  []string          // Hazards that the target cannot have, such as lease-expiry without leases.
	Limits        map[string]string // For Hazard.Limit, by name.
	Lacks         map[string]Lack   // What the user must add to test each hazard, by name.
}

// Applies reports whether a hazard concerns a run that has had so many brokers.
func (s HazardScope) Applies(h hazards.Hazard, brokers int) bool {
	lacksCluster := h.Needs.SeveralBrokers() && max(brokers, s.Nodes) <= 1
	lacksProject := h.Needs.Project && !s.Project
	return !s.None && !lacksCluster && !lacksProject && !slices.Contains(s.Inapplicable, h.Name)
}

// Lack says what an untested hazard needs. Unlike a limit, it is something that the user can supply.
type Lack struct {
	Needs  Need
	Switch string // See Hazard.Switch.
	Keys   string // See Hazard.Keys.
}

// Need is the stable code for what an untested hazard needs.
type Need string

// Values of a Need.
const (
	NeedsSeeds      Need = "seeds"      // The scenario aims at the hazard.
	NeedsEpisodes   Need = "episodes"   // The scenario's own faults meet it only by chance.
	NeedsPermission Need = "permission" // compose.allow lacks power-loss.
	NeedsCommands   Need = "commands"   // A node of target.running lacks a command for the fault.
	NeedsRoot       Need = "root"
	NeedsFUSE       Need = "fuse" // The container engine could not provide the file system that fails.
)

// HazardStatus is the one answer that every report gives for a hazard.
type HazardStatus string

// Values of a HazardStatus, from the weakest to the strongest.
const (
	HazardUntested  HazardStatus = "untested"
	HazardTested    HazardStatus = "tested"
	HazardSuspected HazardStatus = "suspected" // It may have caused a violation.
	HazardFailed    HazardStatus = "failed"    // A violation occurred under it.
)

// stronger returns the status of a hazard in two sets of runs together.
func (s HazardStatus) stronger(other HazardStatus) HazardStatus {
	order := []HazardStatus{HazardUntested, HazardTested, HazardSuspected, HazardFailed}
	if slices.Index(order, other) > slices.Index(order, s) {
		return other
	}
	return s
}

// Hazard says whether a run, or several runs, tested one hazard.
type Hazard struct {
	Name     string       `json:"name"`               // name of the hazard
	Status   HazardStatus `json:"status,omitempty"`   // failed, suspected (it may have caused a violation), tested or untested; missing in the files of earlier releases
	Tested   bool         `json:"tested"`             // whether the history shows it, or the broker failed under it
	Count    int64        `json:"count,omitempty"`    // how often it occurred
	Unserved int64        `json:"unserved,omitempty"` // for long-outage, the longest time in which no publish was acknowledged, in ns
	Limit    string       `json:"limit,omitempty"`    // why hazards: all does not require it: the world can never produce it, or the vendor disclaims it
	Why      string       `json:"why,omitempty"`      // why the run did not test it, if the history shows a reason
	Needs    Need         `json:"needs,omitempty"`    // without a limit, what a test needs: seeds, episodes, permission, commands, root or fuse
	Switch   string       `json:"switch,omitempty"`   // the --set arguments with which the scenario would aim at it, quoted for a shell
	Keys     string       `json:"keys,omitempty"`     // the scenario keys of the missing commands
}

// AddHazards returns the hazards of two sets of runs together. A hazard keeps its limit only if all
// runs that it applies to have one. The result is nil only if both lists are.
func AddHazards(a, b []Hazard) []Hazard {
	if a == nil {
		return slices.Clone(b)
	}
	sum := slices.Clone(a)
	for _, h := range b {
		i := slices.IndexFunc(sum, func(o Hazard) bool { return o.Name == h.Name })
		if i < 0 {
			sum = append(sum, h)
			continue
		}
		total := &sum[i]
		total.Tested = total.Tested || h.Tested
		total.Count += h.Count
		total.Unserved = max(total.Unserved, h.Unserved)
		total.Why = cmp.Or(total.Why, h.Why)
		total.Status = total.Status.stronger(h.Status)
		if total.Needs == "" || h.Needs == NeedsSeeds {
			total.Needs, total.Switch, total.Keys = h.Needs, h.Switch, h.Keys
		}
		if total.Tested {
			total.Why, total.Needs, total.Switch, total.Keys = "", "", "", ""
		}
		if h.Limit == "" {
			total.Limit = ""
		}
	}
	if len(sum) > len(a) {
		sortHazards(sum)
	}
	return sum
}

func sortHazards(list []Hazard) {
	catalog := hazards.All()
	rank := func(h Hazard) int {
		return slices.IndexFunc(catalog, func(entry hazards.Hazard) bool { return entry.Name == h.Name })
	}
	slices.SortStableFunc(list, func(a, b Hazard) int { return cmp.Compare(rank(a), rank(b)) })
}
