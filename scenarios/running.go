//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
)

// commandsFor names the commands of a broker that runs already which carry a fault
// out, and end it.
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

// lacks lists which of these commands a broker does not have, as keys.
func lacks(t Target, broker int, k faults.Kind) (keys []string) {
	n := t.Running[broker-1]
	has := map[string][]string{"start": n.Start, "kill": n.Kill, "stop": n.Stop, "pause": n.Pause, "resume": n.Resume}
	for _, name := range commandsFor(k) {
		if len(has[name]) == 0 {
			keys = append(keys, "target.running."+strconv.Itoa(broker-1)+"."+name)
		}
	}
	return keys
}

// onRunning says why a fault cannot be on a cluster that runs already, as a clause,
// or "". Pestle has its clients, the way between them and the brokers, and the
// commands that it was given.
func onRunning(t Target, f faults.Fault) string {
	if len(t.Running) == 0 {
		return ""
	}
	if t.Address != "" {
		return "but the broker at target.address gets no faults"
	}
	role, _ := faults.TargetRole(f.Target)
	peer, _ := faults.TargetRole(f.Peer)
	form, _ := faults.FindShape(f.Shape)
	spec, _ := faults.Find(f.Kind)
	switch {
	case form.Brokers, role == faults.Broker && peer == faults.Broker:
		return "which is between the brokers; those of target.running reach one another without Pestle"
	case role != faults.Broker || spec.ByProxy():
		return ""
	case commandsFor(f.Kind) == nil || f.Count > 0:
		return "which Pestle cannot do to the brokers of target.running"
	}
	var missing []string
	for broker := range t.Running {
		if faults.IsSelector(f.Target) || f.Target == BrokerName(broker+1) {
			missing = append(missing, lacks(t, broker+1, f.Kind)...)
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return "which takes " + strings.Join(missing, " and ") + ": a program with its arguments"
}

// runningFits refuses a line that a running cluster cannot be given. A line with a chance
// that only lacks commands is left out of the plans instead, and Notes says so.
func (s Scenario) runningFits(f faultLine) error {
	why := s.runningAllows(f)
	if why == "" || f.chance == 0 || s.leftToChance(f) && s.withEveryCommand().runningAllows(f) == "" {
		return nil
	}
	return s.contradiction(f.path+".kind", "is %s, %s", f.kind, why)
}

// withEveryCommand returns the scenario as if each running broker had all its commands.
func (s Scenario) withEveryCommand() Scenario {
	some := []string{"command"}
	s.Target.Running = slices.Clone(s.Target.Running)
	for i := range s.Target.Running {
		n := &s.Target.Running[i]
		n.Start, n.Kill, n.Stop, n.Pause, n.Resume = some, some, some, some, some
	}
	return s
}

// runningAllows says why a line cannot be on a cluster that runs already, or "".
func (s Scenario) runningAllows(f faultLine) string {
	count := slices.ContainsFunc(f.params, func(p parameter) bool { return p.name == "count" })
	for _, target := range s.candidates(f.target) {
		one := faults.Fault{Kind: faults.Kind(f.kind), Target: target, Shape: faults.Shape(f.shape)}
		if count {
			one.Count = 1
		}
		if peers := s.candidates(f.peer); len(peers) > 0 {
			one.Peer = peers[0]
		}
		if why := onRunning(s.Target, one); why != "" {
			return why
		}
	}
	return ""
}

// writeRunning tells of the brokers that run already, and of what they are spared.
func writeRunning(b *strings.Builder, t Target) {
	for i, n := range t.Running {
		fmt.Fprintf(b, "          %s runs at %s", BrokerName(i+1), n.Address)
		if t.Address != "" {
			b.WriteString(", and gets no faults\n")
			continue
		}
		var spared []string
		for _, k := range []faults.Kind{faults.Kill, faults.Stop, faults.Pause} {
			if missing := lacks(t, i+1, k); len(missing) > 0 {
				spared = append(spared, fmt.Sprintf("no %s without %s", k, strings.Join(missing, " and ")))
			}
		}
		if len(spared) > 0 {
			b.WriteString("; " + strings.Join(spared, ", "))
		}
		b.WriteByte('\n')
	}
}

// topicMark is between the name of a topic and what makes it that of one run.
const topicMark = "-pestle-"

// Apart gives the topic a name that nobody has on a cluster that runs already, neither its
// owner nor another run of the plan. run is different each time, and short. With
// target.address the topic keeps the name that the scenario gives it.
func (p Plan) Apart(run string) Plan {
	if p.Target.Address != "" {
		return p
	}
	name := p.together().Workload.Topic
	p.Workload.Topic = name[:min(len(name), maxName-len(topicMark)-len(run))] + topicMark + run
	return p
}

// together takes that back.
func (p Plan) together() Plan {
	if len(p.Target.Running) > 0 && p.Target.Address == "" {
		p.Workload.Topic, _, _ = strings.Cut(p.Workload.Topic, topicMark)
	}
	return p
}
