package process

import (
	"slices"

	"pestle/run/driver"
	"pestle/scenarios"
)

var _ driver.Upgrader = (*Host)(nil)

// OwnProgram implements driver.Upgrader.
func (h *Host) OwnProgram() string { return h.program }

// UseTarget implements driver.Upgrader.
func (h *Host) UseTarget(broker string, t scenarios.Target) error {
	l := h.layout
	l.Plan.Target = t
	i := slices.IndexFunc(l.Processes, func(p scenarios.Process) bool { return p.Name == broker })
	command, err := l.Command(l.Processes[i], h.site)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.children[broker].Command = command
	return nil
}
