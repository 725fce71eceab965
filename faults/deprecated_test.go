package faults

import (
	"strings"
	"testing"
)

func TestDeprecatedRecoveryMarksThePointsOfAStart(t *testing.T) {
	for _, p := range Points() {
		if p.Recovery != strings.HasPrefix(p.Name, "recovery-") {
			t.Errorf("%s: Recovery is %v", p.Name, p.Recovery)
		}
	}
}
