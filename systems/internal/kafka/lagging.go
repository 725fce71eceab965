package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"pestle/systems"
)

var _ systems.CatchUpReporter = (*System)(nil)

// Lagging implements systems.CatchUpReporter. It reads every member's view, so it also
// finds a broker whose metadata is stuck. The internal topics count as part of every
// topic, because consumers and transactions depend on them.
func (s *System) Lagging(ctx context.Context, members []systems.Node, topic string) (list []systems.Lag, err error) {
	views, errs := make([]metadata, len(members)), make([]error, len(members))
	var all sync.WaitGroup
	for i, n := range members {
		all.Go(func() { views[i], errs[i] = describe(ctx, s.direct(), n.TCP) })
	}
	all.Wait()
	if !slices.Contains(errs, nil) {
		return nil, errors.Join(errs...)
	}
	for i, n := range members {
		found := []systems.Lag{{Node: n.Name, Detail: fmt.Sprintf("it does not answer: %v", errs[i])}}
		if errs[i] == nil {
			found = s.lagsIn(views[i], n, members, topic)
		}
		for _, lag := range found {
			if !slices.ContainsFunc(list, func(l systems.Lag) bool { return l.Node == lag.Node }) {
				list = append(list, lag)
			}
		}
	}
	return list, nil
}

// lagsIn returns the replicas that are out of sync in the view m of one node.
func (s *System) lagsIn(m metadata, viewer systems.Node, members []systems.Node, topic string) (list []systems.Lag) {
	if _, exists := m.topic(topic); !exists {
		return []systems.Lag{{Node: viewer.Name, Detail: "its metadata does not have the topic " + topic}}
	}
	for _, name := range append([]string{topic}, m.names(true)...) {
		t, _ := m.topic(name)
		if s.wasDeleted(t) {
			return []systems.Lag{{Node: viewer.Name, Detail: "its metadata still has the deleted topic " + name}}
		}
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				if slices.Contains(p.ISR, id) && p.Leader >= 0 {
					continue
				}
				lag := systems.Lag{Detail: fmt.Sprintf("its replica of partition %d of %s is not in sync (leader %d, replicas %v, in sync %v)", p.Partition, name, p.Leader, p.Replicas, p.ISR)}
				if i := slices.IndexFunc(members, func(n systems.Node) bool { return s.idOf(m, n) == id }); i >= 0 {
					lag.Node = members[i].Name
				}
				list = append(list, lag)
			}
		}
	}
	return list
}
