// Package memory watches brokers whose backlog lives in memory, and lowers the limits on that memory while an
// episode fills it. It never raises a limit above the setup's, and changes nothing unless it is asked to.
//
//	watch, err := memory.Find(ctx, memory.Brokers{System: system, Nodes: nodes, Topic: "orders"})
//	go watch.Run(ctx, report)
//	watch.Ask(run.LowerMemory)
package memory

import (
	"fmt"

	"pestle/run"
	"pestle/systems"
)

// room is how far a lowered limit is above the present use, in bytes.
const room = 32 << 20

// limits holds the limits on one broker's memory, in bytes. 0 means none.
type limits struct{ setting, container int64 }

// settingBinds reports whether the broker reaches its own limit before its container's.
func (l limits) settingBinds() bool {
	return l.setting > 0 && (l.container == 0 || l.setting < l.container)
}

func (l limits) tightest() int64 {
	if l.settingBinds() {
		return l.setting
	}
	return l.container
}

// loweredTo returns the limits of which the tightest is at most goal. Both fall by the same amount, because their
// distance decides whether the broker refuses a publish before it is killed.
func (l limits) loweredTo(goal int64) limits {
	cut := max(0, l.tightest()-goal)
	return limits{setting: max(0, l.setting-cut), container: max(0, l.container-cut)}
}

// at returns the limits of a stage. first is the use when the episode began, and used the present one.
//
// Pestle's consumers leave finished messages in the topic, so a broker that has once reached its own limit would
// refuse publishes for good. An episode therefore takes at most half of the memory that is free.
func (l limits) at(stage run.MemoryStage, first, used int64) limits {
	if stage == run.RestoreMemory {
		return l
	}
	goal := l.tightest()
	if l.settingBinds() {
		goal = first + (l.setting-first)/2
	}
	if stage == run.LowerMemory {
		goal = min(goal, used+room)
	}
	return l.loweredTo(goal)
}

// name returns a phrase for the tightest limit.
func (l limits) name(m systems.Memory) string {
	if l.settingBinds() {
		return m.Setting + " of " + describeSize(l.setting)
	}
	return "container's mem_limit of " + describeSize(l.container)
}

// describe returns a phrase for the tightest limit, and for what happens there.
func (l limits) describe(m systems.Memory) string {
	if l.settingBinds() {
		return "the " + l.name(m) + ", at which the broker " + m.AtLimit
	}
	return "the " + l.name(m) + ", at which the broker is killed"
}

func describeSize(bytes int64) string { return fmt.Sprintf("%d MiB", (bytes+1<<19)>>20) }
