package pack

import (
	"strings"

	"pestle/scenarios"
)

// This file shows the redactor the places in which users write secrets. A run has hidden them
// already, unless an earlier release made it.

// learnSecrets learns the secrets of the plan, the environment and the --set arguments. The
// baseline's arguments are in the README too.
func (p *packer) learnSecrets(Options) error {
	plan := p.finding.Plan
	p.redactor.Public = []string{plan.PublicText()}
	p.redactor.SearchEnvironment()
	p.redactor.Add(plan.KnownSecrets()...)
	p.redactor.Add(plan.SecretsOfFiles()...)
	p.learnSettings(p.settings)
	if p.Baseline != nil {
		p.learnSettings(p.Baseline.Settings)
	}
	return nil
}

func (p *packer) learnSettings(settings []string) {
	for _, setting := range settings {
		path, value, _ := strings.Cut(setting, "=")
		scenarios.SearchSetting(&p.redactor.Finder, path[strings.LastIndex(path, ".")+1:], value)
	}
}
