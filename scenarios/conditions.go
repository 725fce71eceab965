//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/systems/target"
)

// This file handles the key faults[].with, which ties a fault line to the values of a setting.

// condition returns the setting that the line depends on, and the values that enable the line
// or, if the condition is negated, disable it.
func (f faultLine) condition() (setting string, values []string, negated bool) {
	setting, list, _ := strings.Cut(f.with, "=")
	setting, negated = strings.CutSuffix(setting, "!")
	return setting, strings.Split(list, "|"), negated
}

// choicesOf returns the values of one of the target's settings, the default first.
func (s Scenario) choicesOf(setting string) []string {
	kind, _ := s.Target.Describe() // the zero Kind has no settings
	if i := slices.IndexFunc(kind.Settings, func(x target.Setting) bool { return x.Name == setting }); i >= 0 {
		return kind.Settings[i].Choices
	}
	return nil
}

// meetsCondition reports whether the target's settings enable the line.
func (s Scenario) meetsCondition(f faultLine) bool {
	if f.with == "" {
		return true
	}
	setting, values, negated := f.condition()
	value := s.Target.Settings[setting]
	if choices := s.choicesOf(setting); value == "" && len(choices) > 0 {
		value = choices[0]
	}
	return slices.Contains(values, value) != negated
}

// checkCondition rejects a condition with an unknown setting or value.
func (s Scenario) checkCondition(f faultLine) error {
	if f.with == "" {
		return nil
	}
	setting, values, _ := f.condition()
	choices := s.choicesOf(setting)
	if len(choices) == 0 {
		return s.contradiction(f.path+".with", "is %q; write SETTING=VALUE, with a key of target.settings that has a choice of values for %s", f.with, s.Target.Kind)
	}
	if wrong := without(values, choices...); len(wrong) > 0 {
		return s.contradiction(f.path+".with", "gives %s the value %q%s allowed: %s", setting, wrong[0], form.OrSemicolon(form.DidYouMean(wrong[0], choices)), strings.Join(choices, ", "))
	}
	return nil
}
