package kafka

import "pestle/systems"

// LogPatterns implements systems.LogClassifier.
func (*System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{`^SLF4J`, `log4j`, `^WARNING: .*(Unsafe|restricted method|native access)`},
		Serious: []string{
			`found a corrupted`, `found invalid messages`, `CorruptRecord`, `stray`, `non-monotonic`, `unclean leader election`, `below high watermark`, `OffsetsOutOfOrder`,
			`UnexpectedAppendOffset`, `fatal (fault|error|exception)`, `unexpected error`, `uncaught exception`, `marked as failed`, `all log dirs .* have failed`, `halting`,
		},
		Expected: []string{
			`could not be established`, `disconnected`, `connection to .* failed`, `error connecting to node`, `error in response for fetch`, `error sending fetch request`,
			`NOT_LEADER_OR_FOLLOWER`, `NotLeaderOrFollower`, `NOT_CONTROLLER`, `NotController`, `NotEnoughReplicas`, `FENCED_LEADER_EPOCH`, `UNKNOWN_LEADER_EPOCH`, `UNKNOWN_TOPIC_(ID|OR_PARTITION)`,
			`unable to (send a heartbeat|register)`, `DUPLICATE_BROKER_REGISTRATION`, `DuplicateBrokerRegistration`, `renouncing the leadership`, `performing controller activation`,
		},
		Variable: []string{`^\[.*?\] (WARN|ERROR) `, `\b[\w-]{22}\b`}, // thread names and UUIDs
	}
}
