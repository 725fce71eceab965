package nats

import "github.com/nats-io/nats.go/jetstream"

const (
	// unreachableCount is a limit of messages that no stream reaches.
	unreachableCount = 1 << 62

	maxPayload      = 2 << 20 // the servers' max_payload
	recordOverhead  = 34      // the bytes of a stored message besides its subject, header and body
	wildcardSubject = 256     // the length that a server assumes for a stream without a literal subject
)

// withBlockSize gives a stream the smallest blocks, of 32,000 bytes, if the thresholds are low.
//
// NATS has no option for that. At each start, it multiplies the stream's limit of messages by its
// largest record, and takes the smallest blocks if the product is under 128,000 bytes. So low a limit
// would discard messages. The limits here make the product a multiple of 2^64, which wraps to 0.
func (s System) withBlockSize(config jetstream.StreamConfig) jetstream.StreamConfig {
	if !s.LowThresholds() || isLimit(config.MaxMsgs) {
		return config
	}
	subject := wildcardSubject
	if len(config.Subjects) > 0 {
		subject = len(config.Subjects[0])
	}
	config.MaxMsgs = unreachableCount
	config.MaxMsgSize = int32(maxPayload - (recordOverhead+subject)%4)
	return config
}

// isLimit reports whether a stream with this max_msgs can discard a message.
func isLimit(maxMsgs int64) bool { return maxMsgs > 0 && maxMsgs < unreachableCount }
