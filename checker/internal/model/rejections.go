package model

import (
	"slices"

	"pestle/history/queue"
)

func hasDeadLetters(p queue.Policy) bool { return p.MaxAttempts > 0 }

// isRejected reports whether the delivery has surely ended with a rejection that makes the message a
// dead letter, under every policy until the given time. A rejection is replicated only by the move,
// which may first have to create the dead-letter topic.
func (l *lease) isRejected(until int64) bool {
	ch := l.track.channel
	return l.answer != nil && l.answer.kills && l.isCommitted() && !ch.disturbances.touches(l.sent, l.movedBy()+ch.commit) &&
		ch.policy.must(ch.knownFrom(l.decided), max(until, l.endsBy), hasDeadLetters)
}

// wasRejectedFor reports whether a consumer has rejected the message with the given text.
func (k *track) wasRejectedFor(text string) bool {
	return slices.ContainsFunc(k.answers, func(a *answer) bool { return a.kills && a.Reason == text })
}

// mayBeRetrying reports whether the message may count toward max_retrying by a time.
func (k *track) mayBeRetrying(by int64) bool {
	return k.mostFailuresBy(by) > 0 || slices.ContainsFunc(k.answers, func(a *answer) bool { return a.Verb == queue.Postpone && a.from <= by })
}

// addAnswerError handles the error that an answer got at a time.
func (k *track) addAnswerError(c *connection, r *queue.Rejected, at int64) {
	switch ch := k.channel; r.Code {
	case "", "LEASE_LOST":
		k.refuse(c, r.Verb, at)
	case "NO_DEAD_LETTER_TOPIC":
		if ch.policy.must(ch.knownFrom(c.sentAfter(at)), at, hasDeadLetters) {
			ch.report(WronglyRefused, at, "%s could not be rejected at %s, although its channel had a dead-letter topic", k, moment(at))
		}
	default: // The answer may be lost, so it does not rule out a timeout.
		for _, a := range k.answers {
			if a.conn == c && a.Verb == r.Verb {
				a.to, a.mayBeRefused = ch.settledBy(at)+2*c.MsgTimeout, true
			}
		}
	}
}
