//det:ring0

package scenarios

import (
	"fmt"
	"strings"

	"pestle/systems/target"
)

// This file handles the key target.config.

const configKey = "target.config"

// Loaded holds the content of the files that a scenario names, so that later edits cannot change it.
type Loaded struct {
	System *target.Description `json:"system,omitempty"` // of target.file, or nil
	Config *target.Config      `json:"config,omitempty"` // of target.config, or nil
}

// Loaded returns the content of the files that the scenario names.
func (s Scenario) Loaded() Loaded { return Loaded{s.Target.Description, s.Target.Config} }

// ConfigLines returns lines for people that say how a test differs from the owner's file. c may be nil.
func ConfigLines(c *target.Config) (lines []string) {
	if c == nil {
		return nil
	}
	for _, line := range c.Overrides() {
		lines = append(lines, "overrides "+line)
	}
	for _, note := range c.Notes {
		lines = append(lines, "note      "+note)
	}
	return lines
}

// draftForConfig turns a system's starter scenario into one for an owner's file. It keeps the workload.
// The phases are left to their defaults, because the starter's count on Pestle's own timeouts.
func draftForConfig(file target.ConfigFile, name, path, starter string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Tests the settings of your configuration file, which each run reads anew.\n#\n")
	fmt.Fprintf(&b, "#   pestle plan %s.yaml --seed 1       show the plan, and what Pestle overrides\n", name)
	fmt.Fprintf(&b, "#   pestle run %s.yaml --seed 1..5     run five seeds, one after the other\n#\n", name)
	fmt.Fprintf(&b, "# docs/guides/brokers.md explains the test.\nname: %q\n\n", name)
	fmt.Fprintf(&b, "target:\n  kind: %s\n  config: %q\n", file.Kind, path)
	fmt.Fprintf(&b, "  nodes: %d # 1 or 3; %s\n", file.Nodes, file.WhyNodes)
	b.WriteString("  # image: YOUR_IMAGE   # in place of the installed release; its power losses need --set compose.allow=power-loss\n\n")
	_, workload, _ := strings.Cut(starter, "\nworkload:\n")
	workload, _, _ = strings.Cut(workload, "\n\n")
	return b.String() + "workload:\n" + workload + "\n\nfaults: hazards\n"
}
