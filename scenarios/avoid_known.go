//det:ring0

package scenarios

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file takes the triggers of the known bugs that the key avoid selects out of any scenario.

// avoidedTriggers holds what those triggers take out, apart from fault lines.
type avoidedTriggers struct {
	parts    []string          // Parts of episodes, and models of a power loss.
	trials   []string          // Patterns for the trials of a sweep.
	topics   []string          // Conditions for the side topics.
	settings map[string]string // Values that replace those of target.settings.
	stalls   []target.Trigger  // The triggers that stay in the episodes.
}

// knownBugs lists the names of the known bugs of the scenario's system.
func (s Scenario) knownBugs() (names []string) {
	for _, trigger := range target.TriggersOf(s.Target.Kind) {
		names = append(names, trigger.Bug)
	}
	return distinct(names)
}

// namesBug reports whether the reason of an entry of omits or avoidable has a bug's name in parentheses.
// Such an entry says how its scenario avoids that bug.
func namesBug(reason, bug string) bool {
	for _, rest := range strings.Split(reason, "(")[1:] {
		names, _, _ := strings.Cut(rest, ")")
		if slices.Contains(strings.Split(names, ", "), bug) {
			return true
		}
	}
	return false
}

func (s Scenario) hasEntryFor(bug string) bool {
	for _, list := range []string{omitsKey, avoidableKey} {
		for i := range s.file.Count(list) {
			at := form.Join(list, strconv.Itoa(i))
			if s.file.Text(at+".name") == bug || namesBug(s.file.Text(at+".reason"), bug) {
				return true
			}
		}
	}
	return false
}

// withoutKnownTriggers returns the scenario without the triggers that the key avoid selects, and with an
// omission for each one that it had.
func (s Scenario) withoutKnownTriggers() Scenario {
	selected := s.file.List(avoidKey, nil)
	if len(selected) == 0 {
		return s
	}
	before := s
	for _, variant := range before.variants() {
		for _, trigger := range variant.Triggers() {
			isSelected := slices.Contains(selected, everyTrigger) || slices.Contains(selected, trigger.Bug)
			isLeftToFile := trigger.Stall == nil && s.hasEntryFor(trigger.Bug) // an entry cannot extend a deadline
			if isSelected && !isLeftToFile && before.hasTrigger(trigger) {
				s = s.withoutTrigger(trigger, before.hasNeededFaults(trigger))
			}
		}
	}
	return s
}

func (s Scenario) hasTrigger(t target.Trigger) bool {
	if s.SweepsFiles() {
		return t.Trials != ""
	}
	if t.Stall != nil {
		return s.hasEpisodes()
	}
	hasNeeded := s.hasNeededFaults(t)
	isChanged := func(f faultLine) bool {
		return f.chance > 0 && (hasNeeded && s.isLineAmong(f, t.Faults) || s.needsOtherModel(f, t))
	}
	return slices.ContainsFunc(s.faults, isChanged) || s.mayHaveParts(t.Parts) ||
		t.Topics != "" && s.hasKey(topicsKey) || t.Settings != nil && hasNeeded
}

// mayHaveParts reports whether an episode of some seed can have one of the parts.
func (s Scenario) mayHaveParts(parts []string) bool {
	if !s.listsEpisodes() {
		return s.hasEpisodes() && len(without(parts, s.omittedParts...)) > 0
	}
	for i := range s.file.Count(episodesKey) {
		if s.listedEpisode(i, s.most).hasAnyOf(parts) {
			return true
		}
	}
	return false
}

// hasAnyOf reports whether the episode has one of the parts, models of a power loss or second blows.
func (e Episode) hasAnyOf(parts []string) bool {
	return e.hasPart(parts) || slices.Contains(parts, e.Details.Model) || slices.Contains(parts, e.Details.Again)
}

// hasNeededFaults reports whether the scenario has the further faults without which a trigger is harmless.
func (s Scenario) hasNeededFaults(t target.Trigger) bool {
	for _, kinds := range t.Needs {
		isBlow := slices.ContainsFunc(faults.MainFaults(), func(blow faults.Kind) bool { return slices.Contains(strings.Fields(kinds), string(blow)) })
		isListed := slices.ContainsFunc(s.faults, func(f faultLine) bool { return f.chance > 0 && s.isLineAmong(f, kinds) })
		if !isListed && (!isBlow || !s.hasEpisodes()) {
			return false
		}
	}
	return true
}

// isLineAmong reports whether a line is for a broker, and a list of KIND or KIND/ACTION has it.
func (s Scenario) isLineAmong(f faultLine, kinds string) bool {
	action := f.admin.action
	if faults.Kind(f.kind) == faults.Topics {
		action = cmp.Or(action, faults.ActionRecreate)
	}
	words := strings.Fields(kinds)
	isListedStop := faults.Kind(f.kind).Spec().Graceful && slices.Contains(words, string(faults.Stop))
	return s.isForBrokers(f) && (isListedStop || slices.Contains(words, f.kind) || slices.Contains(words, f.kind+"/"+action))
}

func (s Scenario) isForBrokers(f faultLine) bool {
	largest := s.withNodes(slices.Max(s.nodes)) // only a cluster has a leader
	return slices.ContainsFunc(largest.candidates(f.target), func(process string) bool {
		role, _ := faults.TargetRole(process)
		return role == faults.Broker
	})
}

func (s Scenario) needsOtherModel(f faultLine, t target.Trigger) bool {
	return isPowerLoss(f) && s.isForBrokers(f) && (slices.Contains(t.Parts, f.admin.model) || t.Plain && f.admin.model == "")
}

func (s Scenario) withoutTrigger(t target.Trigger, hasNeeded bool) Scenario {
	if t.Stall != nil {
		others := slices.DeleteFunc(slices.Clone(s.avoided.stalls), func(other target.Trigger) bool { return other.Bug == t.Bug })
		s.avoided.stalls = append(others, t)
		return s
	}
	s.faults = slices.Clone(s.faults)
	for i, f := range s.faults {
		if hasNeeded && s.isLineAmong(f, t.Faults) {
			s.faults[i].chance = 0
		}
		if s.needsOtherModel(f, t) {
			s.faults[i].admin.model = t.Model
		}
	}
	s.avoided.parts = distinct(slices.Concat(s.avoided.parts, t.Parts))
	s.omittedParts = distinct(slices.Concat(s.omittedParts, t.Parts))
	if t.Trials != "" {
		s.avoided.trials = distinct(slices.Concat(s.avoided.trials, strings.Split(t.Trials, ",")))
	}
	if t.Topics != "" {
		s.avoided.topics = distinct(append(s.avoided.topics, t.Topics))
	}
	if t.Settings != nil && hasNeeded {
		settings := maps.Clone(t.Settings)
		maps.Copy(settings, s.avoided.settings)
		s.avoided.settings = settings
	}
	s.knownOmissions = withAvoided(s.knownOmissions, t.Bug, t.Reason)
	return s
}

// withAvoided returns a copy of the omissions in which that of a bug has the reason.
func withAvoided(omissions []Omission, bug, reason string) []Omission {
	omissions = slices.Clone(omissions)
	i := slices.IndexFunc(omissions, func(o Omission) bool { return o.Name == bug })
	if i < 0 {
		return append(omissions, avoidedOmission(bug, reason))
	}
	if !strings.Contains(omissions[i].Reason, reason) {
		omissions[i].Reason += " " + reason
	}
	return omissions
}
