package app

import (
	"slices"
	"testing"

	"pestle/workload"
)

func TestADigitAfterAnIDDoesNotNameAnInputThatWasNeverSent(t *testing.T) {
	got := sentIDs(workload.Input{}, []byte("producer-1-480\x00producer-1-50 producer-1-7"), 49)
	if want := []string{"producer-1-48", "producer-1-50", "producer-1-7"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
