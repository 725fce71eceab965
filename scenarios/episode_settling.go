//det:ring0

package scenarios

import (
	"slices"

	"pestle/faults"
	"pestle/history/random"
	"pestle/systems/target"
)

// This file says which messages a run settles after an episode, and how long that may take.

// longestChain is the most episodes that run before their messages are settled.
const longestChain = 3

// drawChains lets some episodes run right after each other, because a defect may need two restarts
// with little in between. An episode that tests a hazard is always settled.
func drawChains(list []drawnEpisode, r *random.Stream) {
	mayChain := func(e drawnEpisode) bool {
		return !e.needed && e.Blow != faults.None && !e.hasDiskErrors() && !e.Repairs()
	}
	length := 1
	for i := 1; i < len(list); i++ {
		if mayChain(list[i-1]) && mayChain(list[i]) && length < longestChain && r.Permille(700) {
			list[i-1].Details.Chained = true
			length++
		} else {
			length = 1
		}
	}
}

// KeptChannel returns the channel that keeps its backlog through the episodes, or "".
func (p Plan) KeptChannel() string {
	channels := p.Workload.durableChannels()
	isStruck := slices.ContainsFunc(p.Episodes, func(e Episode) bool { return e.Channel == keptChannel })
	if len(channels) < 2 || isStruck || !slices.Contains(channels, keptChannel) {
		return ""
	}
	return keptChannel
}

// SettledChannels lists the channels that must deliver every acknowledged message. There are none if the
// workload itself discards messages.
func (p Plan) SettledChannels() []string {
	load := p.Workload
	if load.AtMostOnce || len(load.Deeds) > 0 {
		return nil
	}
	return slices.DeleteFunc(load.durableChannels(), func(channel string) bool {
		return slices.ContainsFunc(load.Consumers, func(c Consumer) bool { return c.Channel == channel && c.Late > 0 })
	})
}

// ReturnWithin returns how long the broker may keep a message for a consumer that it has lost in an
// episode, in ns.
func (p Plan) ReturnWithin(e Episode) int64 {
	_, leaseless := p.Target.Refuses("", target.Lease)
	switch {
	case e.FreezesConsumer(): // the broker may keep choosing that consumer until it takes it for dead
		return p.Workload.MsgTimeout + deadPeerWithin
	case leaseless && e.breaksConnections():
		return deadPeerWithin
	case leaseless:
		return longestSession
	case e.breaksConnections(): // TCP may take as long again to resume
		return p.Workload.MsgTimeout + longestStall
	}
	return p.Workload.MsgTimeout
}

// SettlesDelays reports whether the run also waits for the messages that become due soon after the episode.
// Either they were its subject, or no restart has rebuilt the broker's timers.
func (e Episode) SettlesDelays() bool { return e.Queue == faults.Delayed || e.HasOnlyDiskErrors() }

// HasOnlyDiskErrors reports whether the episode's disk errors heal without a blow.
func (e Episode) HasOnlyDiskErrors() bool { return e.Blow == faults.None && e.hasDiskErrors() }

// FreezesConsumer reports whether the episode pauses a consumer until the others have taken over.
func (e Episode) FreezesConsumer() bool {
	return e.Victim == faults.VictimConsumer && e.Blow.Spec().Pauses
}

// KeepsConsumers reports whether the consumers of all channels take part in the episode, and none is killed.
func (e Episode) KeepsConsumers() bool {
	return e.Blow == faults.None && !e.Repairs() || e.breaksConnections()
}

// SettlesLeases reports whether the run also waits for the deliveries whose lease is still running after
// the episode. Without leases, a broker owes those as soon as their consumer is gone.
func (p Plan) SettlesLeases(e Episode) bool {
	_, leaseless := p.Target.Refuses("", target.Lease)
	return leaseless || e.holdsMessages() || e.Blow == faults.None && !e.Repairs()
}
