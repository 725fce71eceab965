package process

import (
	"pestle/run/internal/sweep/fileops"
	"pestle/systems"
)

// TraceFiles says whether a broker's next starts report their file operations to the run's harness.
func (h *Host) TraceFiles(broker string, traced bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.children[broker]
	c.underTracer = nil
	if traced {
		c.underTracer = func(command systems.Command) systems.Command {
			return fileops.Traced(command, h.program, h.layout.Dir, broker)
		}
	}
}

// TraceSyncs makes a broker's next starts report only sync and syncfs to the run's harness.
func (h *Host) TraceSyncs(broker string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.children[broker].underTracer = func(command systems.Command) systems.Command {
		return fileops.TracedSyncs(command, h.program, h.layout.Dir, broker)
	}
}

// SyncDisk makes everything that a broker has written durable.
func (h *Host) SyncDisk(broker string) error { return h.volumeOf(broker).SyncFUSE() }
