package run

import (
	"slices"

	"pestle/faults"
	"pestle/workload"
)

// This file lets a large backlog grow until it has reached a limit on the brokers' memory. The host knows the
// limits, and reports the event MemoryLimited if there are any.

// MemoryStage says how the host is to set those limits.
type MemoryStage int

// Values of a MemoryStage, in the order in which an episode has them.
const (
	// SpareMemory keeps a part of the memory for the rest of the run.
	SpareMemory MemoryStage = iota + 1
	// LowerMemory brings the limits within the producers' reach.
	LowerMemory
	// RestoreMemory returns to the limits of the setup.
	RestoreMemory
)

// memoryFill is the state of an episode that fills the memory.
type memoryFill struct{ isFull, isRestored bool }

func (m *Machine) setMemory(stage MemoryStage) {
	if m.episodes.memoryIsLimited {
		m.do(Effect{Kind: SetMemory, Memory: stage})
	}
}

// spareMemory lowers the limits only if a later condition of the same step restores them.
func (m *Machine) spareMemory(later []faults.Condition) {
	restores := func(c faults.Condition) bool { return c.For == faults.Relieved }
	if slices.ContainsFunc(later, restores) {
		m.setMemory(SpareMemory)
	}
}

// fillMemory makes the producers send long messages until a broker is at its limit.
func (m *Machine) fillMemory() {
	if !m.episodes.memoryIsLimited || m.episodes.current.memory.isFull {
		return
	}
	m.setMemory(LowerMemory)
	m.tellForEpisode(m.clients(faults.Producer), Effect{Kind: RushLong, Count: mostFloodBytes / workload.LongSize})
}

// hasFilledMemory reports whether a broker is at its limit, or the producers will not bring it there.
func (m *Machine) hasFilledMemory(w *wait) bool {
	e := &m.episodes
	return !e.memoryIsLimited || e.current.memory.isFull || e.messages.Bytes()-w.bytes >= mostFloodBytes
}
