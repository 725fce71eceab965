package gate

import (
	"fmt"
	"slices"

	"pestle/campaign/result"
)

// CheckScenarios returns an error if a campaign of these scenarios and overrides could
// never pass the gate, whatever its results. That is the case if a scenario tests a system
// that the policy does not list, or if a system or exception in the policy matches no
// scenario.
func (p Policy) CheckScenarios(scenarios []result.Asked, settings []string) error {
	campaign := &Campaign{Campaign: result.Campaign{Settings: settings}}
	counted := slices.DeleteFunc(slices.Clone(scenarios), func(s result.Asked) bool {
		return slices.ContainsFunc(p.Controls, func(k Control) bool { return k.matches(part{in: campaign, Scenario: &result.Scenario{Name: s.Name}}) })
	})
	for _, s := range counted {
		if !slices.ContainsFunc(p.Targets, func(t Target) bool { return t.Kind == s.Target }) {
			return fmt.Errorf("%s has no target of kind %s, which the scenario %s tests; add one under targets", p.File, s.Target, s.Name)
		}
	}
	for _, t := range p.Targets {
		if !slices.ContainsFunc(counted, func(s result.Asked) bool { return s.Target == t.Kind }) {
			return fmt.Errorf("%s: no scenario of this campaign tests %s (controls, which must fail, do not count); add such a scenario, or use a policy without this target", t.At, t.Kind)
		}
		for _, name := range t.Scenarios {
			if !slices.ContainsFunc(counted, func(s result.Asked) bool { return s.Name == name }) {
				return fmt.Errorf("%s: this target requires the scenario %s, which the campaign does not run; add the scenario", t.At, name)
			}
		}
	}
	for _, e := range p.Allowed {
		if !slices.ContainsFunc(counted, func(s result.Asked) bool { return s.Name == e.Scenario }) {
			return fmt.Errorf("%s: this exception is for the scenario %s, which the campaign does not run; add the scenario, or remove the exception", e.At, e.Scenario)
		}
	}
	return nil
}
