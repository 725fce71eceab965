package gate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/internal/gap"
)

// defaultInconclusive is the percentage of the runs that the default policy allows to be inconclusive.
const defaultInconclusive = 25

// RulesOutGreen reports whether the runs so far keep the default policy from passing a campaign of all planned
// runs, however the others end. inconclusive leaves out the runs that a busy machine spoiled, which can be repeated.
func RulesOutGreen(planned, failed, inconclusive int64) bool {
	leavesTooFew := planned >= result.DefaultSeeds && planned-inconclusive < result.DefaultSeeds
	return failed > 0 || leavesTooFew || 100*inconclusive > defaultInconclusive*planned
}

// DefaultPolicy returns the policy for a gate that is given none. For each system in the campaigns, it
// requires the properties of their scenarios in four conclusive runs, a conclusive run of each scenario,
// and all hazards. A quarter of the runs may be inconclusive, besides those that a busy machine spoiled.
// Its Text is a policy file that decides the same.
func DefaultPolicy(campaigns []Campaign) (Policy, error) {
	var kinds []string
	scenarios := map[string][]result.Scenario{}
	for _, c := range campaigns {
		for _, s := range c.Scenarios {
			if scenarios[s.Target] == nil {
				kinds = append(kinds, s.Target)
			}
			scenarios[s.Target] = append(scenarios[s.Target], s)
		}
	}
	var targets []string
	for _, kind := range kinds {
		targets = append(targets, defaultTarget(kind, scenarios[kind]))
	}
	text := "targets: [" + strings.Join(targets, ", ") + "]"
	p, err := Parse("the default policy", []byte(text))
	if err != nil {
		return p, fmt.Errorf("the campaigns do not say what they tested, so give the gate a --policy: %w", err)
	}
	p.File, p.Text = "", text
	for i := range p.Targets {
		p.Targets[i].At = ""
	}
	return p, nil
}

// defaultTarget returns the default policy's entry for one kind of system, as YAML.
func defaultTarget(kind string, scenarios []result.Scenario) string {
	var names, properties []string
	for _, s := range scenarios {
		if name := yamlWord(s.Name); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, entry := range checker.Catalog() {
		isRequired := func(s result.Scenario) bool {
			p := s.Property(entry.Slug)
			return p.Required && p.Applicable()
		}
		if slices.ContainsFunc(scenarios, isRequired) {
			properties = append(properties, entry.Slug)
		}
	}
	if properties == nil { // no run has a verdict, which the gate reports
		properties = []string{checker.NoDataLoss}
	}
	return fmt.Sprintf("{kind: %s, scenarios: [%s], seeds: %d, max_inconclusive: %d%%, accept: [%s], hazards: %s, properties: [%s]}",
		yamlWord(kind), strings.Join(names, ", "), result.DefaultSeeds, defaultInconclusive, gap.BusyMachine, allHazards, strings.Join(properties, ", "))
}

// yamlWord quotes a name unless YAML reads it as text without quotes.
func yamlWord(name string) string {
	isPlain := name != "" && name != "null" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz-") == "" && name[0] != '-'
	if isPlain {
		return name
	}
	return strconv.Quote(name)
}
