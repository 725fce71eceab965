//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/systems/target"
)

// This file handles the key faults[].with, which ties a fault line to the values of a setting.

// condition names a setting, and the values that enable a line or, if it is negated, disable it.
type condition struct {
	setting string
	values  []string
	negated bool
}

// conditions returns the conditions that must all hold for the line.
func (f faultLine) conditions() (list []condition) {
	if f.with == "" {
		return nil
	}
	for text := range strings.SplitSeq(f.with, " and ") {
		list = append(list, parseCondition(text))
	}
	return list
}

// parseCondition reads SETTING=VALUES or SETTING!=VALUES. The caller checks the names.
func parseCondition(text string) condition {
	setting, values, _ := strings.Cut(text, "=")
	setting, negated := strings.CutSuffix(setting, "!")
	return condition{setting, strings.Split(values, "|"), negated}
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
	for _, c := range f.conditions() {
		value := s.Target.Choice(c.setting)
		if choices := s.choicesOf(c.setting); value == "" && len(choices) > 0 {
			value = choices[0]
		}
		if slices.Contains(c.values, value) == c.negated {
			return false
		}
	}
	return true
}

// checkCondition rejects a condition with an unknown setting or value.
func (s Scenario) checkCondition(f faultLine) error {
	for _, c := range f.conditions() {
		choices := s.choicesOf(c.setting)
		if len(choices) == 0 {
			return s.contradiction(f.path+".with", "is %q; write SETTING=VALUE, with a key of target.settings that has a choice of values for %s", f.with, s.Target.Kind)
		}
		if wrong := without(c.values, choices...); len(wrong) > 0 {
			return s.contradiction(f.path+".with", "gives %s the value %q%s allowed: %s", c.setting, wrong[0], form.OrSemicolon(form.DidYouMean(wrong[0], choices)), strings.Join(choices, ", "))
		}
	}
	return nil
}
