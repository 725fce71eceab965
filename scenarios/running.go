//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
)

// commandsFor returns the names of the commands that inject and heal a fault on an external
// broker.
func commandsFor(k faults.Kind) []string {
	switch k {
	case faults.Kill:
		return []string{"kill", "start"}
	case faults.Stop:
		return []string{"stop", "start"}
	case faults.Pause:
		return []string{"pause", "resume"}
	}
	return nil
}

// missingCommands returns the scenario keys of the commands that an external broker needs
// for fault kind k but does not have.
func missingCommands(t Target, broker int, k faults.Kind) (keys []string) {
	n := t.Running[broker-1]
	has := map[string][]string{"start": n.Start, "kill": n.Kill, "stop": n.Stop, "pause": n.Pause, "resume": n.Resume}
	for _, name := range commandsFor(k) {
		if len(has[name]) == 0 && n.Service == "" {
			keys = append(keys, "target.running."+strconv.Itoa(broker-1)+"."+name)
		}
	}
	return keys
}

// externalRefusal returns a clause that explains why f cannot be injected into an external
// cluster, or "" if it can. Pestle controls only its own clients, the proxy in front of the
// brokers, and the commands in the scenario.
func externalRefusal(t Target, f faults.Fault) string {
	if !t.Existing() {
		return ""
	}
	role, _ := faults.TargetRole(f.Target)
	peer, _ := faults.TargetRole(f.Peer)
	form, _ := faults.FindShape(f.Shape)
	spec, _ := faults.Find(f.Kind)
	switch {
	case form.Brokers, role == faults.Broker && peer == faults.Broker:
		return "which affects traffic between brokers, and with target.running that traffic does not pass through Pestle's proxy"
	case role != faults.Broker || spec.ByProxy() || faults.IsAdmin(f.Kind) || f.Kind == faults.Command:
		return ""
	case commandsFor(f.Kind) == nil || f.Count > 0:
		return "which Pestle cannot inject into the brokers of target.running"
	}
	var missing []string
	for broker := range t.Running {
		if faults.IsSelector(f.Target) || f.Target == BrokerName(broker+1) {
			missing = append(missing, missingCommands(t, broker+1, f.Kind)...)
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return "which requires " + strings.Join(missing, " and ") + "; write each command as a list of the program and its arguments"
}

// checkExternal rejects a scenario's fault that cannot be injected into an external
// cluster. An optional fault that only lacks a user-supplied command, such as kill, is
// skipped with a warning instead.
func (s Scenario) checkExternal(f faultLine) error {
	why := s.externalLineRefusal(f)
	if why == "" || f.chance == 0 || s.leavesOutFilePoint(WorldProcess, f) || s.isOptional(f) && s.withEveryCommand().externalLineRefusal(f) == "" {
		return nil
	}
	return s.contradiction(f.path+".kind", "is %s, %s", f.kind, why)
}

// withEveryCommand returns the scenario as if the user had supplied every control command
// (start, kill and so on) for each external broker.
func (s Scenario) withEveryCommand() Scenario {
	some := []string{"command"}
	s.Target.Running = slices.Clone(s.Target.Running)
	for i := range s.Target.Running {
		n := &s.Target.Running[i]
		n.Start, n.Kill, n.Stop, n.Pause, n.Resume = some, some, some, some, some
	}
	return s
}

// externalLineRefusal returns why an entry of the scenario's faults list cannot run on an
// external cluster, or "" if it can.
func (s Scenario) externalLineRefusal(f faultLine) string {
	count := slices.ContainsFunc(f.params, func(p parameter) bool { return p.name == "count" })
	for _, target := range s.candidates(f.target) {
		one := faults.Fault{Kind: faults.Kind(f.kind), Target: target, Shape: faults.Shape(f.shape)}
		if count {
			one.Count = 1
		}
		if peers := s.candidates(f.peer); len(peers) > 0 {
			one.Peer = peers[0]
		}
		if why := externalRefusal(s.Target, one); why != "" {
			return why
		}
	}
	return ""
}

// writeRunning prints each external broker's address and the faults for which it has no
// commands.
func writeRunning(b *strings.Builder, t Target) {
	for i, n := range t.Running {
		fmt.Fprintf(b, "          %s runs at %s", BrokerName(i+1), n.Address)
		if n.Service != "" {
			b.WriteString(", as the service " + n.Service)
		}
		var spared []string
		for _, k := range []faults.Kind{faults.Kill, faults.Stop, faults.Pause} {
			if missing := missingCommands(t, i+1, k); len(missing) > 0 {
				spared = append(spared, fmt.Sprintf("no %s without %s", k, strings.Join(missing, " and ")))
			}
		}
		if len(spared) > 0 {
			b.WriteString("; " + strings.Join(spared, ", "))
		}
		b.WriteByte('\n')
	}
}

// topicMark separates a topic name from the suffix that makes it unique to one run.
const topicMark = "-pestle-"

// Apart returns the plan with the given suffix appended to its topic name, so that the
// topic is unique on an external cluster. The suffix must be short and unique.
func (p Plan) Apart(run string) Plan {
	if p.Target.InProject() {
		return p
	}
	name := p.withoutRunSuffix().Workload.Topic
	p.Workload.Topic = name[:min(len(name), maxName-len(topicMark)-len(run))] + topicMark + run
	return p
}

// withoutRunSuffix returns the plan without the per-run topic suffix that Plan.Apart adds.
func (p Plan) withoutRunSuffix() Plan {
	if p.Target.Existing() {
		p.Workload.Topic, _, _ = strings.Cut(p.Workload.Topic, topicMark)
	}
	return p
}
