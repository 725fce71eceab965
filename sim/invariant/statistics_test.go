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
		t.Fatalf("a snapshot that fits together: %s", found.Detail)
	}
	for name, c := range map[string]struct {
		spoil func(s *step.Stats, ch *step.ChannelStats)
		want  string
	}{
		"applied behind the log": {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[1].Last = 40 }, "group 1"},
		"applied behind commit":  {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[0].Applied = 4 }, "group 0"},
		"a gap before the log":   {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[1].First = 43 }, "group 1"},
		"an owner without group": {func(s *step.Stats, _ *step.ChannelStats) { s.Groups[1].Role = step.Follower }, "leads topic orders and not its group 1"},
		"a negative depth":       {func(_ *step.Stats, ch *step.ChannelStats) { ch.Depth = -1 }, "negative"},
		"more than was sent":     {func(_ *step.Stats, ch *step.ChannelStats) { ch.MessageCount = 9 }, "more than its topic got"},
		"a floor above the end":  {func(_ *step.Stats, ch *step.ChannelStats) { ch.FinishedBelow = 9 }, "more than its topic got"},
		"more than is left":      {func(_ *step.Stats, ch *step.ChannelStats) { ch.Depth = 3 }, "it holds more than it got and has not finished"},
		"left behind the floor": {func(s *step.Stats, ch *step.ChannelStats) {
			ch.FinishedBelow, ch.Depth, ch.Deferred = 8, 0, 0
		}, "it holds more"},
		"more than ready":       {func(_ *step.Stats, ch *step.ChannelStats) { ch.Clients[0].InFlight = 3 }, "c1 has more in flight"},
		"of nobody":             {func(_ *step.Stats, ch *step.ChannelStats) { ch.InFlight, ch.Depth = 1, 2 }, "another number in flight"},
		"answers without cause": {func(_ *step.Stats, ch *step.ChannelStats) { ch.Clients[0].MessageCount = 4 }, "c1 answered more"},
	} {
		s := snapshot()
		c.spoil(s, &s.Topics[0].Channels[0])
		if found := invariant.OfStatistics(s, two); found == nil || found.Name != invariant.Statistics || !strings.Contains(found.Detail, c.want) {
			t.Errorf("%s: %+v, want %q", name, found, c.want)
		}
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
