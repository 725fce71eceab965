package main

import (
	"path/filepath"

	"pestle/antithesis"
	"pestle/run/quiet"
)

// arguments returns the arguments for the root command. If the binary was invoked through a
// link named after the stop-faults command or an Antithesis command, it prepends the
// matching subcommand. A script that starts with "#!/pestle antithesis" runs the Antithesis
// command that it is named after.
func arguments(line []string) []string {
	name := filepath.Base(line[0])
	if name == quiet.LinkName {
		return append([]string{"stop-faults"}, line[1:]...)
	}
	for _, c := range antithesis.Commands() {
		if name == c.Name {
			return append([]string{"antithesis", name}, line[1:]...)
		}
		isScript := len(line) > 2 && line[1] == "antithesis" && filepath.Base(line[2]) == c.Name
		if isScript {
			return append([]string{"antithesis", c.Name}, line[3:]...)
		}
	}
	return line[1:]
}
