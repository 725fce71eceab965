package checker

import (
	"slices"
	"testing"

	"pestle/history"
)

func TestHousekeepingIsListedIfWatchedOrRequired(t *testing.T) {
	cfg := testConfig()
	cfg.Claims = []string{ClaimSnapshotTaken}
	var events []history.Event
	for i, times := range []int{0, 2, 1} {
		events = append(events, history.Event{T: int64(i + 1), Src: "harness", Ev: history.Note, What: history.NoteHousekeeping, Target: "broker-1", Text: ClaimSegmentRolled, Size: times})
	}
	want := []Claim{{Name: ClaimSnapshotTaken, Required: true}, {Name: ClaimSegmentRolled, Count: 3, Reached: true}}
	if got := verdictOf(t, cfg, number(events)).Claims[len(ClaimNames()):]; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
