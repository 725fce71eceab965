package process

import (
	"context"
	"time"

	"pestle/run/driver"
	"pestle/run/internal/sweep/fileops"
)

var (
	_ driver.FileTracer = (*Host)(nil)
	_ driver.DiskServer = (*Host)(nil)
)

// Pid implements driver.Host. It returns 0 for an external broker, and never a tracer.
func (h *Host) Pid(_ context.Context, process string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.children[process].pid()
}

// RootPid implements driver.FileTracer.
func (h *Host) RootPid(process string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if c := h.children[process]; c != nil && c.process != nil {
		return c.process.Pid
	}
	return 0
}

// MeterDisk implements driver.DiskServer.
func (h *Host) MeterDisk(_ context.Context, process string) (ran, waited time.Duration) {
	return h.volumes[process].MeterServer()
}

// pid returns the process that runs the child's command, or 0. c may be nil.
func (c *child) pid() int {
	if c == nil || c.process == nil {
		return 0
	}
	if c.commandPid == 0 {
		c.commandPid = fileops.BrokerPid(c.process.Pid)
	}
	return c.commandPid
}
