package checker

import (
	"slices"
	"strings"
)

// RiskOf returns a sentence that says what the violation of an invariant means for messages. code is that of
// the violation. It returns "" for any other property, whose violations are about messages already.
func RiskOf(property, code string) string {
	if property != Invariants {
		return ""
	}
	for _, risk := range []struct{ sentence, invariants string }{
		{"An acknowledged message can then be lost.", `acknowledged agreement complete-leader disk-syncs durable-majority
			no-way-back one-leader order readable removal-reason repair restart used-once vote-kept vote-with-data voter-count wrong-start`},
		{"Messages can then be lost or repeated when another broker takes over.", `catches-up entry-effect progress-recorded
			same-entries same-state valid-entries`},
		{"Consumers can then get a message again.", "orderly-stop stays-done"},
		{"Consumers can then get a message too early, too late or too often.", `attempts due-time failures in-turn leases log-time
			long-waits stays-paused`},
		{"Messages are then delayed or refused, although the cluster could take them.", `bounded-waits bounded-work fair-share
			limits majority-pace no-idling overload-fair overload-recovery overload-stable overload-throughput quarantine steady-lead steps-down`},
		{"A broker can then run out of disk space or memory, and refuse messages.", "descriptors disk-use file-size frees-space let-go no-leaks"},
		{"Another client's messages are then at risk.", "neighbours tenants"},
		{"No message is harmed, but operators see wrong counts.", "statistics"},
	} {
		if slices.Contains(strings.Fields(risk.invariants), code) {
			return risk.sentence
		}
	}
	return ""
}
