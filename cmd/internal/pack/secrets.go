package pack

import (
	"strings"

	"go.yaml.in/yaml/v4"

	"pestle/internal/document"
)

// This file shows the redactor the places in which users write secrets.

// learnSecrets learns the secrets of the plan and of the --set arguments. The baseline's arguments
// are in the README too.
func (p *packer) learnSecrets(Options) error {
	plan := p.finding.Plan
	p.redactor.Public = []string{p.finding.Run.Scenario, plan.Target.Kind, plan.Workload.Topic}
	encoded, err := document.Line(plan)
	if err != nil {
		return err
	}
	p.redactor.LearnJSON(encoded)
	p.learnSettings(p.settings)
	if p.Baseline != nil {
		p.learnSettings(p.Baseline.Settings)
	}
	return nil
}

func (p *packer) learnSettings(settings []string) {
	for _, setting := range settings {
		path, value, _ := strings.Cut(setting, "=")
		key := path[strings.LastIndex(path, ".")+1:]
		p.learnYAML(key, []byte(value))
		if strings.Contains(value, " #") { // YAML takes the rest for a comment, but the reports quote it
			p.redactor.LearnVariable(key, value)
		}
	}
}

// learnYAML learns the secrets in the value of a key. It finds those that a --set argument has
// overridden, which the plan lacks.
func (p *packer) learnYAML(key string, source []byte) {
	p.redactor.LearnCommands(string(source))
	var root yaml.Node
	if yaml.Unmarshal(source, &root) != nil {
		p.redactor.LearnVariable(key, string(source))
		return
	}
	p.learnNode(key, &root)
}

func (p *packer) learnNode(key string, node *yaml.Node) {
	if node.Kind == yaml.ScalarNode && key != "" {
		p.redactor.LearnVariable(key, node.Value)
	}
	for i, child := range node.Content {
		if node.Kind != yaml.MappingNode {
			p.learnNode(key, child)
		} else if i%2 == 1 {
			p.learnNode(node.Content[i-1].Value, child)
		}
	}
}
