package stream

import (
	"path/filepath"
	"testing"

	"pestle/history"
	"pestle/internal/secret"
)

func TestHidingKeepsWhatTheCheckerReads(t *testing.T) {
	hider := secret.NewHider([]secret.Known{{Value: "hunter2"}, {Value: "aborted"}, {Value: "once"}, {Value: "producer"}}, "")
	for _, c := range []struct{ e, want history.Event }{
		{history.Event{Ev: history.Fail, Text: "hunter2 is wrong"}, history.Event{What: history.CauseOther, Text: "REDACTED is wrong"}},
		{history.Event{Ev: history.Fail, Text: "aborted"}, history.Event{What: history.CauseAborted, Text: "REDACTED"}},
		{history.Event{Ev: history.Note, What: "a", Text: "only once, hunter2"}, history.Event{What: "a", Text: "only once, REDACTED"}},
	} {
		path := filepath.Join(t.TempDir(), "p.ndjson")
		w, err := OpenWriter(path, "producer-1")
		if err != nil {
			t.Fatal(err)
		}
		w.Secrets = hider
		c.e.Seq, c.e.T, c.e.Src, c.e.ID = 1, 1, "producer-1", "producer-1-1"
		_, _ = w.Append(c.e)
		_ = w.Close()
		stored, err := ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		later, _ := history.ParseLine(HideInLine(history.AppendLine(nil, c.e), hider))
		if got := stored[0]; got.What != c.want.What || got.Text != c.want.Text || got.ID != c.e.ID || later != got {
			t.Errorf("%+v was stored as %+v, and is later hidden as %+v", c.e, got, later)
		}
	}
}
