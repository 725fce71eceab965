//det:ring0

package scenarios

import (
	"slices"

	"pestle/faults"
	"pestle/hazards"
	"pestle/systems/target"
)

// This file writes the episodes in which a member of a consumer group goes away, and joins again.

// takeOverWithin bounds the wait for the other members. A client program may have Kafka's default session of 45 s,
// which starts anew with a new coordinator.
const takeOverWithin = 90 * second

// heldInRebalance is the number of held messages that most likely include some of each member's partitions.
const heldInRebalance = 16

// Rebalances reports whether the episode takes a member out of its group until the others have taken over, and
// then lets it join again.
func (e Episode) Rebalances() bool { return e.Victim == faults.VictimMember }

// StrikesConsumer reports whether the episode's main fault hits a consumer.
func (e Episode) StrikesConsumer() bool { return e.Victim == faults.VictimConsumer || e.Rebalances() }

func strikesMember(n hazards.Episode) bool { return slices.Contains(n.Victims, faults.VictimMember) }

func rebalanceOn(channel string, blow faults.Kind, newCoordinator bool) Episode {
	return Episode{Queue: faults.Held, Blow: blow, Victim: faults.VictimMember, Channel: channel, Details: EpisodeDetails{NewCoordinator: newCoordinator}}
}

// rebalancesOf returns the episodes of a seed that strike a member. Consecutive seeds take turns with the
// variants, each of which replaces the episode that has its main fault.
func (x episodeSpace) rebalancesOf(seed uint64) []hazards.Episode {
	all, _ := splitBy(x.ofHazards(), strikesMember)
	needs, variants := splitBy(all, func(n hazards.Episode) bool { return n.Seeds == hazards.Always })
	failsOver := slices.Contains(x.groups, failoverGroup) && !slices.Contains(x.leftOut, string(faults.Pause))
	if len(variants) == 0 || !x.thorough || !failsOver {
		return needs
	}
	variant := inTurn(variants, seed)
	needs = slices.DeleteFunc(needs, func(n hazards.Episode) bool { return slices.Equal(n.MainFaults, variant.MainFaults) })
	return append(needs, variant)
}

// writeDrawnRebalances adds the episodes of rebalancesOf, if the channel has consumers that can take over.
func (w *stepWriter) writeDrawnRebalances(channel string) {
	for _, n := range w.space.rebalancesOf(w.plan.Seed) {
		e := rebalanceOn(channel, n.MainFaults[0], n.MovesCoordinator)
		if len(w.plan.Workload.consumersOf(channel)) > 1 && !e.hasAnyOf(w.space.leftOut) {
			w.writeRebalance(e)
			w.at += faults.Clearance
		}
	}
}

// writeRebalance adds one episode. Its victim returns once the others hold messages again, so that its join
// takes a partition with unfinished messages.
func (w *stepWriter) writeRebalance(e Episode) {
	w.begin(drawnEpisode{e, recipe{needed: w.space.thorough}}, nil)
	takenOver := when(faults.TakenOver, 0, takeOverWithin)
	held := when(faults.Held, w.mostHeld(), w.stateWithin())
	w.await(held)
	if e.Details.NewCoordinator {
		until := []faults.Condition{when(faults.Steps, 1, stepWithin), takenOver}
		w.add(faults.Fault{Kind: faults.Pause, For: takeOverWithin, Until: until}, faults.ChannelLeader)
	}
	until := []faults.Condition{takenOver, held}
	w.add(faults.Fault{Kind: e.Blow, For: takeOverWithin, Until: until}, w.plan.Workload.consumersOf(e.Channel)[0])
}

// whyNoRebalance is whyNotListed for an episode that strikes a member.
func (s Scenario) whyNoRebalance(x episodeSpace, e Episode) (key, why string) {
	refusal, refused := s.refuses(target.Rebalance)
	isMembersFault := slices.Contains([]faults.Kind{faults.Stop, faults.Kill, faults.Pause}, e.Blow)
	switch {
	case refused:
		return "victim", "is member, which cannot be used with " + refusal.With + ": " + refusal.Why
	case !isMembersFault || e != rebalanceOn(e.Channel, e.Blow, e.Details.NewCoordinator):
		return "victim", "is member; write {blow: stop, victim: member} or the same with a kill or a pause, to which only channel and new_coordinator can be added"
	case len(s.most.consumersOf(e.Channel)) < 2 || !slices.Contains(s.most.durableChannels(), e.Channel):
		return "victim", "is member, but the workload has no channel " + e.Channel + " with several consumers; add one"
	case e.Details.NewCoordinator && !x.seesLeader():
		return "new_coordinator", "needs a cluster; remove it"
	}
	return "", ""
}
