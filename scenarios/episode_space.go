//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/systems/target"
)

// This file lists the episodes that a plan can have. It leaves out what makes no sense, what the world
// cannot inject, what the system does not promise to survive, and what the scenario omits.

// The fault groups of "faults: hazards".
const failoverGroup, crashGroup, diskGroup, connectionsGroup, volumeGroup = "failover", "crash", "disk", "connections", "volume"

func episodeGroups() []string {
	return []string{failoverGroup, crashGroup, diskGroup, connectionsGroup, volumeGroup}
}

// episodeSpace holds what decides whether a plan can have an episode.
type episodeSpace struct {
	target   Target
	injects  []faults.Kind // The kinds of fault that can hit the brokers.
	breaks   []faults.Kind // The kinds of fault that can hit the connections of the clients.
	delays   bool          // The workload delays messages.
	leftOut  []string      // The parts that the scenario omits or avoids.
	groups   []string      // The groups of episodes that the seed runs.
	thorough bool          // The scenario has "faults: hazards" or lists its episodes, and so also strikes a broker whose settings are unsafe.

	plainDisks bool // No episode impairs a disk, and no power loss has a model.
}

// episodeSpace returns the space of a plan with this workload, in the selected world.
func (s Scenario) episodeSpace(w Workload, groups []string) episodeSpace {
	x := episodeSpace{target: s.Target, leftOut: s.omittedParts, groups: groups, thorough: s.hasHazardFaults() || s.listsEpisodes()}
	x.delays = w.delaysMessages() && !x.isFragile(target.FragileDelay)
	kinds := append(without(blows(), NoBlow), faults.DiskWriteShort, faults.DiskFull, faults.FsyncError, faults.DiskReadError, faults.DiskSlow, faults.Partition)
	x.injects = slices.DeleteFunc(kinds, func(kind faults.Kind) bool { return !s.canHitBrokers(kind) })
	kinds = []faults.Kind{faults.Reset, faults.HalfOpen, faults.CutConnection, faults.Jam, faults.Clog}
	x.breaks = slices.DeleteFunc(kinds, func(kind faults.Kind) bool { return !s.canHitConnections(kind) })
	return x
}

// canHitConnections reports whether a kind of fault can hit the connections of the clients in the
// selected world. The proxy of an existing cluster needs no root.
func (s Scenario) canHitConnections(kind faults.Kind) bool {
	world := s.selectedWorld()
	lacksRoot := s.lacksRootIn(world) && !s.Target.Existing()
	return !lacksRoot && faultRunsIn(world, s.Target, kind) == nil
}

// canHitBrokers reports whether a kind of fault can hit every broker in the selected world.
func (s Scenario) canHitBrokers(kind faults.Kind) bool {
	world := s.selectedWorld()
	lacksRoot := !faults.BySignal(kind) && s.lacksRootIn(world)
	lacksCommand := externalRefusal(s.Target, faults.Fault{Kind: kind, Target: faults.Leader}) != ""
	return !lacksRoot && !lacksCommand && whyNotInjected(world, s.Target, s.permitsHolder(), kind) == ""
}

func (x episodeSpace) has(c target.Capability) bool {
	_, refused := x.target.Refuses("", c)
	return !refused
}

// seesLeader reports whether a fault can name the leader of a cluster.
func (x episodeSpace) seesLeader() bool { return clustered(x.target) && x.has(target.Leader) }

func (x episodeSpace) isFragile(f target.Fragility) bool { return x.target.WhyFragile(f) != "" }

// reliesOnReplicas reports whether the episodes cut the power of only one broker at a time.
func (x episodeSpace) reliesOnReplicas() bool {
	return whyNoBlackout(x.target) != "" || !x.thorough && lossyIn(x.target, target.Blackout) != ""
}

// list returns the episodes of the space. Their channels are not set.
func (x episodeSpace) list() (all []Episode) {
	impairing := slices.DeleteFunc(impairments(), func(impairment string) bool { return !x.allowsImpairment(impairment) })
	striking := slices.DeleteFunc(blows(), func(blow faults.Kind) bool { return !x.allowsBlow(blow) })
	struck, reliesOnReplicas := x.victims(), x.reliesOnReplicas()
	for _, impairment := range impairing {
		for _, queue := range queueStates() {
			if e := (Episode{Queue: queue, Impairment: impairment, Blow: NoBlow}); e.breaksConnections() && clustered(x.target) {
				all = append(all, e) // it has no victim, even in a cluster
			}
		}
	}
	for _, queue := range queueStates() {
		for _, impairment := range impairing {
			for _, blow := range striking {
				for _, moment := range moments() {
					for _, victim := range struck {
						all = append(all, Episode{Queue: queue, Impairment: impairment, Blow: blow, Moment: moment, Victim: victim})
					}
				}
			}
		}
	}
	if clustered(x.target) && x.allowsBlow(faults.Redeploy) {
		all = append(all, Episode{Queue: faults.Waiting, Blow: faults.Redeploy, Victim: victimEach})
	}
	return slices.DeleteFunc(all, func(e Episode) bool {
		addsNothing := e.Blow == faults.Redeploy && (e.Queue != faults.Waiting || e.hitsOneOfSeveral() || e.Victim == victimMajority)
		overtaxesReplicas := reliesOnReplicas && e.Blow == faults.PowerLoss && !e.sparesOtherReplicas()
		lacksDelays := e.Queue == faults.Delayed && !x.delays
		isCostly := e.Queue == faults.Large && (e.Impairment != "" || e.Moment != "" || x.target.Existing())
		return !e.makesSense() || overtaxesReplicas || lacksDelays || isCostly || addsNothing || !x.selects(e)
	})
}

func (x episodeSpace) victims() []string {
	switch n := x.target.Size(); {
	case n == 1:
		return []string{""}
	case !x.seesLeader():
		return []string{victimOne, victimAll}
	case majority(n) == n:
		return []string{victimLeader, victimFollower, victimAll}
	}
	return []string{victimLeader, victimFollower, victimMajority, victimAll}
}

func (x episodeSpace) allowsBlow(blow faults.Kind) bool {
	_, unsynced := x.target.CannotSync()
	losesInKill := x.isFragile(target.FragileKill) || !x.thorough && lossyIn(x.target, target.BrokerEnded) != ""
	losesInPowerLoss := losesInKill || unsynced || !x.thorough && lossyIn(x.target, target.PowerWasLost) != ""
	switch {
	case blow == faults.Kill && losesInKill, blow == faults.PowerLoss && losesInPowerLoss:
		return false
	case faults.IsStop(blow) && x.isFragile(target.FragileStop):
		return false
	}
	return blow == NoBlow || slices.Contains(x.injects, blow)
}

// restart returns the fault that restarts a broker. One that loses messages in any kill is stopped instead.
func (x episodeSpace) restart() faults.Kind {
	if x.allowsBlow(faults.Kill) {
		return faults.Kill
	}
	return faults.Stop
}

func (x episodeSpace) allowsImpairment(impairment string) bool {
	if x.plainDisks && (Episode{Impairment: impairment}).group() == diskGroup {
		return false
	}
	survivesExit := x.allowsBlow(faults.Kill) // a broker may exit at a disk error
	switch impairment {
	case failingWrites:
		return survivesExit && !x.isFragile(target.FragileWrite) && slices.Contains(x.injects, faults.DiskWriteShort)
	case failingSyncs:
		promisesSyncs := x.allowsBlow(faults.PowerLoss) && !x.reliesOnReplicas() && !x.isFragile(target.FragileSync)
		return promisesSyncs && slices.Contains(x.injects, faults.FsyncError)
	case failingReads:
		return slices.Contains(x.injects, faults.DiskReadError)
	case resetConnections, halfOpenConnections, stalledConnections, cutFrames:
		return len(without(x.faultsOfBreak(impairment), x.breaks...)) == 0
	case slowDisk:
		return slices.Contains(x.injects, faults.DiskSlow)
	case partitioned:
		return clustered(x.target) && x.has(target.PeerLinks) && slices.Contains(x.injects, faults.Partition)
	case laggingReplica:
		return x.seesLeader() && x.allowsImpairment(partitioned)
	}
	return true
}

// usableGroups lists the groups of the space that have an episode.
func (x episodeSpace) usableGroups() []string {
	all := x.list()
	return slices.DeleteFunc(slices.Clone(x.groups), func(group string) bool {
		return !slices.ContainsFunc(all, func(e Episode) bool { return e.group() == group })
	})
}

// needsRoot reports whether the process world can test a hazard of the space only as root.
func (x episodeSpace) needsRoot() bool {
	return x.allowsBlow(faults.PowerLoss) || x.allowsImpairment(failingWrites) || x.allowsImpairment(partitioned) ||
		x.allowsImpairment(resetConnections) && !x.target.Existing()
}

// selects reports whether the scenario's keys leave an episode in.
func (x episodeSpace) selects(e Episode) bool {
	return !e.hasPart(x.leftOut) && slices.Contains(x.groups, e.group())
}

// makesSense reports whether the parts of an episode fit together.
func (e Episode) makesSense() bool {
	needsImpairment := e.Moment == during || e.Moment == restartInside || e.Moment == justAfter
	needsRestart := e.Moment == restartInside || e.Moment == inRecovery || e.hasDiskErrors()
	isUnderWay := e.Queue == faults.Publishing || e.Queue == faults.Held
	switch {
	case e.Blow == faults.Redeploy || e.Victim == victimEach:
		return e.Blow == faults.Redeploy && e.Impairment == "" && e.Moment == ""
	case e.Blow == NoBlow && e.breaksConnections():
		return isUnderWay && e.Moment == "" && e.Victim == ""
	case e.Blow == NoBlow:
		return isUnderWay && e.Moment == "" && e.hasDiskErrors()
	case e.breaksConnections():
		return isUnderWay && e.Moment == during && e.Blow != faults.Pause
	case e.Impairment == failingReads:
		return e.Moment == restartInside && e.Blow != faults.Pause && e.Queue != faults.Empty
	case e.Impairment == "" && needsImpairment, e.Impairment != "" && e.Moment == "":
		return false
	case e.Blow == faults.Pause && (needsRestart || e.Queue == faults.Empty):
		return false
	case e.Queue == faults.Empty: // without messages, only a restart meets an impairment
		return e.Impairment == "" || e.Moment == restartInside && e.Impairment != laggingReplica
	}
	return true
}

func (e Episode) hasDiskErrors() bool {
	return e.Impairment == failingWrites || e.Impairment == failingSyncs
}

func (e Episode) breaksConnections() bool { return slices.Contains(connectionBreaks(), e.Impairment) }

func (e Episode) onlyBreaksConnections() bool { return e.Blow == NoBlow && e.breaksConnections() }

func (e Episode) cutsLinks() bool {
	return e.Impairment == partitioned || e.Impairment == laggingReplica
}

func (e Episode) hitsOneOfSeveral() bool {
	return e.Victim == victimLeader || e.Victim == victimFollower || e.Victim == victimOne
}

// sparesOtherReplicas reports whether the episode has one victim, and leaves the others up to date.
func (e Episode) sparesOtherReplicas() bool { return e.hitsOneOfSeveral() && !e.cutsLinks() }

// group returns the fault group of "faults: hazards" that an episode belongs to.
func (e Episode) group() string {
	switch {
	case e.Blow == faults.PowerLoss || e.Impairment != "" && !e.cutsLinks() && !e.breaksConnections():
		return diskGroup
	case e.breaksConnections():
		return connectionsGroup
	case e.Queue == faults.Large:
		return volumeGroup
	case e.cutsLinks() || e.hitsOneOfSeveral():
		return failoverGroup
	}
	return crashGroup
}

// delaysMessages reports whether the workload defers any publish, or requeues with a delay.
func (w Workload) delaysMessages() bool {
	return slices.ContainsFunc(w.Producers, func(p Producer) bool { return p.DeferPermille > 0 }) ||
		slices.ContainsFunc(w.Consumers, func(c Consumer) bool { return c.RequeuePermille > 0 && c.RequeueDelay >= millisecond })
}

// durableChannels lists the channels that keep their messages while no consumer is connected.
func (w Workload) durableChannels() []string {
	return slices.DeleteFunc(w.channels(), func(channel string) bool { return strings.HasSuffix(channel, Ephemeral) })
}

func (w Workload) producerNames() (names []string) {
	for _, p := range w.Producers {
		names = append(names, p.Name)
	}
	return names
}

func (w Workload) consumersOf(channels ...string) (names []string) {
	for _, c := range w.Consumers {
		if slices.Contains(channels, c.Channel) {
			names = append(names, c.Name)
		}
	}
	return names
}
