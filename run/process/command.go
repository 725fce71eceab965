package process

import (
	"os/exec"

	"pestle/run/driver"
)

var _ driver.CommandStarter = (*Host)(nil)

// StartCommand implements driver.CommandStarter. Only the children of the spawner's thread
// see the brokers' volumes.
func (h *Host) StartCommand(cmd *exec.Cmd) error { return h.spawner.do(cmd.Start) }
