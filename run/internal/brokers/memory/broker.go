package memory

import (
	"context"
	"fmt"

	"pestle/run"
	"pestle/systems"
)

// stuckPolls is the number of polls with refusals at the setup's own limit after which a broker is taken to stay full.
const stuckPolls = 10

// broker is the state of one node.
type broker struct {
	Brokers
	node systems.Node

	latest        systems.Memory
	evictedBefore int64 // the count of the poll before the latest
	isFull        bool  // it has been reported as full in this episode
	refusing      int   // see stuckPolls

	own, set limits          // those of the setup, and those that are in force
	stage    run.MemoryStage // 0 while a change is incomplete
	firstUse int64           // when the episode began
}

func (b *broker) read(ctx context.Context) (systems.Memory, error) {
	return b.System.ReadMemory(ctx, b.node, b.Topic)
}

// compare reports what has happened since the latest poll. A count that has fallen shows a restart, which may
// explain a loss by itself. One answer may already count an eviction that only the next one shows in the topic.
func (b *broker) compare(now systems.Memory, report Reports) {
	evicted := now.Evicted > b.evictedBefore && now.Messages < b.latest.Messages
	refused := now.Refused > b.latest.Refused
	b.evictedBefore, b.latest = b.latest.Evicted, now
	if evicted {
		report.Evicted(b.node.Name)
	}
	if (evicted || refused) && !b.isFull {
		b.isFull = true
		report.Full(b.node.Name)
	}
	isAtOwnLimit := b.set == b.own && 10*now.Used >= 9*now.Limit
	switch {
	case !isAtOwnLimit:
		b.refusing = 0
	case refused:
		b.refusing++
	}
	if b.refusing == stuckPolls {
		b.refusing++
		report.Stuck(fmt.Errorf("%s refuses publishes at its %s, which is sound. But the test cannot go on, because Pestle's consumers leave "+
			"finished messages in the topic. Test a larger limit, which an episode lowers", b.node.Name, b.own.name(now)))
	}
}

// enter brings the limits to those of a stage.
func (b *broker) enter(ctx context.Context, stage run.MemoryStage) error {
	if stage == b.stage {
		return nil
	}
	if b.set == b.own && b.stage == run.RestoreMemory { // an episode begins
		b.own.setting, b.set.setting = b.latest.Limit, b.latest.Limit
		b.firstUse, b.isFull = b.latest.Used, false
	}
	wanted := b.own.at(stage, b.firstUse, b.latest.Used)
	// The container must never be the tighter limit in place of the setting.
	first, second := b.applySetting, b.applyContainer
	if stage == run.RestoreMemory {
		first, second = second, first
	}
	b.stage = 0 // until both have succeeded
	if err := first(ctx, wanted); err != nil {
		return err
	}
	if err := second(ctx, wanted); err != nil {
		return err
	}
	b.stage = stage
	return nil
}

// applySetting also sets the limit if a call without an answer may have changed it.
func (b *broker) applySetting(ctx context.Context, wanted limits) error {
	wasSet := wanted.setting == b.set.setting
	isInForce := wanted.setting == b.latest.Limit
	if wasSet && isInForce {
		return nil
	}
	if err := b.System.SetMemoryLimit(ctx, b.node, wanted.setting); err != nil {
		return err
	}
	b.set.setting = wanted.setting
	return nil
}

func (b *broker) applyContainer(ctx context.Context, wanted limits) error {
	if wanted.container == b.set.container {
		return nil
	}
	if err := b.Containers.SetMemoryLimit(ctx, b.node.Name, wanted.container); err != nil {
		return err
	}
	b.set.container = wanted.container
	return nil
}
