package reports

import (
	"slices"
	"testing"

	"pestle/history"
)

// The report shows every call that changes something and every failure, but not the successful
// reads and checks.
func TestAdminCallsOnTheTimeline(t *testing.T) {
	var events []history.Event
	for i, note := range [][2]string{
		{history.NoteAdminCall, "create-topic"}, {history.NoteAdminDone, "create-topic"},
		{history.NoteAdminCall, "read"}, {history.NoteAdminDone, "read"},
		{history.NoteAdminCall, "catch-up"}, {history.NoteAdminFailed, "catch-up: broker-2: not in sync"},
		{history.NoteCommandFailed, "false failed (exit status 1)"},
	} {
		events = append(events, history.Event{T: int64(i), Ev: history.Note, What: note[0], Text: note[1], Topic: "side", Attempts: 2})
	}
	want := []adminCall{
		{0, 1, false, "create-topic side succeeded after 2 attempts"},
		{4, 5, true, "catch-up side did not succeed in time: broker-2: not in sync"},
		{6, 6, true, "the command false failed (exit status 1)"},
	}
	if got := adminCalls(events); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
