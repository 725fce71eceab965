package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
)

// vanishings are the topics and channels that were missing after the drain. The harness
// records one only if every broker agrees. Each violates no-data-loss, with two exceptions:
//
//   - The plan deleted it, or it is an ephemeral channel.
//   - A fault destroyed a broker's data, but no message was lost, because the clients
//     recreated the topic or channel.
//
// As for any other loss, settings that keep nothing on disk are no exemption.
type vanishings struct {
	list   []vanishing
	quoted string // First broker log line that may explain the disappearance.
}

type vanishing struct {
	Violation
	streams []*stream // Channels of the missing topic or channel.
}

// logged keeps the first broker log line, to quote it in violations.
func (v *vanishings) logged(e *history.Event) {
	if v.quoted == "" {
		v.quoted = "; " + e.Target + " logged: " + e.Text
	}
}

// vanished handles a note that a topic or channel is missing after the drain.
func (c *Checker) vanished(e *history.Event) error {
	code, name := causeTopicVanished, "topic "+e.Topic
	if e.Channel != "" {
		code, name = causeChannelVanished, "channel "+e.Topic+"/"+e.Channel
	}
	streams := slices.DeleteFunc(slices.Clone(c.run.streams), func(s *stream) bool {
		return s.topic.name != e.Topic || e.Channel != "" && s.channel != e.Channel
	})
	if len(streams) == 0 {
		return fmt.Errorf("the plan has no %s", name)
	}
	deleted := !slices.ContainsFunc(streams, func(s *stream) bool { return !s.gone })
	if deleted || e.Channel != "" && streams[0].ephemeral {
		return nil
	}
	v := &c.loss.vanishings
	detail := fmt.Sprintf("%s no longer existed on any broker at %s, although the plan did not delete it", name, c.run.at(e.T))
	if e.Text != "" {
		detail += " (" + e.Text + ")"
	}
	if len(v.list) < MaxViolations {
		v.list = append(v.list, vanishing{Violation{Channel: strings.Clone(e.Channel), T: e.T, Code: code, Detail: detail + v.quoted}, streams})
	}
	return nil
}

// addVanished adds the violations for missing topics and channels. They go before the lost
// messages, which they explain, because a verdict keeps only some of the later violations.
func (p *noDataLoss) addVanished(found *findings) {
	harmless := found.total == 0 && p.dataDestroyed()
	var list []Violation
	for _, v := range p.vanishings.list {
		if !harmless || slices.ContainsFunc(v.streams, func(s *stream) bool { return !p.proven(s) }) {
			list = append(list, v.Violation)
		} else {
			found.excuse(dataDamaged)
		}
	}
	found.total += int64(len(list))
	list = append(list, found.list...)
	found.list = nil
	for _, v := range list {
		found.keep(v)
	}
}

// dataDestroyed reports whether a fault has removed or damaged a broker's stored data.
func (p *noDataLoss) dataDestroyed() bool {
	return p.run.onBrokers.any.since(p.run.origin, dataDamaged) != 0
}

// Vanished reports whether the violation is a topic or channel that no longer exists.
func (v Violation) Vanished() bool {
	return v.Code == causeTopicVanished || v.Code == causeChannelVanished
}
