package invariant

import (
	"fmt"

	"pestle/broker/step"
)

// These are the types on which the rules work. A caller outside the simulator knows the
// broker only by its HTTP API, and fills them from a /stats response.
type (
	// Snapshot is one broker's statistics at one instant.
	Snapshot = step.Stats
	// GroupSnapshot is the part of a Snapshot about one Raft group.
	GroupSnapshot = step.GroupStats
	// TopicSnapshot is the part of a Snapshot about one topic.
	TopicSnapshot = step.TopicStats
	// ChannelSnapshot is the part of a Snapshot about one channel.
	ChannelSnapshot = step.ChannelStats
	// ClientSnapshot is the part of a Snapshot about one consumer.
	ClientSnapshot = step.ClientStats
)

// LeaderRole is the Role of a GroupSnapshot that comes from the group's leader.
const LeaderRole = step.Leader

// Credit returns the highest RDY count that the client with the given ID ever sends. The
// highest count is the limit because messages stay in flight when a client lowers its RDY.
type Credit = func(client string) int64

// StatisticsRule is a rule that every snapshot of one broker's statistics (/stats) must
// satisfy. The simulator and the Antithesis test template check the same rules.
type StatisticsRule struct {
	// ID names the rule in Antithesis assertions. It must never change, because Antithesis
	// uses it to follow a property from one test run to the next.
	ID string

	// Check returns a description of the first violation in a snapshot, or "".
	Check func(s *step.Stats, credit Credit) string
}

// StatisticsRules returns all rules for a broker's statistics.
func StatisticsRules() []StatisticsRule {
	return []StatisticsRule{
		{"nothing is committed that is not in the log, nor applied that is not committed", eachGroup(indexesInOrder)},
		{"a consumer has no more in flight than it asked for", eachChannel(inFlightWithinCredit)},
		{"a channel holds no more than it was given", eachChannel(messagesConserved)},
		{"a channel that has finished everything holds nothing", eachChannel(finishedNotHeld)},
		{"every topic, and every channel of it, is there once", namesUnique},
		{"a log begins no later than it ends", eachGroup(onlyCommittedCompacted)},
		{"a topic's leader also leads the topic's Raft group", topicLeaderLeadsGroup},
		{"a consumer has not finished or requeued more messages than it received", eachChannel(responsesWithinDeliveries)},
	}
}

// OfStatistics checks a snapshot of a broker's statistics against all StatisticsRules. It
// returns the first violation, or nil.
func OfStatistics(s *step.Stats, credit Credit) *Breach {
	for _, rule := range StatisticsRules() {
		if problem := rule.Check(s, credit); problem != "" {
			return violation(Statistics, "broker-%d, %s", s.Node, problem)
		}
	}
	return nil
}

// eachGroup returns a check that applies check to every Raft group.
func eachGroup(check func(*step.GroupStats) string) func(*step.Stats, Credit) string {
	return func(s *step.Stats, _ Credit) string {
		for i := range s.Groups {
			g := &s.Groups[i]
			if problem := check(g); problem != "" {
				return fmt.Sprintf("group %d: %s (first=%d applied=%d commit=%d last=%d)", g.Group, problem, g.First, g.Applied, g.Commit, g.Last)
			}
		}
		return ""
	}
}

// eachChannel returns a check that applies check to every channel.
func eachChannel(check func(*step.TopicStats, *step.ChannelStats, Credit) string) func(*step.Stats, Credit) string {
	return func(s *step.Stats, credit Credit) string {
		for i := range s.Topics {
			t := &s.Topics[i]
			for j := range t.Channels {
				ch := &t.Channels[j]
				if problem := check(t, ch, credit); problem != "" {
					return fmt.Sprintf("topic %s, channel %s: %s (published=%d received=%d depth=%d in_flight=%d deferred=%d finished_below=%d)",
						t.Name, ch.Name, problem, t.MessageCount, ch.MessageCount, ch.Depth, ch.InFlight, ch.Deferred, ch.FinishedBelow)
				}
			}
		}
		return ""
	}
}

// indexesInOrder checks the order of a Raft group's log indexes. The commit index may
// exceed the last stored index, because a follower can learn of a commit before it stores
// the entry.
func indexesInOrder(g *step.GroupStats) string {
	switch {
	case g.Applied > g.Commit:
		return "an uncommitted entry was applied"
	case g.Applied > g.Last:
		return "the applied index is past the end of the log"
	}
	return ""
}

func onlyCommittedCompacted(g *step.GroupStats) string {
	if g.First > min(g.Commit, g.Last)+1 {
		return "the log was compacted past its last committed entry"
	}
	return ""
}

// inFlightWithinCredit checks that no client has more messages in flight than its RDY count
// allows. At the topic's leader, the messages that did not pass through the relay must also
// add up to the channel's count.
func inFlightWithinCredit(t *step.TopicStats, ch *step.ChannelStats, credit Credit) string {
	sum := int64(0)
	for i := range ch.Clients {
		c := &ch.Clients[i]
		sum += c.InFlight - c.Relayed
		if limit := credit(c.ClientID); c.InFlight > limit {
			return fmt.Sprintf("client %s has %d in flight, but its highest RDY is %d", c.ClientID, c.InFlight, limit)
		}
	}
	if t.Leads && sum+ch.Abandoned != ch.InFlight-ch.Relayed {
		return fmt.Sprintf("the clients' in-flight counts add up to %d, which differs from the channel's count", sum)
	}
	return ""
}

// unfinished returns the number of messages that a channel holds: queued, in flight or deferred.
func unfinished(ch *step.ChannelStats) int64 { return ch.Depth + ch.InFlight + ch.Deferred }

func messagesConserved(t *step.TopicStats, ch *step.ChannelStats, _ Credit) string {
	switch {
	case ch.Depth < 0 || ch.InFlight < 0 || ch.Deferred < 0 || ch.FinishedBelow < 0:
		return "a count is negative"
	case ch.MessageCount > t.MessageCount:
		return "the channel received more messages than were published"
	case unfinished(ch) > ch.MessageCount:
		return "the channel holds more messages than it received"
	}
	return ""
}

func finishedNotHeld(t *step.TopicStats, ch *step.ChannelStats, _ Credit) string {
	switch {
	case ch.FinishedBelow > t.MessageCount:
		return "the channel finished more messages than were published"
	case unfinished(ch) > t.MessageCount-ch.FinishedBelow:
		return "the channel holds more messages than are unfinished"
	}
	return ""
}

func namesUnique(s *step.Stats, _ Credit) string {
	seen := map[[2]string]bool{} // topic and channel; the channel is "" for the topic itself
	for i := range s.Topics {
		t := &s.Topics[i]
		if seen[[2]string{t.Name}] {
			return "topic " + t.Name + " is listed twice"
		}
		seen[[2]string{t.Name}] = true
		for j := range t.Channels {
			key := [2]string{t.Name, t.Channels[j].Name}
			if seen[key] {
				return "topic " + t.Name + ": channel " + key[1] + " is listed twice"
			}
			seen[key] = true
		}
	}
	return ""
}

func topicLeaderLeadsGroup(s *step.Stats, _ Credit) string {
	for i := range s.Topics {
		if t := &s.Topics[i]; t.Leads && !leadsGroup(s, t.Group) {
			return fmt.Sprintf("topic %s: the broker leads the topic but not its Raft group %d", t.Name, t.Group)
		}
	}
	return ""
}

func leadsGroup(s *step.Stats, number uint32) bool {
	for i := range s.Groups {
		if g := &s.Groups[i]; g.Group == number {
			return g.Role == step.Leader
		}
	}
	return false
}

func responsesWithinDeliveries(t *step.TopicStats, ch *step.ChannelStats, _ Credit) string {
	for i := range ch.Clients {
		if c := &ch.Clients[i]; t.Leads && c.FinishCount+c.RequeueCount > c.MessageCount {
			return fmt.Sprintf("client %s finished or requeued more messages than the %d it received", c.ClientID, c.MessageCount)
		}
	}
	return ""
}
