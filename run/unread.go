package run

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

// This file decides whether a run adds a channel that nobody reads. In a queue, only such a channel
// still has the messages from the time of the faults when the replicas are read. It has no consumer,
// so it changes no delivery, and the drain does not wait for it.

const (
	// unreadChannel sorts before the usual names, because RabbitMQ's last queue gives the topic's leader.
	unreadChannel = "_unread"

	// Beyond these totals, reading the channel on each replica would take more than a few seconds.
	mostUnreadMessages = 50_000
	mostUnreadBytes    = 64 << 20
)

// mayAddUnreadChannel reports whether the plan needs that channel, and works as before with it.
func mayAddUnreadChannel(plan scenarios.Plan) bool {
	kind, _ := plan.Target.Describe() // the plan was validated
	switch {
	case !kind.ReadsUnreadChannel || !slices.ContainsFunc(plan.Faults, faults.Fault.OnBroker):
		return false
	case plan.Target.Existing(): // the backlog would outlast the run
		return false
	case slices.Contains(plan.Properties, checker.BoundedMemory) || slices.Contains(plan.Properties, checker.BoundedStorage):
		return false
	case !scenarios.Own(plan.Target) && slices.ContainsFunc(plan.Faults, movesReplicas): // they move only the plan's channels
		return false
	}
	return suitsUnreadChannel(plan.Workload) && fitsUnreadChannel(plan)
}

func movesReplicas(f faults.Fault) bool {
	spec, _ := faults.Find(f.Kind)
	onlyRestarts := f.Kind == faults.RollingRestart || f.Kind == faults.Upgrade
	return spec.Loses() || faults.IsOperation(f.Kind) && !onlyRestarts
}

// suitsUnreadChannel reports whether the topic always has a lasting channel, and no operator changes
// it. A topic without a channel keeps its messages for the first one, which would then get none.
func suitsUnreadChannel(load scenarios.Workload) bool {
	lasts := func(c scenarios.Consumer) bool {
		return c.Late == 0 && !strings.HasSuffix(c.Channel, scenarios.Ephemeral)
	}
	hasChannelFromStart := slices.ContainsFunc(load.Consumers, lasts) && !load.ConsumeAfterChaos
	nameIsFree := !slices.Contains(load.Channels(), unreadChannel)
	return hasChannelFromStart && nameIsFree && len(load.Deeds) == 0
}

func fitsUnreadChannel(plan scenarios.Plan) bool {
	var messages, bytes int64
	for _, p := range plan.Workload.Producers {
		n := plan.PlannedChaos() / max(p.Interval, 1)
		messages += n
		bytes += min(n, mostUnreadMessages) * int64(p.MinSize+p.MaxSize) / 2
	}
	return messages <= mostUnreadMessages && bytes <= mostUnreadBytes
}
