package model

import (
	"slices"

	"pestle/history/queue"
)

// isListedAtEnd reports whether the final listing of the channel has the message.
func (k *track) isListedAtEnd() bool {
	return k.placed && slices.ContainsFunc(k.channel.finalListing(), func(r *request) bool {
		return slices.ContainsFunc(r.listed, func(l *queue.Listed) bool { return l.Pos == k.pos })
	})
}

func (ch *channel) finalListing() (list []*request) {
	for _, r := range slices.Backward(ch.topic.requests) {
		if !r.final {
			break
		}
		if r.sure && r.Channel == ch.name && r.State != queue.Dead {
			list = append(list, r)
		}
	}
	return list
}

// wasListedInUnrest reports whether faults may have moved messages between the topics during the
// final listing of a round.
func (t *topic) wasListedInUnrest() bool {
	return t.midRun && t.disturbances.touches(t.finalAt-t.commit, t.end)
}

// staleListing returns why the final listing of a round may show a state of any age.
func (t *topic) staleListing() (why Excuse) {
	for _, r := range t.requests {
		if r.final && r.sure && t.wasListedInUnrest() {
			why |= t.Restarted(r.Broker, t.knownFrom(r.from), r.to) | t.Withdrawn(r.Broker, r.from, r.to)
		}
	}
	return why
}

// checkLoss checks that the final listing has every message that the channel must still hold.
func (ch *channel) checkLoss() {
	t := ch.topic
	multicast := countIf(t.namedChannels(), func(o *channel) bool { return o.exists.may(-never, never, isSet) }) > 1
	if t.UsesMulticast = t.UsesMulticast || multicast; !t.isAudited() {
		return
	}
	if ch.exists.may(ch.end, ch.end, isSet) {
		ch.Channels++
	}
	for _, k := range ch.tracks {
		for _, s := range k.stays {
			k.countEvidence(s, multicast)
		}
		if s := k.mustHold(ch.knownFrom(ch.finalAt), ch.end); s != nil && !k.isListedAtEnd() {
			k.reportLoss(s)
			ch.Findings[len(ch.Findings)-1].Excuse = t.staleListing()
		}
	}
}

func (k *track) countEvidence(s *stay, multicast bool) {
	switch ch := k.channel; {
	case s.since == never:
	case s.seek != nil:
		ch.Replayed++
	default:
		if ch.Accounted++; multicast {
			ch.Multicast++
		}
		if len(k.leases) == 0 && s.mayLeave == s.mayExpire && s.mayExpire <= ch.end {
			ch.Expired++
		}
	}
}

func (k *track) reportLoss(s *stay) {
	ch := k.channel
	k.lost = true
	switch delivered := slices.ContainsFunc(k.leases, func(l *lease) bool { return l.at >= s.entered.from }); {
	case !delivered && s.seek != nil:
		ch.report(NotReplayed, ch.end, "%s was stored when %s moved the channel at %s, but was not delivered afterwards", k, s.seek, moment(s.since))
	case !delivered && len(k.seenOn) > 0 && ch.name != "" && !slices.Contains(k.seenOn, ch):
		ch.report(ChannelSkipped, ch.end, "%s was never delivered, although another channel got it and this one had to have it from %s", k, moment(s.since))
	default:
		ch.report(Unaccounted, ch.end, "%s was there at %s and is gone at the end, but was not finished, is no dead letter, and no limit or request can have removed it", k, moment(s.since))
	}
}

// checkPresence checks that the channel may have held a message that a client saw in an interval.
func (k *track) checkPresence(from, to int64, verb string) bool {
	ch := k.channel
	if k.mayHold(from, to) {
		return true
	}
	var last *stay
	for _, s := range k.stays {
		if s.entered.from <= to && (last == nil || s.goneBy > last.goneBy) {
			last = s
		}
	}
	switch {
	case k.isForeign():
		ch.report(PrivateLeaked, to, "%s was %s at %s, but is private to %s", k, verb, moment(to), k.only)
	case last != nil:
		ch.report(last.exit.rule, to, "%s was %s at %s, although it had been %s by %s and no seek can have brought it back", k, verb, moment(to), last.exit.how, moment(last.goneBy))
	case k.visible.from > to:
		ch.report(WhilePaused, to, "%s was %s at %s, although its topic had been paused since before the publish", k, verb, moment(to))
	default:
		ch.report(BeforeChannel, to, "%s was %s at %s, but had gone to other channels before this one existed, and no seek can have replayed it", k, verb, moment(to))
	}
	return false
}
