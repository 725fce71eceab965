//det:ring0

package scenarios

import (
	"cmp"
	"slices"

	"pestle/checker"
	"pestle/hazards"
	"pestle/systems/target"
)

// This file says which hazards apply to a plan, and which of those a gate policy's "all" does not
// require. The history alone decides which were tested.

// HazardScope returns the hazards that concern the plan in a world.
func (p Plan) HazardScope(world string) checker.HazardScope {
	if !testsBroker(p.Target, p.Workload) {
		return checker.HazardScope{None: true}
	}
	setup := p.hazardSetup()
	scope := checker.HazardScope{
		Nodes: setup.Brokers, Independent: setup.Independent, ClientProgram: p.HasClientProgram(), Project: testsProject(p.Target, p.Workload),
		SendsNoIDs: p.Target.RefusesIdempotence(p.Workload.Client) != "",
		Limits:     map[string]string{}, Lacks: map[string]checker.Lack{},
	}
	site := p.siteIn(world)
	for _, h := range hazards.All() {
		limit := site.limitOf(h, setup)
		switch {
		case h.Needs.Replicas && setup.Independent, h.Needs.Applies != nil && !h.Needs.Applies(setup):
			scope.Inapplicable = append(scope.Inapplicable, h.Name)
		case limit != "":
			scope.Limits[h.Name] = limit
		default:
			scope.Lacks[h.Name] = p.lackOf(h, site, setup)
		}
	}
	return scope
}

// hazardSetup returns the facts that the hazards ask about a plan.
func (p Plan) hazardSetup() hazards.Setup {
	t := p.Target
	whyNot := func(client string, c target.Capability) string {
		r, _ := t.Refuses(client, c)
		return r.Why
	}
	unsynced, _ := t.CannotSync()
	return hazards.Setup{
		Brokers:     t.Size(),
		Independent: isIndependent(t),
		Existing:    t.Existing(),
		Leases:      whyNot("", target.Forget) == "",
		Delays:      p.canUse(target.Defer) || p.canUse(target.RequeueDelay),

		SharesPartitions: p.canUse(target.Rebalance),
		BacklogInMemory:  t.KeepsBacklogInMemory(),

		Disclaims:  t.WhyFragile,
		NoSyncs:    unsynced.Why,
		NoBlackout: whyNoBlackout(t),

		NoFailover:    p.whyNoFailover(),
		NoCuts:        whyNot("", target.PeerLinks),
		NoLeader:      whyNot("", target.Leader),
		NoMajority:    t.WhyNoFailover(),
		NoForgetting:  whyNot(p.Workload.Client, target.Forget),
		NoReplicaRead: whyNoReplicaRead(t, p.Workload),

		AimsAtHazards:  slices.ContainsFunc(p.Omissions, func(o Omission) bool { return o.Name == OtherFaults }), // "faults: hazards" adds that
		ReadsReplicas:  p.Phases.ReadReplicas,
		DrainForDelays: p.drainForDelays(),
	}
}

// limitOf returns a sentence if the vendor disclaims a hazard, or no run at the site could test it. A warning
// about an unsafe setting is no such disclaimer.
func (s site) limitOf(h hazards.Hazard, setup hazards.Setup) (limit string) {
	if h.Needs.Limit != nil {
		limit = h.Needs.Limit(setup)
	}
	for _, kind := range h.Needs.Faults {
		o := s.obstacleTo(onAnyBroker(kind), ofExistingCluster|ofWorld)
		switch {
		case limit != "" || o == nil:
		case o.cause == ofExistingCluster:
			limit = "Pestle cannot inject a " + string(kind) + " fault into an existing cluster."
		default:
			limit = "The " + s.world + " world cannot inject a " + string(kind) + " fault into these brokers."
		}
	}
	return limit
}

// testsBroker reports whether a run judges its broker, and not an application of the user's.
func testsBroker(t Target, w Workload) bool {
	return !t.Absent() && !w.demands().IsUsers
}

// isIndependent reports whether the system's brokers never connect to each other.
func isIndependent(t Target) bool {
	r, refused := t.Refuses("", target.PeerLinks)
	return refused && r.Key == "target.kind"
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
	return cmp.Or(t.WhyFragile(hazards.FragileBlackout), lossyIn(t, target.Blackout))
}
