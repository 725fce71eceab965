package invariant

import (
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// OfStatistics checks that one snapshot of a broker's statistics is consistent. It returns
// the first violation, or nil.
//
//	commit          applied entries are committed and in the log; compacted entries are committed
//	in flight       a channel's count is the sum over its clients, and no client exceeds its RDY
//	conservation    queued + in flight + deferred does not exceed the unfinished messages
//	owner           a broker that leads a topic also leads the topic's group
//	deliveries      a client has not finished or requeued more messages than it was sent
//
// credit returns the highest RDY that a client ever sends. The highest is used because
// messages stay in flight when a client lowers its RDY.
func OfStatistics(s *step.Stats, credit func(client string) int64) *Breach {
	for i := range s.Groups {
		g := &s.Groups[i]
		if g.Applied > g.Commit || g.Applied > g.Last || g.First > g.Commit+1 {
			return violation(Statistics, "broker-%d, group %d: the log begins at %d, applied %d, commit %d, last %d",
				s.Node, g.Group, g.First, g.Applied, g.Commit, g.Last)
		}
	}
	for i := range s.Topics {
		t := &s.Topics[i]
		if t.Leads && !leadsGroup(s, t.Group) {
			return violation(Statistics, "broker-%d leads topic %s and not its group %d", s.Node, t.Name, t.Group)
		}
		for j := range t.Channels {
			if found := ofChannel(s, t, &t.Channels[j], credit); found != nil {
				return found
			}
		}
	}
	return nil
}

func leadsGroup(s *step.Stats, number uint32) bool {
	for i := range s.Groups {
		if g := &s.Groups[i]; g.Group == number {
			return g.Role == step.Leader
		}
	}
	return false
}

func ofChannel(s *step.Stats, t *step.TopicStats, ch *step.ChannelStats, credit func(string) int64) *Breach {
	wrong := func(what string) *Breach {
		return violation(Statistics, "broker-%d, topic %s, channel %s: %s: %d messages of %d, %d waiting, %d in flight, %d deferred, all below %d finished",
			s.Node, t.Name, ch.Name, what, ch.MessageCount, t.MessageCount, ch.Depth, ch.InFlight, ch.Deferred, ch.FinishedBelow)
	}
	held := ch.Depth + ch.InFlight + ch.Deferred
	switch {
	case ch.Depth < 0 || ch.InFlight < 0 || ch.Deferred < 0 || ch.FinishedBelow < 0:
		return wrong("a count is negative")
	case ch.MessageCount > t.MessageCount || ch.FinishedBelow > t.MessageCount:
		return wrong("it has more than its topic got")
	case held > ch.MessageCount || held > t.MessageCount-ch.FinishedBelow:
		return wrong("it holds more than it got and has not finished")
	}
	if !t.Leads {
		return nil // only the leader knows which messages are in flight
	}
	inFlight := int64(0)
	for i := range ch.Clients {
		c := &ch.Clients[i]
		inFlight += c.InFlight
		if c.InFlight > credit(c.ClientID) && c.State == int(nsq.StateSubscribed) {
			return wrong("client " + c.ClientID + " has more in flight than it was ever ready for")
		}
		if c.FinishCount+c.RequeueCount > c.MessageCount {
			return wrong("client " + c.ClientID + " answered more than it was sent")
		}
	}
	if inFlight != ch.InFlight {
		return wrong("its clients have another number in flight")
	}
	return nil
}
