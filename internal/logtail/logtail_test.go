package logtail

import (
	"os"
	"path/filepath"
	"testing"
)

func logWith(t *testing.T, text string) string {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return log
}

func TestASilentStartShowsTheEndOfThePreviousOne(t *testing.T) {
	const earlier = "panic: no such module\n"
	words, crash := SinceOrBefore(logWith(t, earlier), int64(len(earlier)))
	if want := "(nothing since its latest start); before that: panic: no such module"; words != want {
		t.Errorf("got %q, want %q", words, want)
	}
	if crash {
		t.Error("the earlier crash counts for the latest start")
	}
}

func TestATracersFailureIsToldFromItsProgramsExit(t *testing.T) {
	const failure = TracerFailed + "it may not send signal 15\n"
	for name, c := range map[string]struct {
		log    string
		offset int
		code   int
		want   bool
	}{
		"the tracer":                 {failure + "a\nb\nc\nd\n", 0, TracerFailedCode, true},
		"a program with that code":   {"no such image\n", 0, TracerFailedCode, false},
		"a program with those words": {failure, 0, 1, false},
		"an earlier start":           {failure, len(failure), TracerFailedCode, false},
	} {
		if err := TracerError(logWith(t, c.log), int64(c.offset), c.code); (err != nil) != c.want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
