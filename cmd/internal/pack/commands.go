package pack

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/internal/rundir"
)

// This file lists the commands and variables of the packed plan, for review.

// commandKeys are the keys of a plan that hold a command line or variables.
var commandKeys = strings.Fields("command prepare list run heal start kill stop pause resume client flags env headers")

// packedCommands returns the distinct commands and variables of the redacted plan.
func (p *packer) packedCommands() []string {
	var plan any
	_ = json.Unmarshal(p.files[rundir.PlanName], &plan) // a plan that was left out has no commands
	return slices.Compact(slices.Sorted(slices.Values(commandsIn(plan, false))))
}

func commandsIn(value any, isCommand bool) (lines []string) {
	var words []string
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if text, ok := value[key].(string); ok {
				words = append(words, key+"="+format.Quoted(text))
			}
			lines = append(lines, commandsIn(value[key], slices.Contains(commandKeys, key))...)
		}
	case []any:
		for _, item := range value {
			if text, ok := item.(string); ok {
				words = append(words, format.Quoted(text))
			}
			lines = append(lines, commandsIn(item, false)...)
		}
	}
	if isCommand && words != nil {
		lines = append(lines, strings.Join(words, " "))
	}
	return lines
}
