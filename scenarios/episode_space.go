//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/hazards"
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

	readsReplicas bool // The run compares the replicas after a repair.
	plainDisks    bool // No episode impairs a disk, and no power loss has a model.
}

// episodeSpace returns the space of a plan with this workload, in the selected world.
func (s Scenario) episodeSpace(w Workload, groups []string) episodeSpace {
	x := episodeSpace{target: s.Target, leftOut: s.omittedParts, groups: groups, thorough: s.hasHazardFaults() || s.listsEpisodes()}
	x.delays = w.delaysMessages() && !x.isFragile(hazards.FragileDelay)
	x.readsReplicas = s.asksToReadReplicas() && whyNoReplicaRead(s.Target, w) == ""
	site := s.siteIn(s.selectedWorld())
	kinds := append(without(faults.MainFaults(), faults.None), faults.DiskWriteShort, faults.DiskFull, faults.FsyncError, faults.DiskReadError, faults.DiskSlow, faults.Partition, faults.Clog)
	x.injects = slices.DeleteFunc(kinds, func(kind faults.Kind) bool {
		return site.obstacleTo(onAnyBroker(kind), ofWorld|ofExistingCluster|ofCommands|ofPermission|ofRoot) != nil
	})
	causes := ofWorld | ofRoot
	if s.Target.Existing() { // its proxy needs no root
		causes = ofWorld
	}
	kinds = []faults.Kind{faults.Reset, faults.HalfOpen, faults.CutConnection, faults.Jam, faults.Clog}
	x.breaks = slices.DeleteFunc(kinds, func(kind faults.Kind) bool { return site.obstacleTo(faults.Fault{Kind: kind}, causes) != nil })
	return x
}

func (x episodeSpace) has(c target.Capability) bool {
	_, refused := x.target.Refuses("", c)
	return !refused
}

// seesLeader reports whether a fault can name the leader of a cluster.
func (x episodeSpace) seesLeader() bool { return clustered(x.target) && x.has(target.Leader) }

func (x episodeSpace) isFragile(f hazards.Fragility) bool { return x.target.WhyFragile(f) != "" }

// reliesOnReplicas reports whether the episodes cut the power of only one broker at a time.
func (x episodeSpace) reliesOnReplicas() bool {
	return whyNoBlackout(x.target) != "" || !x.thorough && lossyIn(x.target, target.Blackout) != ""
}

// list returns the episodes of the space. Their channels are not set.
func (x episodeSpace) list() (all []Episode) {
	impairing, striking := x.drawnImpairments(), x.allowedBlows()
	struck, reliesOnReplicas := x.victims(), x.reliesOnReplicas()
	for _, impairment := range impairing {
		for _, queue := range queueStates() {
			if e := (Episode{Queue: queue, Impairment: impairment, Blow: faults.None}); e.breaksConnections() && clustered(x.target) {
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
	for _, blow := range striking {
		if clustered(x.target) && blow.Spec().NewContainer {
			all = append(all, Episode{Queue: faults.Waiting, Blow: blow, Victim: faults.VictimEach})
		}
	}
	return slices.DeleteFunc(all, func(e Episode) bool {
		blow := e.Blow.Spec()
		addsNothing := blow.NewContainer && (e.Queue != faults.Waiting || e.hitsOneOfSeveral() || e.Victim == faults.VictimMajority)
		overtaxesReplicas := reliesOnReplicas && blow.CutsPower && !e.sparesOtherReplicas()
		lacksDelays := e.Queue == faults.Delayed && !x.delays
		isCostly := e.Queue == faults.Large && (e.Impairment != "" || e.Moment != "" || x.target.Existing())
		return !e.makesSense() || overtaxesReplicas || lacksDelays || isCostly || addsNothing || !x.selects(e)
	})
}

// drawnImpairments lists the allowed impairments that a hazard needs, and those that only make others harder.
func (x episodeSpace) drawnImpairments() []string {
	wanted := []string{"", faults.SlowDisk, faults.LaggingReplica}
	for _, n := range x.ofHazards() {
		wanted = append(wanted, n.Impairment)
	}
	return slices.DeleteFunc(impairments(), func(impairment string) bool {
		return !slices.Contains(wanted, impairment) || !x.allowsImpairment(impairment)
	})
}

func (x episodeSpace) allowedBlows() []faults.Kind {
	return slices.DeleteFunc(faults.MainFaults(), func(blow faults.Kind) bool { return !x.allowsBlow(blow) })
}

func (x episodeSpace) victims() []string {
	switch n := x.target.Size(); {
	case n == 1:
		return []string{""}
	case !x.seesLeader():
		return []string{faults.VictimOne, faults.VictimAll}
	case majority(n) == n:
		return []string{faults.VictimLeader, faults.VictimFollower, faults.VictimAll}
	}
	return []string{faults.VictimLeader, faults.VictimFollower, faults.VictimMajority, faults.VictimAll}
}

func (x episodeSpace) allowsBlow(blow faults.Kind) bool {
	_, unsynced := x.target.CannotSync()
	losesInKill := x.isFragile(hazards.FragileKill) || !x.thorough && lossyIn(x.target, target.BrokerEnded) != ""
	losesInPowerLoss := losesInKill || unsynced || !x.thorough && lossyIn(x.target, target.PowerWasLost) != ""
	spec := blow.Spec()
	switch {
	case spec.Kills() && losesInKill, spec.CutsPower && losesInPowerLoss:
		return false
	case spec.Graceful && x.isFragile(hazards.FragileStop):
		return false
	}
	return blow == faults.None || slices.Contains(x.injects, blow)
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
	case faults.FailingWrites:
		return survivesExit && !x.isFragile(hazards.FragileWrite) && slices.Contains(x.injects, faults.DiskWriteShort)
	case faults.FailingSyncs:
		promisesSyncs := x.allowsBlow(faults.PowerLoss) && !x.reliesOnReplicas() && !x.isFragile(hazards.FragileSync)
		return promisesSyncs && slices.Contains(x.injects, faults.FsyncError)
	case faults.FailingReads:
		return slices.Contains(x.injects, faults.DiskReadError)
	case faults.ResetConnections, faults.HalfOpenConnections, faults.StalledConnections, faults.CutFrames:
		return len(without(x.faultsOfBreak(impairment), x.breaks...)) == 0
	case faults.SlowDisk:
		return slices.Contains(x.injects, faults.DiskSlow)
	case faults.Partitioned:
		return clustered(x.target) && x.has(target.PeerLinks) && slices.Contains(x.injects, faults.Partition)
	case faults.LaggingReplica:
		return x.seesLeader() && x.allowsImpairment(faults.Partitioned)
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
	return x.allowsBlow(faults.PowerLoss) || x.allowsImpairment(faults.FailingWrites) || x.allowsImpairment(faults.Partitioned) ||
		x.allowsImpairment(faults.ResetConnections) && !x.target.Existing()
}

// selects reports whether the scenario's keys leave an episode in.
func (x episodeSpace) selects(e Episode) bool {
	return !e.hasPart(x.leftOut) && slices.Contains(x.groups, e.group())
}

// makesSense reports whether the parts of an episode fit together.
func (e Episode) makesSense() bool {
	needsImpairment := e.Moment == faults.During || e.Moment == faults.RestartInside || e.Moment == faults.JustAfter
	needsRestart := e.Moment == faults.RestartInside || e.Moment == faults.InRecovery || e.hasDiskErrors()
	isUnderWay := e.Queue == faults.Publishing || e.Queue == faults.Held
	blow := e.Blow.Spec()
	switch {
	case e.Repairs() || e.hasPartOfRepair():
		return e.isWholeRepair()
	case blow.NewContainer || e.Victim == faults.VictimEach:
		return blow.NewContainer && e.Impairment == "" && e.Moment == ""
	case e.Blow == faults.None && e.breaksConnections():
		return isUnderWay && e.Moment == "" && e.Victim == ""
	case e.Blow == faults.None:
		return isUnderWay && e.Moment == "" && e.hasDiskErrors()
	case e.breaksConnections():
		return isUnderWay && e.Moment == faults.During && !blow.Pauses
	case e.Impairment == faults.FailingReads:
		return e.Moment == faults.RestartInside && !blow.Pauses && e.Queue != faults.Empty
	case e.Impairment == "" && needsImpairment, e.Impairment != "" && e.Moment == "":
		return false
	case blow.Pauses && (needsRestart || e.Queue == faults.Empty):
		return false
	case e.Queue == faults.Empty: // without messages, only a restart meets an impairment
		return e.Impairment == "" || e.Moment == faults.RestartInside && e.Impairment != faults.LaggingReplica
	}
	return true
}

func (e Episode) hasDiskErrors() bool {
	return e.Impairment == faults.FailingWrites || e.Impairment == faults.FailingSyncs
}

func (e Episode) breaksConnections() bool { return slices.Contains(connectionBreaks(), e.Impairment) }

func (e Episode) onlyBreaksConnections() bool { return e.Blow == faults.None && e.breaksConnections() }

func (e Episode) cutsLinks() bool {
	return e.Impairment == faults.Partitioned || e.Impairment == faults.LaggingReplica || e.Repairs()
}

func (e Episode) hitsOneOfSeveral() bool {
	return e.Victim == faults.VictimLeader || e.Victim == faults.VictimFollower || e.Victim == faults.VictimOne
}

// sparesOtherReplicas reports whether the episode has one victim, and leaves the others up to date.
func (e Episode) sparesOtherReplicas() bool { return e.hitsOneOfSeveral() && !e.cutsLinks() }

// group returns the fault group of "faults: hazards" that an episode belongs to.
func (e Episode) group() string {
	switch {
	case e.Blow.Spec().CutsPower || e.Moment == faults.InSlowRepair || e.Impairment != "" && !e.cutsLinks() && !e.breaksConnections():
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
