//det:ring0

package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/worlds"
	"pestle/systems/target"
)

// This file handles the key unsupported. With it, one scenario runs in several worlds and on images:
// each plan leaves out what cannot be done there, and names it.

const unsupportedKey, omitWord = "unsupported", "omit"

// elsewhere is the advice for a part of a scenario that its world leaves out.
const elsewhere = "use --world process with an installed release"

func unsupportedKeys() []form.Key {
	return []form.Key{{
		Path: unsupportedKey, Shape: form.Choice, Choices: []string{"refuse", omitWord},
		About: "What happens to the faults that the world cannot inject, or an image cannot get. By default, the scenario is refused. With omit, plans leave them out and verdicts name them. Such a scenario also draws only the settings that work there, and has kills in place of the power losses that are not permitted. A fault that --set changes is still refused.",
	}}
}

func (s Scenario) omitsUnsupported() bool { return s.file.Text(unsupportedKey) == omitWord }

// mayOmit reports whether plans may leave a line out. They may not if the command line asks for it.
func (s Scenario) mayOmit(f faultLine) bool {
	if !s.omitsUnsupported() {
		return false
	}
	//det:orderfree one match decides the result
	for path := range s.file.Where {
		isOfLine := path == f.path || strings.HasPrefix(path, f.path+".")
		if isOfLine && s.fromCommandLine(path) {
			return false
		}
	}
	return true
}

// withImpliedFallbacks lets a kill replace each power loss that the scenario may leave out.
func (s Scenario) withImpliedFallbacks() Scenario {
	for i, f := range s.faults {
		if isPowerLoss(f) && s.mayOmit(f) {
			s.faults[i].otherwise = string(faults.Kill)
		}
	}
	return s
}

// leavesOutUnsupported reports whether the key unsupported takes a line out of the plans of a world.
// A group that cannot add its broker or damage its data is left out whole, because its other faults
// rely on that.
func (s Scenario) leavesOutUnsupported(world string, f faultLine) bool {
	if !s.omitsUnsupported() {
		return false
	}
	ruinsGroup := func(other faultLine) bool {
		spec, _ := faults.Find(faults.Kind(other.kind)) // the kind was validated earlier
		isBasis := spec.Kind == faults.Add || spec.Loses()
		return other.group == f.group && isBasis && s.cannotInject(world, other)
	}
	isImpossible := s.cannotInject(world, f) || f.group != "" && slices.ContainsFunc(s.faults, ruinsGroup)
	return isImpossible && s.mayOmit(f)
}

// cannotInject reports whether a line's kind of fault cannot hit the target in a world.
func (s Scenario) cannotInject(world string, f faultLine) bool {
	if isPowerLoss(f) { // a kill takes the place of one that is not permitted
		return s.obstacleTo(f, world, ofWorld) != nil
	}
	return s.obstacleTo(f, world, ofWorld|ofService|ofPermission) != nil
}

// adviceFor says how the selected world could get a kind of fault that it cannot inject.
func (s Scenario) adviceFor(kind faults.Kind) string {
	if s.siteIn(s.selectedWorld()).obstacleTo(faults.Fault{Kind: kind}, ofWorld|ofService) == nil {
		return allowPowerLoss
	}
	return elsewhere
}

// checkChosenGroups returns an error if the key groups names a group of which nothing is left in a world.
func (s Scenario) checkChosenGroups(world string) error {
	for _, name := range s.file.List("groups", nil) {
		remains := func(f faultLine) bool { return f.group == name && f.after == nil && !s.leavesOutUnsupported(world, f) }
		if s.omitsUnsupported() && !s.hasHazardFaults() && !slices.ContainsFunc(s.faults, remains) {
			return fmt.Errorf("%s cannot get the faults of the group %s; remove it, or %s", s.describeBrokers(world), name, elsewhere)
		}
	}
	return nil
}

// describeBrokers names the brokers of a world, for a sentence on what they cannot get.
func (s Scenario) describeBrokers(world string) string {
	if s.Target.Image != "" {
		return "an image"
	}
	return fmt.Sprintf("%s in the %s world", s.Target.Kind, world)
}

// unsupportedKinds lists the kinds of fault that the key unsupported takes out in the selected world.
func (s Scenario) unsupportedKinds() (kinds []string) {
	world := s.selectedWorld()
	for _, f := range s.faults {
		isNamedElsewhere := s.leavesOutFilePoint(world, f)
		if f.chance > 0 && !isNamedElsewhere && s.leavesOutUnsupported(world, f) && s.cannotInject(world, f) {
			kinds = append(kinds, f.kind)
		}
	}
	return distinct(kinds)
}

// cannotDraw reports whether the key unsupported keeps the seeds from drawing a value of a setting.
func (s Scenario) cannotDraw(setting, value string) bool {
	kind, _ := s.Target.Describe() // the zero Kind has no settings
	i := slices.IndexFunc(kind.Settings, func(x target.Setting) bool { return x.Name == setting })
	if i < 0 || !s.omitsUnsupported() || !worlds.Has(s.selectedWorld(), worlds.Images) {
		return false
	}
	mayBeTooOld := s.Target.Image != "" && s.Target.Version == "" && kind.Settings[i].Since[value] != ""
	return mayBeTooOld || kind.Settings[i].NeedsProcess == value
}

// withDrawableSettings returns the scenario without the values that its seeds cannot draw, and lists
// the removed values. A setting with no value left gets its default, unless the user gave it with --set.
func (s Scenario) withDrawableSettings() (fitted Scenario, leftOut []string) {
	if !s.omitsUnsupported() {
		return s, nil
	}
	s.settings = maps.Clone(s.settings)
	for _, name := range slices.Sorted(maps.Keys(s.listed)) {
		values := s.settings[name]
		kept := slices.DeleteFunc(slices.Clone(values), func(value string) bool { return s.cannotDraw(name, value) })
		if len(kept) == 0 && len(values) > 0 && !s.fromCommandLine("target.settings."+name) {
			kept = s.choicesOf(name)[:1]
		}
		switch {
		case s.Target.Ignores(name):
			leftOut = append(leftOut, name)
		case len(kept) > 0 && !slices.Equal(kept, values):
			s.settings[name] = kept
			leftOut = append(leftOut, name+"="+strings.Join(without(values, kept...), "|"))
		}
	}
	return s, leftOut
}

// withoutUnsupported returns the scenario with the settings that work in the selected world, and with
// an omission for each kind of fault that does not.
func (s Scenario) withoutUnsupported() Scenario {
	s, settings := s.withDrawableSettings()
	s.knownOmissions = slices.Clip(s.knownOmissions)
	omit := func(name, reason, advice string) {
		s.knownOmissions = append(s.knownOmissions, Omission{Name: name, Reason: reason, Switch: advice, Unsupported: true})
	}
	brokers := s.describeBrokers(s.selectedWorld())
	for _, kind := range s.unsupportedKinds() {
		omit(kind, fmt.Sprintf("Pestle cannot inject %s faults into %s.", kind, brokers), s.adviceFor(faults.Kind(kind)))
	}
	if len(settings) > 0 {
		omit("settings", fmt.Sprintf("No seed draws these settings for %s: %.350s.", brokers, strings.Join(settings, ", ")), elsewhere)
	}
	return s
}

// unsupportedNotes returns a note on the faults that the key unsupported takes out.
func (s Scenario) unsupportedNotes() []string {
	if !s.omitsUnsupported() {
		return nil
	}
	parts := append(s.unsupportedKinds(), s.filePointOmissions()...)
	if len(parts) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("every plan leaves out what %s cannot get: %s", s.describeBrokers(s.selectedWorld()), strings.Join(parts, ", "))}
}
