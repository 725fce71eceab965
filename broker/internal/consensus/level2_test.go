package consensus

import (
	"testing"

	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
)

// Released nodes match these texts, and send them.
func TestTextsOfLevel2NeverChange(t *testing.T) {
	for why, want := range map[string]string{
		"no space": "the journal is full and its next file cannot be made: no space",
		"":         "the journals of other nodes are full, and without them there is no majority",
	} {
		c := Consensus{writer: &storage.Writer{}}
		if c.writer.Why = why; c.fullRefusal().Text != want {
			t.Errorf("a leader sends %q, want %q", c.fullRefusal().Text, want)
		}
		if causeOfLevel2Text(want) != proposal.CauseDiskFull {
			t.Errorf("a follower does not recognise %q", want)
		}
	}
	if removedText != "was replaced or removed" {
		t.Errorf("a node would not recognise the reason that an earlier release stored when it left: %q", removedText)
	}
}
