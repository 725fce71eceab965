//det:ring0

package target

import (
	"maps"
	"slices"
	"strings"
)

// This file handles target.config.

// ConfigFile is a configuration file, with what it shows of its setup.
type ConfigFile struct {
	Config
	Kind     string
	Nodes    int    // 1, or 3 if the file belongs to a cluster
	WhyNodes string // a clause that gives the evidence
}

// Config is the owner's configuration file of the brokers, as it was when the scenario was read. It has
// no comments, and none of the settings that tie it to a machine.
type Config struct {
	Path       string            `json:"path"`                 // Absolute path of the file. The plan hash ignores its directory.
	Files      map[string]string `json:"files"`                // The texts of the file, under the last part of Path, and of those that it includes.
	Included   map[string]string `json:"included,omitempty"`   // The path of each further file, relative to the directory of Path, by its name in Files.
	Overridden []Override        `json:"overridden,omitempty"` // The settings that the texts lack.
	Notes      []string          `json:"notes,omitempty"`      // Sentences about what else differs from the owner's setup.
	Unseen     string            `json:"unseen,omitempty"`     // Why the file does not show how the owner's topics are stored, or "".
}

// Override is a setting of a configuration file that Pestle replaces or leaves out.
type Override struct {
	Key string `json:"key"`
	Why string `json:"why"` // What it ties the file to, such as "addresses".
}

// Name returns the last part of the file's path.
func (c Config) Name() string { return c.Path[strings.LastIndexAny(c.Path, `/\`)+1:] }

// Advice returns what to check if a broker does not start with the file, as sentences.
func (c Config) Advice() string {
	return "Check that this release accepts " + c.Path + ". Its settings have the same line numbers in the brokers' copies."
}

// Portable returns the configuration without the directory of its file. c may be nil.
func (c *Config) Portable() *Config {
	if c == nil {
		return nil
	}
	moved := *c
	moved.Path = c.Name()
	return &moved
}

// Overrides lists the overridden settings by their reason, as in "addresses: bind, port".
func (c Config) Overrides() (lines []string) {
	var reasons []string
	for _, o := range c.Overridden {
		if i := slices.Index(reasons, o.Why); i >= 0 {
			lines[i] += ", " + o.Key
		} else {
			reasons, lines = append(reasons, o.Why), append(lines, o.Why+": "+o.Key)
		}
	}
	return lines
}

// checkConfig returns the first key that does not suit target.config, and the reason.
func (t Target) checkConfig(k Kind) (key, why string) {
	if t.Config == nil {
		return "", ""
	}
	_, hasMain := t.Config.Files[t.Config.Name()]
	switch {
	case !k.TakesConfig:
		return "target.config", "does not apply to " + k.Name
	case t.ConfiguredElsewhere():
		return "target.config", "cannot be used with target.running, whose brokers have their configuration already; remove one of them"
	case !hasMain || slices.ContainsFunc(t.Config.names(), func(name string) bool { return strings.Contains(name, "/") }):
		return "target.config", "must have the text of its file, and only files without a directory"
	}
	return "", ""
}

func (c Config) names() []string { return slices.Sorted(maps.Keys(c.Files)) }
