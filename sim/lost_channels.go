package sim

import (
	"cmp"
	"slices"

	"pestle/history"
)

// This file notices the channels that a broker has lost in a crash. Such a loss explains why a
// message that was sent after the restart never reached its channel.

// channelsBeforeCrash holds what a restarted broker must have once it has applied its log.
type channelsBeforeCrash struct {
	names   []string // the workload's channels that the broker knew
	logEnds uint64   // the last index of the recovered metadata log; 0 until it is known
}

// workloadChannels returns the channels of the workload's consumers that the broker knows.
func (b *broker) workloadChannels() (names []string) {
	topic := b.core.Meta.ByName[b.plan.Workload.Topic]
	if topic == nil {
		return nil
	}
	for _, known := range topic.Channels {
		for _, c := range b.plan.Workload.Consumers {
			if c.Channel == known.Name {
				names = append(names, known.Name)
				break
			}
		}
	}
	return names
}

// rememberChannels is called before a broker's memory is discarded.
func (b *broker) rememberChannels() {
	b.beforeCrash.logEnds = 0
	if b.ready && b.beforeCrash.names == nil {
		b.beforeCrash.names = b.workloadChannels()
	}
}

// traceLostChannels traces the channels that a restarted broker lacks, once it has applied the log
// that it recovered.
func (b *broker) traceLostChannels(now int64) {
	if !b.ready || b.beforeCrash.names == nil || groupsOf(b.core) == 0 {
		return
	}
	metadata := b.core.View(0)
	b.beforeCrash.logEnds = cmp.Or(b.beforeCrash.logEnds, metadata.Last)
	if metadata.Applied < b.beforeCrash.logEnds {
		return
	}
	recovered := b.workloadChannels()
	for _, name := range b.beforeCrash.names {
		if !slices.Contains(recovered, name) {
			b.traceMoment(now, b.name, history.Moment{Code: history.MomentChannelLost, Channel: name, What: "has lost the channel " + name}, name, 0)
		}
	}
	b.beforeCrash.names = nil
}
