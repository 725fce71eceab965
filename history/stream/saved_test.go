package stream_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/textfile/texttest"
)

// walkSaved reads content as a standalone history file, or as a file in a run directory. It
// returns the line number of each event, and that of the torn last line (0 if there is
// none).
func walkSaved(t *testing.T, content string, ofRun bool) (lines []int, torn int, err error) {
	t.Helper()
	run := t.TempDir()
	path := filepath.Join(run, "history", "p.ndjson")
	write(t, path, content)
	saved, err := stream.OpenFile(path)
	if ofRun {
		saved, err = stream.OpenRun(run)
	}
	if err != nil {
		t.Fatal(err)
	}
	err = saved.Walk(func(*history.Event) error {
		lines = append(lines, saved.Place().Line)
		return nil
	})
	for _, place := range saved.Torn() {
		torn = place.Line
	}
	return lines, torn, err
}

func TestSavedReadsEveryForm(t *testing.T) {
	const text = "\n" + line1 + " \t\n\n\ufeff" + line2 + line3
	for name, form := range texttest.Forms(text) {
		for _, ofRun := range []bool{false, true} {
			if lines, torn, err := walkSaved(t, form, ofRun); err != nil || torn != 0 || !slices.Equal(lines, []int{2, 5, 6}) {
				t.Errorf("%s: events in lines %v, torn line %d, error %v", name, lines, torn, err)
			}
		}
	}
	for name, form := range texttest.Forms(many(3000) + "\n{}\n") {
		if _, _, err := walkSaved(t, form, false); err == nil || !strings.Contains(err.Error(), `p.ndjson:3002: key "seq" is missing`) {
			t.Errorf("%s: got %v, want an error in line 3002", name, err)
		}
	}
}

func TestSavedReportsEveryCutInTheLastLine(t *testing.T) {
	const last = `{"seq":2,"t":20,"src":"p","ev":"note","try":null,"text":"é \u00e9"}`
	for cut := 1; cut < len(last); cut++ {
		for _, ofRun := range []bool{false, true} {
			if lines, torn, err := walkSaved(t, line1+last[:cut], ofRun); err != nil || torn != 2 || len(lines) != 1 {
				t.Errorf("%q: events in lines %v, torn line %d, error %v", last[:cut], lines, torn, err)
			}
		}
	}
	if _, torn, err := walkSaved(t, line1+"\x00\x00\x00", true); err != nil || torn != 2 {
		t.Errorf("zeros at the end of a run's file: torn line %d, error %v", torn, err)
	}
}

func TestSavedNamesTheDamage(t *testing.T) {
	for content, want := range map[string]string{
		line1 + "done":                         ":2: not a JSON object",
		line1 + line2[:20] + "\n":              ":2: the line ends in the middle of a JSON object",
		"{\n  \"seq\": 1\n}\n":                 ":1: the line ends in the middle of a JSON object; write each event on one line",
		"[\n" + line1 + "]\n":                  `:1: not a JSON object: "[\n" starts an array`,
		line2 + strings.TrimSpace(line1):       `:2: seq 1 of "p" (t 10) does not come after`,
		line1 + strings.Repeat("[", 100_000):   ":2: the line is longer than 16384 bytes",
		`{"x-a":` + strings.Repeat("[", 16000): `:1: key "x-a": must be a string, number, true, false or null`,
		"\x1f\x8b\x08\x00":                     ":1: a zero byte shows that the file is not UTF-8 text",
	} {
		if _, _, err := walkSaved(t, content, false); err == nil || !strings.Contains(err.Error(), "p.ndjson"+want) {
			t.Errorf("%.60q: got %v, want %s", content, err, want)
		}
	}
	if _, err := stream.OpenFile(os.DevNull); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Errorf("a device: got %v", err)
	}
}

// FuzzSaved checks that no non-blank line is dropped silently.
func FuzzSaved(f *testing.F) {
	for _, form := range texttest.Forms(line1 + "\n" + line2 + line3[:30]) {
		f.Add(form)
	}
	f.Fuzz(func(t *testing.T, content string) {
		lines, torn, err := walkSaved(t, content, false)
		if err != nil || strings.HasPrefix(content, "\xff") || strings.HasPrefix(content, "\xfe") {
			return
		}
		filled := 0
		for _, line := range strings.FieldsFunc(content, func(r rune) bool { return r == '\r' || r == '\n' }) {
			if strings.Contains(line, "{") {
				filled++
			}
		}
		if len(lines)+min(torn, 1) != filled {
			t.Errorf("%q: events in lines %v and torn line %d, but %d lines hold something", content, lines, torn, filled)
		}
	})
}
