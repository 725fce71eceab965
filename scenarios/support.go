//det:ring0

package scenarios

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file checks that the system under test supports a scenario or plan. A scenario is
// checked for everything that any seed could choose, so that errors do not depend on the
// seed. Plans are checked too, because they may be stored or built by hand: replay, shrink
// and campaign.Run refuse an unsupported plan, but pestle check still reads and checks a stored
// run that has one. If a client is nevertheless asked for something that it does not implement,
// it exits before the history records the operation, and the run is a harness error.

// ErrUnsupported means that a plan needs something that its system, its client or its
// external cluster does not support.
var ErrUnsupported = errors.New("the system under test does not support this plan")

// variants returns one copy of the target for each cluster size and each value of a
// setting. Combinations are not needed, because each setting limits the supported features
// on its own.
func (s Scenario) variants() (all []Target) {
	for _, nodes := range s.nodes {
		for nth := range s.choices() {
			all = append(all, s.withNodes(nodes).withSettings(func(string) int64 { return nth }).Target)
		}
	}
	return all
}

// refuses reports whether any seed can configure the system under test so that it lacks one
// of the capabilities.
func (s Scenario) refuses(needs ...target.Capability) (target.Refusal, bool) {
	for _, t := range s.variants() {
		if r, refused := t.Refuses(s.most.Client, needs...); refused {
			return r, true
		}
	}
	return target.Refusal{}, false
}

// supports reports whether the system under test has the capabilities with every seed.
func (s Scenario) supports(needs ...target.Capability) bool {
	_, refused := s.refuses(needs...)
	return !refused
}

// workloadSupported returns an error for the first client, workload key or feature that the
// target does not support.
func (s Scenario) workloadSupported() error {
	if why := clientRefusal(s.Target, s.most.Client); why != "" {
		return s.contradiction("workload.client", "is %s, %s", s.most.Client, why)
	}
	for _, path := range slices.Sorted(maps.Keys(s.file.Where)) {
		needs := target.Needs(form.Pattern(path))
		if len(needs) == 0 || s.switchedOff(path) || s.beyondClientProgram(path) || path == "workload.msg_timeout" && s.most.demands().HasService {
			continue
		}
		if r, refused := s.refuses(needs...); refused {
			return s.contradiction(path, "cannot be used with %s: %s%s", r.With, r.Why, switchOff(path))
		}
	}
	if path := "features." + maintenance; !s.switchedOff(path) && !slices.ContainsFunc(s.variants(), clustered) {
		return s.contradiction(path, "needs other brokers to take over leadership, but the target has only one broker: %s", s.moreBrokers())
	}
	return nil
}

// clientRefusal returns why a client cannot be used with the target, or "" if it can.
func clientRefusal(t Target, client string) string {
	kind, err := t.Describe()
	if err != nil || client == "" || client == target.ByCommand || slices.Contains(kind.Clients, client) {
		return ""
	}
	return "which does not support " + kind.Name
}

// switchedOff reports whether a key has a value that disables it, such as 0%.
func (s Scenario) switchedOff(path string) bool {
	switch path {
	case "workload.consume":
		return !s.most.ConsumeAfterChaos
	case "workload.defer":
		path += ".share"
	}
	return s.file.Span(path).Hi == 0
}

// switchOff returns advice on how to disable a feature, which also works for built-in
// scenarios.
func switchOff(path string) string {
	if !strings.HasPrefix(path, "features.") {
		return ""
	}
	return "; remove it, or use --set " + path + "=0%"
}

// moreBrokers returns advice on how to configure a cluster, or says that the system cannot
// have one.
func (s Scenario) moreBrokers() string {
	kind, _ := s.Target.Describe() // cannot fail: the kind was validated when the file was loaded
	switch {
	case slices.Max(kind.Nodes) == 1:
		return kind.Name + " supports only one broker"
	case s.hasKey("target.running"):
		return "list the other brokers under target.running"
	}
	return "set target.nodes"
}

// faultNeed is a capability that a fault requires of the system under test, with the
// scenario key that requires it.
type faultNeed struct {
	key, value string
	capability target.Capability
}

// faultNeeds lists the capabilities that a fault requires of the target. Faults that need
// none are injected from outside, in the same way for every system.
func faultNeeds(t Target, f faults.Fault) (needs []faultNeed) {
	switch f.Kind {
	case faults.Wipe:
		needs = append(needs, faultNeed{"kind", string(f.Kind), target.Wipe})
	case faults.Replace:
		needs = append(needs, faultNeed{"kind", string(f.Kind), target.Replace})
	}
	needs = append(needs, operationNeeds(f)...)
	for _, end := range [][2]string{{"target", f.Target}, {"peer", f.Peer}} {
		if c, selects := selectorNeed(end[1]); selects {
			needs = append(needs, faultNeed{end[0], end[1], c})
		}
	}
	spec, _ := faults.Find(f.Kind)
	shape, _ := faults.FindShape(f.Shape)
	switch {
	case spec.Among == faults.Broker:
		needs = append(needs, faultNeed{"kind", string(f.Kind), target.PeerLinks})
	case !isBroker(f.Target):
	case isBroker(f.Peer):
		needs = append(needs, faultNeed{"peer", f.Peer, target.PeerLinks})
	case shape.Brokers, f.Shape != "" && clustered(t) && !t.Existing():
		needs = append(needs, faultNeed{"shape", string(f.Shape), target.PeerLinks})
	}
	return needs
}

// selectorNeed reports whether a fault's target is a role such as "leader", and returns the
// capability needed to find the broker that has the role.
func selectorNeed(word string) (c target.Capability, selects bool) {
	if !faults.IsSelector(word) && word != anyFollower && word != allFollowers && word != anyMetadata {
		return "", false
	}
	if strings.HasPrefix(word, "metadata-") {
		return target.MetadataLeader, true
	}
	return target.Leader, true
}

// isBroker reports whether a fault target refers to one or more brokers.
func isBroker(word string) bool {
	role, _ := faults.TargetRole(word)
	return role == faults.Broker || word == anyBroker || slices.Contains(faults.ClusterWords(), word)
}

// needs lists the capabilities that the scenario's fault entry requires of target t.
func (f faultLine) needs(t Target) []faultNeed {
	return faultNeeds(t, faults.Fault{Kind: faults.Kind(f.kind), Target: f.target, Peer: f.peer, Shape: faults.Shape(f.shape), First: f.first, Then: f.then, Topic: f.admin.topic})
}

// lineSupported returns an error if the target does not support an item of the faults list
// whose chance is above 0%.
func (s Scenario) lineSupported(f faultLine) error {
	if f.chance == 0 || s.Target.Image != "" && s.leavesOutUnsupported(WorldDocker, f) {
		return nil
	}
	for _, need := range f.needs(s.Target) {
		if r, refused := s.refuses(need.capability); refused && !s.tolerates(f, need, r) {
			return s.contradiction(f.path+"."+need.key, "is %s, which cannot be used with %s: %s", need.value, r.With, r.Why)
		}
	}
	return nil
}

// tolerates reports whether to accept a fault that a broker setting makes ineffective. Such
// a fault only gets a warning if the setting is random and another value supports the
// fault. The same holds if the setting comes from --set and the fault from the file.
func (s Scenario) tolerates(f faultLine, need faultNeed, r target.Refusal) bool {
	if !bySetting(r) {
		return false
	}
	return s.fromCommandLine(r.Key) && !s.fromCommandLine(f.path) || slices.ContainsFunc(s.variants(), func(t Target) bool {
		_, refused := t.Refuses(s.most.Client, need.capability)
		return !refused
	})
}

func bySetting(r target.Refusal) bool { return strings.HasPrefix(r.Key, "target.settings.") }

// Supported returns an error that wraps ErrUnsupported if the plan asks for something that
// its target cannot carry out. Expand and RunsIn call it. Validate does not, so that a stored
// run of an earlier release can still be read and checked.
func (p Plan) Supported() error {
	if why := p.unsupported(); why != "" {
		return fmt.Errorf("%w: %s", ErrUnsupported, why)
	}
	return nil
}

func (p Plan) unsupported() string {
	t, client := p.Target, p.Workload.Client
	if why := clientRefusal(t, client); why != "" {
		return fmt.Sprintf("the client is %s, %s", client, why)
	}
	if r, one := t.OneChannel(); one && len(p.Workload.channels()) > 1 {
		return fmt.Sprintf("several channels cannot be used with %s: %s", r.With, r.Why)
	}
	if why := whyNoReplicaRead(t, p.Workload); why != "" && p.Phases.ReadReplicas {
		return "phases.read_replicas is set, but " + why
	}
	for _, need := range p.workloadNeeds() {
		if r, refused := t.Refuses(client, need.capability); refused {
			return fmt.Sprintf("%s cannot be used with %s: %s", need.field, r.With, r.Why)
		}
	}
	for _, f := range p.Faults {
		if o := p.siteIn("").obstacleTo(f, ofExistingCluster|ofCommands|ofSystem); o != nil {
			return fmt.Sprintf("fault %d: %s", f.Ref, o)
		}
	}
	return p.adminRefusal()
}

// planNeed is a capability that the target must have because of a field of the plan.
type planNeed struct {
	field      string // Field name in plan.json.
	capability target.Capability
}

// workloadNeeds lists what the plan needs of the target, apart from its faults.
func (p Plan) workloadNeeds() (needs []planNeed) {
	of := ""
	need := func(field string, asked bool, list ...target.Capability) {
		if !asked {
			return
		}
		for _, c := range list {
			needs = append(needs, planNeed{field + of, c})
		}
	}
	w := p.Workload
	need("keys", w.Keys > 0, target.Keys)
	need("target.knobs", p.Target.Knobs != nil, target.Tuning)
	need("simulation", p.Simulation.isSet(), target.Tuning)
	need("target.disk", p.Target.Disk != "", target.Tuning)
	need("target.level", p.Target.Level != 0, target.FeatureLevels)
	need("workload.side_topics", len(w.SideTopics) > 0, target.Tuning)
	need("workload.tenants", w.Tenants > 0, target.Tuning)
	need(valuesKey, w.Values.Keys > 0, target.Values)
	need(topicsKey, len(w.Topics) > 0, target.ManyTopics)
	need("workload.bursts", w.Bursts > 0, target.Tuning)
	need("workload.neighbours", w.Neighbours != target.Neighbours{}, target.OtherUsers)
	need("workload.consume_after_chaos", w.ConsumeAfterChaos, target.LateSubscriber)
	need("workload.late_channels", w.LateChannels, target.LateChannel)
	for _, d := range w.Deeds {
		leadership := d.Do == Drain || d.Do == Serve
		need("the operator's "+d.Do+" in workload.deeds", leadership, target.Maintenance)
		need("the operator's "+d.Do+" in workload.deeds", !leadership, target.Operate)
	}
	for _, x := range w.Producers {
		of = " of " + x.Name
		need("defer_permille", x.DeferPermille > 0, target.Defer)
		need("far_permille", x.FarPermille > 0, target.Defer)
		need("batch_permille", x.BatchPermille > 0, target.Batch)
		need("mistake_permille", x.MistakePermille > 0, target.BadPublish)
		need("aside_permille", x.AsidePermille > 0, target.OtherTopics)
		need("mute", x.Mute, target.NoHeartbeats)
	}
	for _, c := range w.Consumers {
		of = " of " + c.Name
		need("the ephemeral channel", strings.HasSuffix(c.Channel, Ephemeral), target.Ephemeral)
		need("requeue_permille", c.RequeuePermille > 0, target.Requeue)
		need("requeue_delay", c.RequeuePermille+c.LatePermille > 0 && c.RequeueDelay > 0, target.RequeueDelay)
		need("forget_permille", c.ForgetPermille > 0, target.Forget)
		need("touch_permille", c.TouchPermille > 0, target.Touch, target.Forget)
		need("late_permille", c.LatePermille > 0, target.Touch, target.Requeue)
		need("ready_every", c.ReadyEvery > 0, target.Credit)
		need("break_every", c.BreakEvery > 0, target.Credit, target.Unsubscribe)
		need("hang_up_permille", c.HangUpPermille > 0, target.HangUp)
		need("deaf_every", c.DeafEvery > 0, target.StallReads)
	}
	return needs
}
