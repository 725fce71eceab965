//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
)

// missingCommands returns the scenario keys of the commands that an external broker needs
// for fault kind k but does not have.
func missingCommands(t Target, broker int, k faults.Kind) (keys []string) {
	n := t.Running[broker-1]
	has := map[string][]string{"start": n.Start, "kill": n.Kill, "stop": n.Stop, "pause": n.Pause, "resume": n.Resume}
	for _, name := range k.Spec().Commands {
		if len(has[name]) == 0 && n.Service == "" {
			keys = append(keys, "target.running."+strconv.Itoa(broker-1)+"."+name)
		}
	}
	return keys
}

// checkExternal rejects a scenario's fault that cannot be injected into an external
// cluster. An optional fault that only lacks a user-supplied command, such as kill, is
// skipped with a warning instead.
func (s Scenario) checkExternal(f faultLine) error {
	o := s.externalObstacle(f)
	if o == nil || f.chance == 0 || s.leavesOutFilePoint(WorldProcess, f) || s.isOptional(f) && o.cause == ofCommands {
		return nil
	}
	return s.contradiction(f.path+".kind", "is not supported: %s", o)
}

// externalObstacle returns what keeps an entry of the scenario's faults list from an external cluster, or nil.
func (s Scenario) externalObstacle(f faultLine) *obstacle {
	count := slices.ContainsFunc(f.params, func(p parameter) bool { return p.name == "count" })
	for _, target := range s.candidates(f.target) {
		one := faults.Fault{Kind: faults.Kind(f.kind), Target: target, Shape: faults.Shape(f.shape)}
		if count {
			one.Count = 1
		}
		if peers := s.candidates(f.peer); len(peers) > 0 {
			one.Peer = peers[0]
		}
		if o := s.siteIn(WorldProcess).obstacleTo(one, ofExistingCluster|ofCommands); o != nil {
			return o
		}
	}
	return nil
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
