package consensus

import "testing"

func TestStoredReasonForLeavingIsRecognised(t *testing.T) {
	if removedText != "was replaced or removed" {
		t.Errorf("a node would not recognise the reason that an earlier release stored when it left: %q", removedText)
	}
}
