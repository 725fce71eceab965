package main

import (
	"path/filepath"

	"pestle/antithesis"
	"pestle/run/quiet"
)

// arguments returns the arguments for the root command. If the binary was invoked through a
// link named after the stop-faults command or an Antithesis command, it prepends the
// matching subcommand.
func arguments(line []string) []string {
	name := filepath.Base(line[0])
	if name == quiet.LinkName {
		return append([]string{"stop-faults"}, line[1:]...)
	}
	for _, c := range antithesis.Commands() {
		if name == c.Name {
			return append([]string{"antithesis", name}, line[1:]...)
		}
	}
	return line[1:]
}
