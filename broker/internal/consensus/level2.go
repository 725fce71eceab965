package consensus

import (
	"strings"

	"pestle/broker/internal/proposal"
)

// Up to feature level 2, a leader refuses a forwarded proposal with only a sentence, and the
// follower recognises these two. Releases 0.2.0 and 0.3.0 do the same, so the sentences that
// a leader sends at those levels must never change.
const (
	level2FullText       = "the journal is full and its next file cannot be made: " // The operating system's error follows.
	level2OthersFullText = "the journals of other nodes are full, and without them there is no majority"
)

// causeOfLevel2Text returns the cause of a refusal that arrived without one. It is the only
// place where a node interprets another node's sentence.
func causeOfLevel2Text(text string) proposal.Cause {
	if text == level2OthersFullText || strings.HasPrefix(text, level2FullText) {
		return proposal.CauseDiskFull
	}
	return proposal.CauseOther
}

// IsFullText reports whether the reason for a refusal is one that a leader at feature level 1 or
// 2 gives for a full disk.
//
// Deprecated: Use the proposal.Cause of the refusal.
func IsFullText(why string) bool { return causeOfLevel2Text(why) == proposal.CauseDiskFull }
