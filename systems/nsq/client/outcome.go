package client

import (
	"strings"

	"pestle/workload"
)

// Outcome classifies an NSQ error frame, such as "E_PUB_FAILED READ_ONLY_DEGRADED …". It
// returns EvFail if the code proves that the broker did not start the command. It returns
// EvUnknown for a failure while storing and for an unrecognized code, because the message
// may have been stored.
func Outcome(frame string) workload.EventKind {
	code, text, _ := strings.Cut(frame, " ")
	switch code {
	case "E_INVALID", "E_BAD_TOPIC", "E_BAD_CHANNEL", "E_BAD_MESSAGE", "E_BAD_BODY",
		"E_AUTH_FIRST", "E_AUTH_FAILED", "E_UNAUTHORIZED":
		return workload.EvFail
	case "E_PUB_FAILED", "E_DPUB_FAILED", "E_MPUB_FAILED":
		// READ_ONLY_DEGRADED means that the broker had no quorum and stored nothing. A
		// broker that loses its quorum while storing sends QUORUM_LOST instead.
		if strings.HasPrefix(text, "READ_ONLY_DEGRADED") {
			return workload.EvFail
		}
	}
	return workload.EvUnknown
}
