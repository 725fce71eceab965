package process

import (
	"fmt"

	"pestle/internal/setup"
)

// This file keeps brokers that run with their owner's file from the hosts and the paths that it names.
// Each has a network namespace without a route beyond the run's subnet, and all share a cell.

// HowToConfine says what a user can do where a Host cannot confine the brokers of target.config.
const HowToConfine = "Run Pestle as root (in a container, with --privileged), or set target.image."

// confines reports whether the brokers must be confined.
func (h *Host) confines() bool { return h.layout.Plan.Target.Config != nil }

// confine creates the brokers' cell. It refuses the run if that, or their network, is not to be had.
func (h *Host) confine() error {
	if !h.confines() {
		return nil
	}
	err := h.networkErr
	if err == nil {
		h.cell, err = h.spawner.makeCell(h.layout.Dir)
	}
	if err != nil {
		return setup.Error(setup.Target, fmt.Errorf("keep the brokers from the hosts and paths that %s names: %w", h.layout.Plan.Target.Config.Name(), err), HowToConfine)
	}
	return nil
}
