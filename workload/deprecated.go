package workload

import "strings"

// Range is the inclusive range of counters from From to To.
//
// Deprecated: An element of [Ranges] is now a [2]uint64. [Range.Pair] converts.
type Range struct{ From, To uint64 }

// Pair returns the range as an element of [Ranges].
func (r Range) Pair() [2]uint64 { return [2]uint64{r.From, r.To} }

// NSQOutcome returns the result of a publish that NSQ answered with an error frame:
// EvFail if the message was certainly not stored, and EvUnknown otherwise.
//
// Deprecated: Use Outcome in pestle/systems/nsq/client, which also knows the errors of
// deferred and batched publishes.
func NSQOutcome(frame string) EventKind {
	code, _, _ := strings.Cut(frame, " ")
	switch code {
	case "E_INVALID", "E_BAD_TOPIC", "E_BAD_MESSAGE", "E_BAD_BODY", "E_AUTH_FIRST", "E_AUTH_FAILED", "E_UNAUTHORIZED":
		return EvFail
	}
	if strings.HasPrefix(frame, "E_PUB_FAILED READ_ONLY_DEGRADED") {
		return EvFail
	}
	return EvUnknown
}

// NSQLeaderless reports whether an error frame comes from a broker without a majority.
//
// Deprecated: Look for READ_ONLY_DEGRADED or QUORUM_LOST after the frame's error code.
func NSQLeaderless(frame string) bool {
	_, text, _ := strings.Cut(frame, " ")
	return strings.HasPrefix(text, "READ_ONLY_DEGRADED") || strings.HasPrefix(text, "QUORUM_LOST")
}
