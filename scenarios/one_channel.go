//det:ring0

package scenarios

import (
	"slices"

	"pestle/checker"
	"pestle/systems/target"
)

// This file handles settings with which a topic can have only one channel, such as a work
// queue. A scenario with several channels may draw such a setting, or get it from --set. The
// seed then picks one of the channels, and the plan leaves the others out.

// oneChannelLimit reports whether some seed has to leave channels out, and why.
func (s Scenario) oneChannelLimit() (r target.Refusal, limited bool) {
	if len(s.most.channels()) > 1 {
		for _, t := range s.variants() {
			if r, limited = t.OneChannel(); limited {
				break
			}
		}
	}
	return r, limited
}

// checkOneChannel returns an error if the file asks for channels that no seed can have.
func (s Scenario) checkOneChannel() error {
	r, limited := s.oneChannelLimit()
	if !limited {
		return nil
	}
	drawn := slices.ContainsFunc(s.variants(), func(t Target) bool {
		_, one := t.OneChannel()
		return !one
	})
	if !drawn && !s.fromCommandLine(r.Key) {
		return s.contradiction("workload.channels", "has %d channels, which cannot be used with %s: %s; keep one channel", len(s.most.channels()), r.With, r.Why)
	}
	return nil
}

// oneChannelNotes warns if --set makes the plans leave channels out.
func (s Scenario) oneChannelNotes() []string {
	r, limited := s.oneChannelLimit()
	if !limited || !s.fromCommandLine(r.Key) {
		return nil
	}
	return []string{s.contradiction("workload.channels", "has %d channels, but a run with %s uses only one of them: %s", len(s.most.channels()), r.With, r.Why).Error()}
}

// withOneChannel removes all channels but one from the scenario and the plan, if the plan's
// target needs that. The channel is one that the faults name, or else the seed's choice. If
// the faults name several channels, those for the other channels are aimed at this one.
func (s Scenario) withOneChannel(seed uint64, p *Plan) Scenario {
	channels := p.Workload.channels()
	if _, one := p.Target.OneChannel(); !one || len(channels) <= 1 {
		return s
	}
	named := slices.DeleteFunc(slices.Clone(channels), func(channel string) bool {
		return !slices.ContainsFunc(s.faults, func(f faultLine) bool {
			return s.channelNamedBy(f.target) == channel || s.channelNamedBy(f.peer) == channel
		})
	})
	if len(named) > 0 {
		channels = named
	}
	kept := pick(stream(seed, []string{"workload"}, "channel"), channels)
	s.faults = slices.Clone(s.faults)
	for i := range s.faults {
		for _, word := range []*string{&s.faults[i].target, &s.faults[i].peer} {
			if channel := s.channelNamedBy(*word); channel != "" && channel != kept {
				*word = ofOneChannel + kept
			}
		}
	}
	for _, w := range []*Workload{&p.Workload, &s.least, &s.most} {
		w.Consumers = slices.DeleteFunc(slices.Clone(w.Consumers), func(c Consumer) bool { return c.Channel != kept })
	}
	if len(p.Workload.Consumers) > 1 { // order can be checked only on a channel with one consumer
		p.Properties = slices.DeleteFunc(slices.Clone(p.Properties), func(slug string) bool { return slug == checker.MessageOrdering })
	}
	return s
}

// channelNamedBy returns the channel whose consumers a fault's target refers to, or "" if the
// target is not specific to a channel.
func (s Scenario) channelNamedBy(word string) string {
	for _, c := range s.most.Consumers {
		if word == c.Name || word == ofOneChannel+c.Channel {
			return c.Channel
		}
	}
	return ""
}
