package stack

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/secret"
	"pestle/scenarios"
)

// This file knows where a project keeps secrets, which its services may print.

// largestConfig is the size of the largest file that is searched for secrets.
const largestConfig = 256 << 10

// SecretValues returns the texts that must not be stored, the longest first. known lists further ones.
func (c *Copy) SecretValues(ctx context.Context, known ...string) []string {
	var finder secret.Finder
	finder.Add(known...)
	c.searchServices(ctx, &finder)
	for _, pair := range c.secretVariables(ctx) { // a build that fails may print them
		_, value, _ := strings.Cut(pair, "=")
		finder.Add(strings.Split(strings.TrimSpace(value), "\n")...)
	}
	for name, value := range c.plan.Compose.Env {
		finder.SearchVariable(name, value)
	}
	// The plan has the values of compose.env, but that does not make them ordinary words.
	source := *c.plan.Compose
	source.Env = nil
	plan := c.plan
	plan.Compose = &source
	return finder.Values(c.publicText(plan))
}

// secretVariables returns a NAME=VALUE pair for each secret that comes from a variable.
func (p *Project) secretVariables(ctx context.Context) (pairs []string) {
	for _, a := range p.Secrets {
		if a.Environment == "" {
			continue
		}
		if value, set := p.Variable(ctx, a.Environment); set {
			pairs = append(pairs, a.Environment+"="+value)
		}
	}
	return pairs
}

// secretsOfDigests returns the texts that digests leave out, the longest first.
func (c *Copy) secretsOfDigests(ctx context.Context) []string {
	finder := secret.Finder{ForDigest: true}
	c.searchServices(ctx, &finder)
	return finder.Values(c.publicText(c.plan))
}

// publicText returns the ordinary words of the project.
func (c *Copy) publicText(plan scenarios.Plan) string {
	text := string(plan.Canonical())
	for _, s := range c.Selected {
		text += " " + s.Name + " " + s.Image
	}
	return text
}

// searchServices shows a finder the variables, commands and files of the services.
func (c *Copy) searchServices(ctx context.Context, finder *secret.Finder) {
	for _, s := range c.Selected {
		for name, value := range s.Environment {
			finder.SearchVariable(name, value)
		}
		arguments, _ := s.Build["args"].(object)
		for name, value := range arguments {
			finder.SearchVariable(name, fmt.Sprint(value))
		}
		finder.SearchCommand(slices.Concat(s.Entrypoint, s.Command, s.Healthcheck.Test))
		for i, m := range c.mountsOf(s) {
			content := ""
			switch info, err := os.Stat(m.Source); {
			case m.Type == contentMount:
				content = m.Source
			case m.Type == variableMount:
				content, _ = c.Variable(ctx, m.Source)
			case err == nil && m.isFile() && info.Size() <= largestConfig:
				data, _ := os.ReadFile(m.Source) // copying the file reports the error
				content = string(data)
			case m.Type == bindMount:
				content = envFilesIn(m.Source)
			}
			if isSecret := i >= len(s.Volumes) && i < len(s.Volumes)+len(s.Secrets); isSecret {
				finder.Add(strings.Split(strings.TrimSpace(content), "\n")...)
			}
			finder.SearchFile(content)
		}
	}
}

// envFilesIn returns the text of a directory's env files, which a service may load by itself.
func envFilesIn(dir string) (text string) {
	entries, _ := os.ReadDir(dir) // copying the directory reports the errors
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && strings.Contains(entry.Name(), ".env") && info.Mode().IsRegular() && info.Size() <= largestConfig {
			data, _ := os.ReadFile(filepath.Join(dir, entry.Name()))
			text += string(data) + "\n"
		}
	}
	return text
}

// Credential returns the value of a variable that the scenario names. It comes from Pestle's own
// environment, the first broker's, the project's env files, the broker's configuration, or any
// other service.
func (c *Copy) Credential(ctx context.Context, name string) (string, error) {
	value := os.Getenv(name)
	if brokers := c.plan.Target.Running; value == "" && len(brokers) > 0 {
		value = c.Services[brokers[0].Service].Environment[name]
	}
	if value == "" {
		value, _ = c.Variable(ctx, name)
	}
	if value == "" {
		value = c.recognizedSecret(ctx, name)
	}
	for _, s := range c.Selected {
		value = cmp.Or(value, s.Environment[name])
	}
	if value == "" {
		return "", fmt.Errorf("the scenario names the variable %s, which is set neither in your environment, nor in that of a service, nor in an env file; set it", name)
	}
	return value, nil
}
