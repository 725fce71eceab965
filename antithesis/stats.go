package antithesis

import (
	"context"
	"net/http"
	"net/url"

	"pestle/sim/invariant"
)

// statsResponse holds the fields of a broker's /stats response that the commands use.
type statsResponse struct {
	Node   uint64 `json:"node"`
	Groups []struct {
		Group   uint32 `json:"group"`
		Role    string `json:"role"`
		Term    uint64 `json:"term"`
		First   uint64 `json:"first"`
		Commit  uint64 `json:"commit"`
		Applied uint64 `json:"applied"`
		Last    uint64 `json:"last"`
	} `json:"groups"`
	Topics []struct {
		Name         string            `json:"topic_name"`
		Group        uint32            `json:"group"`
		Leads        bool              `json:"leads"`
		Depth        int64             `json:"depth"`
		MessageCount int64             `json:"message_count"`
		Channels     []channelResponse `json:"channels"`
	} `json:"topics"`
}

type channelResponse struct {
	Name          string `json:"channel_name"`
	Depth         int64  `json:"depth"`
	InFlight      int64  `json:"in_flight_count"`
	Relayed       int64  `json:"relayed_count"`
	Deferred      int64  `json:"deferred_count"`
	MessageCount  int64  `json:"message_count"`
	FinishedBelow int64  `json:"finished_below"`
	Clients       []struct {
		ID           string `json:"client_id"`
		Ready        int64  `json:"ready_count"`
		InFlight     int64  `json:"in_flight_count"`
		Relayed      int64  `json:"relayed_count"`
		MessageCount int64  `json:"message_count"`
		FinishCount  int64  `json:"finish_count"`
		RequeueCount int64  `json:"requeue_count"`
	} `json:"clients"`
}

// stats fetches one broker's /stats and converts it to the type that package
// invariant checks. Of a group's roles, only that of leader is kept.
func (g *commandEnv) stats(ctx context.Context, broker string) (*invariant.Snapshot, error) {
	var r statsResponse
	if err := call(ctx, http.MethodGet, broker, "/stats", url.Values{"format": {"json"}, "include_mem": {"false"}}, &r); err != nil {
		return nil, err
	}
	s := &invariant.Snapshot{Node: r.Node}
	for _, in := range r.Groups {
		group := invariant.GroupSnapshot{Group: in.Group, Term: in.Term, First: in.First, Commit: in.Commit, Applied: in.Applied, Last: in.Last}
		if in.Role == invariant.LeaderRole.String() {
			group.Role = invariant.LeaderRole
		}
		s.Groups = append(s.Groups, group)
	}
	for _, in := range r.Topics {
		t := invariant.TopicSnapshot{Name: in.Name, Group: in.Group, Leads: in.Leads, Depth: in.Depth, MessageCount: in.MessageCount}
		for _, ch := range in.Channels {
			t.Channels = append(t.Channels, ch.convert())
		}
		s.Topics = append(s.Topics, t)
	}
	return s, nil
}

func (r channelResponse) convert() invariant.ChannelSnapshot {
	ch := invariant.ChannelSnapshot{
		Name: r.Name, Depth: r.Depth, InFlight: r.InFlight, Relayed: r.Relayed, Deferred: r.Deferred,
		MessageCount: r.MessageCount, FinishedBelow: r.FinishedBelow,
	}
	for _, c := range r.Clients {
		ch.Clients = append(ch.Clients, invariant.ClientSnapshot{
			ClientID: c.ID, Ready: c.Ready, InFlight: c.InFlight, Relayed: c.Relayed,
			MessageCount: c.MessageCount, FinishCount: c.FinishCount, RequeueCount: c.RequeueCount,
		})
	}
	return ch
}

// backlog returns the number of unfinished messages in each of the topic's channels, according
// to the leader with the highest term. It returns nil if no broker leads the topic.
func (g *commandEnv) backlog(ctx context.Context) map[string]int64 {
	var left map[string]int64
	var highest uint64
	for _, broker := range g.HTTP {
		s, err := g.stats(ctx, broker)
		if err != nil {
			continue
		}
		for _, t := range s.Topics {
			if t.Name != topic || !t.Leads {
				continue
			}
			if term := termOf(s, t.Group); left == nil || term > highest {
				left, highest = map[string]int64{}, term
				for _, c := range t.Channels {
					left[c.Name] = t.Depth + c.Depth + c.InFlight + c.Deferred
				}
			}
		}
	}
	return left
}

func termOf(s *invariant.Snapshot, group uint32) uint64 {
	for _, g := range s.Groups {
		if g.Group == group {
			return g.Term
		}
	}
	return 0
}
