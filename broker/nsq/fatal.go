package nsq

import "strings"

// Without CapReceipts, a failed publish ends its connection, and later publishes may be under way by
// then. An error frame does not name its command, and clients differ in how they match it:
//
//   - go-nsq gives it to its oldest unanswered publish. Such a client gets the responses to all
//     executed commands before the connection ends.
//   - pynsq gives it to every unanswered publish, and would match a further response to a new one.
//     The error is therefore the last frame, and must be true of all later publishes.
//
// An unknown client is treated like pynsq. Publishes that were not parsed yet are never executed,
// so a refusal is true of them.

// effect says whether a command has stored a message.
type effect uint8

const (
	storedNothing effect = iota
	unanswered           // a publish without a response
	mayBeStored          // a publish that succeeded, or whose outcome is unknown
	effects              // the number of effects
)

// effectOnPublish returns the effect of a publish that gets this response.
func (a *answer) effectOnPublish() effect {
	if a.refused {
		return storedNothing
	}
	return mayBeStored
}

// saysUnknown reports whether the text of an error starts with a cause whose effect is unknown.
func saysUnknown(text string) bool {
	word, _, _ := strings.Cut(text, " ")
	cause := Code(word).Info()
	return cause.Status != 0 && cause.Unknown
}

// MatchesErrorsInOrder reports whether the client is known to give the error for a command to that
// command alone.
func (s *Session) MatchesErrorsInOrder(slot Slot) bool {
	return slot > s.identified && strings.Contains(s.identity.UserAgent, "go-nsq/")
}

// prepareFatal adapts the fatal error at the head of the queue to the commands behind it. It
// reports false if the error must wait for their outcomes.
func (s *Session) prepareFatal(a *answer) (ready bool) {
	switch {
	case len(s.responses) == 1:
	case s.MatchesErrorsInOrder(s.first):
		a.last, s.draining = false, true
	case a.effect == mayBeStored:
	case s.queued[mayBeStored] > 0:
		a.frame = AppendFrame(nil, FrameError, []byte(mixedOutcome(a.frame)))
	case s.queued[unanswered] > 0:
		return false
	}
	return true
}

// mixedOutcome returns the error that replaces a refusal if a later publish may be stored. It has no
// cause, so its effect is unknown. It repeats the first clause of the refusal, which gives the reason.
func mixedOutcome(refusal []byte) string {
	f := ParseFailure(string(refusal[frameHeader:]))
	reason := f.Text
	if end := strings.IndexAny(reason, ":;"); end >= 0 {
		reason = reason[:end]
	}
	return string(f.Code) + " the oldest unanswered publish failed (" + reason + "), but later ones on this connection may have been stored"
}
