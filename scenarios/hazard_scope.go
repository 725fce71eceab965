//det:ring0

package scenarios

import (
	"cmp"
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/worlds"
	"pestle/systems/target"
)

// This file says which hazards apply to a plan, and which of those a gate policy's "all" does not
// require. The history alone decides which were tested.

// HazardScope returns the hazards that concern the plan in a world.
func (p Plan) HazardScope(world string) checker.HazardScope {
	t := p.Target
	if !testsBroker(t, p.Workload) {
		return checker.HazardScope{None: true}
	}
	scope := checker.HazardScope{Nodes: t.Size(), ClientProgram: p.HasClientProgram(), Redeployable: canRedeploy(t, p.Workload), Limits: map[string]string{}}
	limit := func(why string, hazards ...string) {
		for _, name := range hazards {
			if why != "" && scope.Limits[name] == "" && !slices.Contains(scope.Inapplicable, name) {
				scope.Limits[name] = why
			}
		}
	}
	if !canDelay(t, p.Workload.Client) {
		scope.Inapplicable = append(scope.Inapplicable, checker.HazardDelayedMessages)
	}
	if why := whyNoReplicaRead(t, p.Workload); why != "" {
		limit("The backlog cannot be read on each replica: "+why+".", checker.HazardReplicaRead)
	}
	if worlds.IsSimulated(world) { // it has every fault, and only Pestle's own broker
		if !p.Phases.ReadReplicas && t.Size() > 1 {
			limit("The scenario does not set phases.read_replicas, and the simulator compares the brokers' states itself.", checker.HazardReplicaRead)
		}
		p.limitByEpisodes(limit)
		return scope
	}
	scope.Independent = isIndependent(t)
	if scope.Independent {
		scope.Inapplicable = append(scope.Inapplicable, checker.HazardPartition, checker.HazardLeaderChange, checker.HazardReplicaRead)
	}
	if _, leaseless := t.Refuses("", target.Forget); leaseless {
		scope.Inapplicable = append(scope.Inapplicable, checker.HazardLeaseExpiry)
	}
	p.limitByDocumentation(limit)
	p.limitByWorld(world, limit)
	p.limitByEpisodes(limit)
	return scope
}

// limiter gives a reason to the hazards that have none yet. It ignores the reason "".
type limiter func(why string, hazards ...string)

// testsBroker reports whether a run judges its broker, and not an application of the user's.
func testsBroker(t Target, w Workload) bool {
	return !t.Absent() && !w.demands().IsUsers
}

// isIndependent reports whether the system's brokers never connect to each other.
func isIndependent(t Target) bool {
	r, refused := t.Refuses("", target.PeerLinks)
	return refused && r.Key == "target.kind"
}

// canDelay reports whether a client can defer a message, or requeue one with a delay.
func canDelay(t Target, client string) bool {
	_, noDeferral := t.Refuses(client, target.Defer)
	_, noRequeueDelay := t.Refuses(client, target.RequeueDelay)
	return !noDeferral || !noRequeueDelay
}

// withoutEpisode is the limit of a hazard that only an episode would be sure to test.
const withoutEpisode = "The plan's faults test it only by chance, if at all."

// limitByEpisodes limits the hazards that release 0.8.0 did not have, unless the plan has an episode
// for them. A gate that was green for a scenario then stays green.
func (p Plan) limitByEpisodes(limit limiter) {
	stopsOverBacklog := func(e Episode) bool {
		return e.Blow == faults.Stop && (e.Queue == faults.Waiting || e.Queue == faults.Held)
	}
	crashesOverDelay := func(e Episode) bool { return e.Queue == faults.Delayed && checker.IsCrash(string(e.Blow)) }
	if !slices.ContainsFunc(p.Episodes, stopsOverBacklog) {
		limit(withoutEpisode, checker.HazardGracefulStop)
	}
	if !slices.ContainsFunc(p.Episodes, crashesOverDelay) {
		limit(withoutEpisode, checker.HazardDelayedMessages)
	}
}

// hazardsOfPowerLoss lists the hazards that need a power loss.
func hazardsOfPowerLoss() []string {
	return []string{checker.HazardPowerLoss, checker.HazardClusterPowerLoss, checker.HazardDirectoryLoss, checker.HazardSyncError}
}

// limitByDocumentation limits the hazards that the vendor disclaims even for its recommended durable setup.
// A warning about an unsafe setting is no such disclaimer.
func (p Plan) limitByDocumentation(limit limiter) {
	t := p.Target
	ofCrash := append(hazardsOfPowerLoss(), checker.HazardNodeCrash, checker.HazardClusterCrash, checker.HazardWriteError, checker.HazardDelayedMessages)
	limit(t.WhyFragile(target.FragileKill), ofCrash...)
	limit(t.WhyFragile(target.FragileDirectory), checker.HazardDirectoryLoss)
	limit(t.WhyFragile(target.FragileWrite), checker.HazardWriteError)
	limit(t.WhyFragile(target.FragileSync), checker.HazardSyncError)
	limit(t.WhyFragile(target.FragileStop), checker.HazardGracefulStop, checker.HazardRedeploy)
	limit(t.WhyFragile(target.FragileDelay), checker.HazardDelayedMessages)
	limit(t.WhyFragile(target.FragileHandover), checker.HazardRedelivery)
	if r, unsynced := t.CannotSync(); unsynced {
		limit("This release loses messages in a power loss: "+r.Why+".", hazardsOfPowerLoss()...)
	}
	limit(whyNoBlackout(t), checker.HazardClusterPowerLoss, checker.HazardDirectoryLoss, checker.HazardSyncError)
	if t.Size() == 1 {
		limit(whyNoBlackout(t), checker.HazardPowerLoss)
	}
}

// lossyIn returns the sentences about a setting that loses messages in an outage and in no milder
// one, or "".
func lossyIn(t Target, outage target.Outage) string {
	if list := without(t.LossySettings(outage), t.LossySettings(outage-1)...); len(list) > 0 {
		return list[0]
	}
	return ""
}

// whyNoBlackout returns a sentence if the system relies on its replicas in place of syncs, or "". For such a
// system a single broker is an unsafe setting, unless a system file says otherwise.
func whyNoBlackout(t Target) string {
	if !clustered(t) && t.Description == nil {
		return ""
	}
	return cmp.Or(t.WhyFragile(target.FragileBlackout), lossyIn(t, target.Blackout))
}

// limitByWorld limits the hazards that the world, the way of testing or the client cannot produce.
func (p Plan) limitByWorld(world string, limit limiter) {
	t := p.Target
	if p.Files != nil {
		limit(whyNoSweptPowerLoss(t), checker.HazardPowerLoss)
		limit("The power loss of a sweep keeps the changes of directories.", checker.HazardDirectoryLoss)
		limit("After a failed sync, a sweep takes back the writes to that file, but cuts no power.", checker.HazardSyncError)
		limit("A sweep has no fault on a consumer, and waits for no lease.", checker.HazardRedelivery, checker.HazardLeaseExpiry)
		limit("A sweep has few messages, and breaks no connection.", checker.HazardLargeBacklog, checker.HazardConnectionLoss)
		limit("A sweep's failing reads do not count as this hazard.", checker.HazardReadError)
	}
	allowed := p.permitsHolder()
	limit(whyNotInjected(world, t, allowed, faults.PowerLoss), hazardsOfPowerLoss()...)
	limit(whyNotInjected(world, t, allowed, faults.DiskFull), checker.HazardWriteError)
	limit(whyNotInjected(world, t, allowed, faults.FsyncError), checker.HazardSyncError)
	limit(whyNotInjected(world, t, allowed, faults.DiskReadError), checker.HazardReadError)
	hasFlood := slices.ContainsFunc(p.Episodes, func(e Episode) bool { return e.Queue == faults.Large })
	if t.Existing() && !hasFlood {
		limit("An existing cluster gets a large backlog only from a listed episode.", checker.HazardLargeBacklog)
	}
	if hasHeldDisks(world, t) {
		p.limitByDiskFaults(limit)
	}
	if r, refused := t.Refuses("", target.PeerLinks); refused {
		limit("Pestle cannot cut the brokers off from each other: "+r.Why+".", checker.HazardPartition)
	}
	if r, refused := t.Refuses("", target.Leader); refused {
		limit("Pestle cannot see the leader: "+r.Why+".", checker.HazardLeaderChange)
	}
	if r, refused := t.Refuses(p.Workload.Client, target.Forget); refused {
		limit("No consumer can let a lease expire: "+r.Why+".", checker.HazardLeaseExpiry)
	}
	if slices.ContainsFunc(p.Omissions, isForLackOfRoot) {
		limit("Its faults need root.", append(hazardsOfPowerLoss(), checker.HazardWriteError, checker.HazardReadError, checker.HazardPartition, checker.HazardConnectionLoss)...)
	}
}

// limitByDiskFaults limits the hazards whose faults are in none of the plan's episodes. Containers could not
// produce them in release 0.8.0, so a gate that was green for a scenario with its own faults stays green.
func (p Plan) limitByDiskFaults(limit limiter) {
	unless := func(tests func(faults.Fault) bool, hazard string) {
		if !slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Episode > 0 && tests(f) }) {
			limit(withoutEpisode, hazard)
		}
	}
	failsWrites := func(f faults.Fault) bool { return f.Kind == faults.DiskFull || f.Kind == faults.DiskWriteShort }
	failsSyncs := func(f faults.Fault) bool { return f.Kind == faults.FsyncError }
	undoesDirectories := func(f faults.Fault) bool { return f.Model != "" }
	unless(failsWrites, checker.HazardWriteError)
	unless(failsSyncs, checker.HazardSyncError)
	unless(undoesDirectories, checker.HazardDirectoryLoss)
}

// whyNotInjected returns a sentence if a kind of fault cannot hit the target's brokers in a world,
// and "" if it can. allowed says whether compose.allow has power-loss.
func whyNotInjected(world string, t Target, allowed bool, kind faults.Kind) string {
	spec, _ := faults.Find(kind)
	switch {
	case t.Existing() && commandsFor(kind) == nil && !spec.ByProxy():
		return "Pestle cannot inject a " + string(kind) + " fault into an existing cluster."
	case kind == faults.PowerLoss && !allowed && hasHeldDisks(world, t):
		return "The scenario does not permit a power loss; " + allowPowerLoss + "."
	case faultRunsIn(world, t, kind) != nil:
		return "The " + world + " world cannot inject a " + string(kind) + " fault into these brokers."
	case storageFailsIn(world, t, allowed, kind) != nil:
		return "The scenario does not permit disk faults; " + allowPowerLoss + "."
	}
	return ""
}
