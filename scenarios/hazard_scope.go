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
		scope.Lacks = p.lacks(world, scope.Limits)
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
	scope.Lacks = p.lacks(world, scope.Limits)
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

// limitByWorld limits the hazards that the world or the client can never produce.
func (p Plan) limitByWorld(world string, limit limiter) {
	t := p.Target
	for _, need := range diskFaultsOfHazards() {
		limit(whyNotInjected(world, t, true, need.kind), need.hazards...)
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
}

// diskFault is a kind of fault with the hazards that need it.
type diskFault struct {
	kind    faults.Kind
	hazards []string
}

func diskFaultsOfHazards() []diskFault {
	return []diskFault{
		{faults.PowerLoss, hazardsOfPowerLoss()},
		{faults.DiskFull, []string{checker.HazardWriteError}},
		{faults.FsyncError, []string{checker.HazardSyncError}},
		{faults.DiskReadError, []string{checker.HazardReadError}},
	}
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
