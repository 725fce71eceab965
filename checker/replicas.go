package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
)

// replicaCopy is one broker's up-to-date copy of something, such as a partition at an offset.
type replicaCopy struct {
	t               int64
	broker, content string
	damage          excuseCause // Faults that have damaged the broker's stored data.
}

// replicaSet holds the copies that must be equal.
type replicaSet struct {
	of     string
	copies []replicaCopy
}

// recordReplica handles a note that describes a broker's copy.
func (p *invariants) recordReplica(broker int, e *history.Event) {
	if n := len(p.replicas); n == 0 || p.replicas[n-1].of != e.Pos { // The notes of one set are consecutive.
		p.replicas = append(p.replicas, replicaSet{of: strings.Clone(e.Pos)})
	}
	set := &p.replicas[len(p.replicas)-1]
	set.copies = append(set.copies, replicaCopy{e.T, strings.Clone(e.Target), strings.Clone(e.Text), p.run.onBrokers.since(broker, p.run.origin, dataDamaged)})
}

// compareReplicas checks the invariant same-state for real brokers. Damage to stored data
// excuses only the copy of the broker that it hit. A power loss excuses none, because
// replication exists to survive it.
func (p *invariants) compareReplicas(f *findings) {
	differ := func(copies []replicaCopy) bool {
		return slices.ContainsFunc(copies, func(c replicaCopy) bool { return c.content != copies[0].content })
	}
	for _, set := range p.replicas {
		intact := slices.DeleteFunc(slices.Clone(set.copies), func(c replicaCopy) bool { return c.damage != 0 })
		if !differ(intact) {
			f.excuse(dataDamaged.when(differ(set.copies)))
			continue
		}
		var states []string
		for _, c := range intact {
			states = append(states, c.broker+" has "+c.content)
		}
		t := intact[len(intact)-1].t
		f.add(Violation{T: t, Code: "same-state", Detail: fmt.Sprintf(
			"the brokers violated the invariant same-state at %s: the replicas of %s differ although the system considers them up to date: %s",
			p.run.at(t), set.of, strings.Join(states, "; "))})
	}
}
