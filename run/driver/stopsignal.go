package driver

import (
	"syscall"

	"pestle/systems"
)

// stopSignal returns the signal with which a fault stops a process gracefully. A broker that
// is still starting may ignore its system's own signal, so it gets SIGTERM.
func (l *runner) stopSignal(process string) syscall.Signal {
	system, ok := l.system.(systems.StopSignaler)
	if _, starting := l.probing[process]; !ok || starting || l.node(process).Name == "" {
		return syscall.SIGTERM
	}
	return system.StopSignal()
}
