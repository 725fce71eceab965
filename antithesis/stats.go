package antithesis

import (
	"context"

	"pestle/internal/brokerapi"
	"pestle/sim/invariant"
)

// stats fetches one broker's /stats and converts it to the type that package
// invariant checks. Of a group's roles, only that of leader is kept.
func (g *commandEnv) stats(ctx context.Context, broker string) (*invariant.Snapshot, error) {
	r, err := api(broker).Stats(ctx, brokerapi.StatsQuery{Clients: true})
	if err != nil {
		return nil, err
	}
	s := &invariant.Snapshot{Node: r.Node}
	for _, in := range r.Groups {
		group := invariant.GroupSnapshot{Group: in.Group, Term: in.Term, First: in.First, Commit: in.Commit, Applied: in.Applied, Last: in.Last}
		if in.Role == brokerapi.RoleLeader {
			group.Role = invariant.LeaderRole
		}
		s.Groups = append(s.Groups, group)
	}
	for _, in := range r.Topics {
		t := invariant.TopicSnapshot{Name: in.Name, Group: in.Group, Leads: in.Leads, Depth: in.Depth, MessageCount: in.MessageCount}
		for _, ch := range in.Channels {
			t.Channels = append(t.Channels, snapshotOf(ch))
		}
		s.Topics = append(s.Topics, t)
	}
	return s, nil
}

func snapshotOf(r brokerapi.Channel) invariant.ChannelSnapshot {
	ch := invariant.ChannelSnapshot{
		Name: r.Name, Depth: r.Depth, InFlight: r.InFlight, Relayed: r.Relayed, Deferred: r.Deferred,
		MessageCount: r.MessageCount, FinishedBelow: r.FinishedBelow,
	}
	for _, c := range r.Clients {
		ch.Clients = append(ch.Clients, invariant.ClientSnapshot{
			ClientID: c.ClientID, Ready: c.ReadyCount, InFlight: c.InFlightCount, Relayed: c.Relayed,
			MessageCount: c.MessageCount, FinishCount: c.FinishCount, RequeueCount: c.RequeueCount,
		})
	}
	return ch
}

// backlog returns the number of unfinished messages in each of the topic's channels, according
// to the leader with the highest term, and that term. It returns nil if no broker leads the topic.
func (g *commandEnv) backlog(ctx context.Context) (left map[string]int64, highest uint64) {
	for _, broker := range g.HTTP {
		s, err := api(broker).Stats(ctx, brokerapi.StatsQuery{Topic: topic})
		t, _ := s.Topic(topic)
		if err != nil || !t.Leads {
			continue
		}
		if term := brokerapi.FindGroup(s.Groups, t.Group).Term; left == nil || term > highest {
			left, highest = map[string]int64{}, term
			for _, c := range t.Channels {
				left[c.Name] = t.Depth + c.Unfinished()
			}
		}
	}
	return left, highest
}
