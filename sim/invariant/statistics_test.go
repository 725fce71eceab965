package invariant_test

import (
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

// snapshot returns a leader's statistics for eight messages: three finished in order, one
// finished out of order, one queued, two in flight and one deferred.
func snapshot() *step.Stats {
	return &step.Stats{
		Node: 2,
		Groups: []step.GroupStats{
			{Group: 0, Role: step.Follower, First: 1, Commit: 3, Applied: 3, Last: 3},
			{Group: 1, Role: step.Leader, First: 5, Commit: 41, Applied: 41, Last: 42},
		},
		Topics: []step.TopicStats{{
			Name: "orders", Group: 1, Leads: true, MessageCount: 8,
			Channels: []step.ChannelStats{{
				Name: "billing", MessageCount: 8, FinishedBelow: 3, Depth: 1, InFlight: 2, Deferred: 1,
				Clients: []step.ClientStats{
					{ClientID: "c1", State: 3, Ready: 2, InFlight: 2, MessageCount: 7, FinishCount: 4, RequeueCount: 1},
					{ClientID: "c2", State: 3, Ready: 1},
				},
			}},
		}},
	}
}

// two returns a maximum RDY of 2 for every client.
func two(string) int64 { return 2 }

func TestOfStatistics(t *testing.T) {
	if found := invariant.OfStatistics(snapshot(), two); found != nil {
		t.Fatalf("a consistent snapshot: %s", found.Detail)
	}
	for name, c := range map[string]struct {
		corrupt func(s *step.Stats, ch *step.ChannelStats)
		want    string
	}{
		"applied past the log":        {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[1].Last = 40 }, "group 1: the applied index is past the end"},
		"applied past commit":         {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[0].Applied = 4 }, "group 0: an uncommitted entry"},
		"compacted past commit":       {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[1].First = 43 }, "group 1: the log was compacted"},
		"topic leader is a follower":  {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[1].Role = step.Follower }, "topic orders: the broker leads the topic but not its Raft group 1"},
		"negative depth":              {func(_ *step.Stats, ch *step.ChannelStats) { ch.Depth = -1 }, "negative"},
		"received too many":           {func(_ *step.Stats, ch *step.ChannelStats) { ch.MessageCount = 9 }, "received more messages than were published"},
		"finished too many":           {func(_ *step.Stats, ch *step.ChannelStats) { ch.FinishedBelow = 9 }, "finished more messages than were published"},
		"holds too many":              {func(_ *step.Stats, ch *step.ChannelStats) { ch.MessageCount = 3 }, "holds more messages than it received"},
		"holds finished messages":     {func(_ *step.Stats, ch *step.ChannelStats) { ch.Depth = 3 }, "holds more messages than are unfinished"},
		"all finished, two in flight": {func(_ *step.Stats, ch *step.ChannelStats) { ch.FinishedBelow, ch.Depth, ch.Deferred = 8, 0, 0 }, "holds more"},
		"in flight above RDY":         {func(_ *step.Stats, ch *step.ChannelStats) { ch.Clients[0].InFlight = 3 }, "c1 has 3 in flight"},
		"closing client above RDY":    {func(_ *step.Stats, ch *step.ChannelStats) { ch.Clients[0].State, ch.Clients[0].InFlight = 4, 3 }, "c1 has 3 in flight"},
		"in-flight counts disagree":   {func(_ *step.Stats, ch *step.ChannelStats) { ch.InFlight, ch.Depth = 1, 2 }, "add up to 2"},
		"too many responses":          {func(_ *step.Stats, ch *step.ChannelStats) { ch.Clients[0].MessageCount = 4 }, "c1 finished or requeued more"},
		"duplicate topic":             {func(s *step.Stats, _ *step.ChannelStats) { s.Topics = append(s.Topics, s.Topics[0]) }, "topic orders is listed twice"},
		"duplicate channel":           {func(s *step.Stats, ch *step.ChannelStats) { s.Topics[0].Channels = append(s.Topics[0].Channels, *ch) }, "channel billing is listed twice"},
	} {
		s := snapshot()
		c.corrupt(s, &s.Topics[0].Channels[0])
		if found := invariant.OfStatistics(s, two); found == nil || found.Name != invariant.Statistics || !strings.Contains(found.Detail, c.want) {
			t.Errorf("%s: %+v, want %q", name, found, c.want)
		}
	}
}

// A healthy follower's commit index can be ahead of the log that it has handed to storage.
func TestOfStatisticsAllowsCommitAheadOfStorage(t *testing.T) {
	s := snapshot()
	s.Groups[0].Commit = 9
	if found := invariant.OfStatistics(s, two); found != nil {
		t.Error(found.Detail)
	}
}

// Delivery counts are not checked on a broker that is not the leader.
func TestOfStatisticsElsewhere(t *testing.T) {
	s := snapshot()
	s.Groups[1].Role, s.Topics[0].Leads = step.Follower, false
	ch := &s.Topics[0].Channels[0]
	ch.InFlight, ch.Deferred, ch.Clients = 0, 0, nil
	if found := invariant.OfStatistics(s, two); found != nil {
		t.Error(found.Detail)
	}
}
