package stack

import (
	"maps"
	"slices"
	"strconv"

	"pestle/scenarios"
)

// This file decides where the commands of compose.prepare run.

// Preparation is a command of compose.prepare.
type Preparation struct {
	scenarios.ServiceCommand
	Container string // the further container whose program it is, or "" if it runs in its service's own
}

// addPreparations adds a container for each command whose service is not running at its time. A
// service may be unable to start before its migration.
func (m *Model) addPreparations() {
	for i, command := range m.Source.Prepare {
		p := Preparation{ServiceCommand: command}
		at := slices.IndexFunc(m.Units, func(u Unit) bool { return u.Service == command.Service })
		if at >= 0 && !m.Units[at].RunsEarly() {
			process := m.Units[at].Process
			p.Container = "prepare." + strconv.Itoa(i+1) // no process has such a name
			maps.Copy(m.addContainer(m.Services[command.Service], p.Container, process), object{
				"entrypoint": command.Command[:1], "command": command.Command[1:],
				"network_mode": m.services[process].(object)["network_mode"], "stdin_open": false, "tty": false,
			})
		}
		m.Prepare = append(m.Prepare, p)
	}
}

// RunsEarly reports whether a container is running before the services that handle inputs start.
func (u Unit) RunsEarly() bool { return !u.Late && !u.Job && !u.SetsUp }
