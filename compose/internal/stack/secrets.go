package stack

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"pestle/internal/secret"
)

// This file knows where a project keeps secrets, which its services may print.

// largestConfig is the size, in bytes, of the largest file that is read as configuration.
const largestConfig = secret.LargestFile

// KnownSecrets returns the secrets of the project, and those of this process's environment that the
// project has taken over.
func (c *Copy) KnownSecrets(ctx context.Context) []secret.Known {
	var finder, environment secret.Finder
	c.searchServices(ctx, &finder)
	for _, pair := range c.secretVariables(ctx) { // a build that fails may print them
		_, value, _ := strings.Cut(pair, "=")
		finder.AddFile(value)
	}
	environment.SearchEnvironment()
	environment.SearchEnvFiles(c.plan.Compose.Dir)
	for _, k := range environment.Known() {
		if slices.ContainsFunc(c.Selected, func(s *Service) bool { return s.mentions(k.Value) }) {
			finder.Add(k)
		}
	}
	return finder.Known()
}

// mentions reports whether a text is in the variables, the commands or the build of a service.
func (s *Service) mentions(text string) bool {
	return strings.Contains(fmt.Sprint(s.Environment, s.Entrypoint, s.Command, s.Healthcheck.Test, s.Build), text)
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

// digestCleaner returns what removes the secrets from a text that is to be hashed.
func (c *Copy) digestCleaner(ctx context.Context) *strings.Replacer {
	var finder secret.Finder
	c.searchServices(ctx, &finder)
	return finder.ForDigest(string(c.plan.Canonical()) + c.ServiceNames())
}

// ServiceNames returns the name and the image of each service, each after a space.
func (c *Copy) ServiceNames() (text string) {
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
				finder.SearchEnvFiles(m.Source)
			}
			if isSecret := i >= len(s.Volumes) && i < len(s.Volumes)+len(s.Secrets); isSecret {
				finder.AddFile(content)
			}
			finder.SearchFile(content)
		}
	}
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
