package driver

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"pestle/history"
	"pestle/systems"
)

// inventory is a fake system under test. The test supplies its answers to whether a topic
// or channel is missing.
type inventory struct {
	systems.System
	answer func(node, channel string) (string, error)
}

func (i inventory) Missing(_ context.Context, n systems.Node, _, channel string) (string, error) {
	return i.answer(n.Name, channel)
}

func (inventory) LossKeywords() []string { return []string{"orphaned"} }

var threeNodes = []systems.Node{{Name: "broker-1"}, {Name: "broker-2"}, {Name: "broker-3"}}

func TestOnlyCertainAbsenceIsNoted(t *testing.T) {
	goneExcept := func(other string, evidence string, err error) func(string, string) (string, error) {
		return func(node, _ string) (string, error) {
			if node == other {
				return evidence, err
			}
			return "not found", nil
		}
	}
	asked := 0
	const quote = "logged broker-2 [WRN] Detected Orphaned stream"
	for name, c := range map[string]struct {
		answer func(node, channel string) (string, error)
		want   []string
	}{
		"all exists":             {answer: func(string, string) (string, error) { return "", nil }},
		"one broker has it":      {answer: goneExcept("broker-3", "", nil)},
		"one broker cannot tell": {answer: goneExcept("broker-2", "", errors.New("timeout"))},
		"all brokers lag for a moment": {answer: func(_, channel string) (string, error) {
			if asked++; channel == "" && asked <= 2*len(threeNodes) {
				return "not found", nil
			}
			return "", nil
		}},
		"the topic is gone": {goneExcept("", "", nil), []string{quote, "vanished  not found"}},
		"a channel is gone": {func(_, channel string) (string, error) { return map[string]string{"shared": "no group"}[channel], nil },
			[]string{quote, "vanished shared no group"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write := func(broker, text string) {
				if err := errors.Join(os.MkdirAll(filepath.Join(dir, "logs"), 0o755), os.WriteFile(filepath.Join(dir, "logs", broker+".log"), []byte(text), 0o644)); err != nil {
					t.Error(err)
				}
			}
			write("broker-1", "orphaned before the topic was created\n")
			synctest.Test(t, func(t *testing.T) {
				l := &runner{Options: Options{Dir: dir}, ctx: t.Context(), sighted: []string{"", "ordered", "shared"}}
				l.markLogs(threeNodes)
				write("broker-2", "started\n[WRN] Detected Orphaned stream\r\nready\n")
				var got []string
				for _, e := range l.vanished(inventory{answer: c.answer}, threeNodes) {
					got = append(got, e.What+" "+e.Target+e.Channel+" "+e.Text)
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("the notes are %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestUnconfirmedTopicIsNotReportedAsVanished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &runner{ctx: t.Context(), callbacks: make(chan func(), 2)}
		before := inventory{answer: func(node, channel string) (string, error) {
			if channel == "seen" && node == "broker-3" {
				return "", nil
			}
			return "not found", nil
		}}
		l.confirmExists(before, threeNodes, "never")
		l.confirmExists(before, threeNodes, "seen")
		for len(l.callbacks) > 0 {
			(<-l.callbacks)()
		}
		notes := l.vanished(inventory{answer: func(string, string) (string, error) { return "not found", nil }}, threeNodes)
		if len(notes) != 1 || notes[0].What != history.NoteVanished || notes[0].Channel != "seen" {
			t.Errorf("the notes are %+v, want one about the channel that was seen", notes)
		}
	})
}

func TestMatchingLines(t *testing.T) {
	log := "d 1\nb 2\n" + strings.Repeat("x", 1<<20) + " a\na 3\n\x1b[31mc 4\x1b[0m\nb 5"
	if got, want := matchingLines(strings.NewReader(log), []string{"a", "b", "c", "d"}), []string{"a 3", "c 4", "b 5"}; !slices.Equal(got, want) {
		t.Errorf("the lines are %.40q, want %q", got, want)
	}
}

// Whatever a broker logs, the excerpts taken from its log are short enough to store in a
// history line.
func FuzzMatchingLines(f *testing.F) {
	f.Add("orphaned \xff" + strings.Repeat("\x01", 5000))
	f.Fuzz(func(t *testing.T, log string) {
		for _, line := range matchingLines(strings.NewReader(log), []string{"orphaned", ""}) {
			if len(line) > maxQuotedBytes || strings.Contains(line, "\n") {
				t.Errorf("%q is not one short line", line)
			}
		}
	})
}
