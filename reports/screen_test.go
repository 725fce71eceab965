package reports

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestAScreenKeepsToItsLinesAndShowsEveryEntryThatItAlwaysNeeds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var s Screen
		var labels []string
		for i := range random.IntN(10) {
			need, label := Need(random.IntN(4)), fmt.Sprint("entry-", i)
			words := strings.Fields(strings.Repeat("word ", 1+random.IntN(120)))
			if random.IntN(2) == 0 {
				s.Prose(need, label, strings.Join(words, " "))
			} else {
				s.Names(need, label, words)
			}
			if need == Always {
				labels = append(labels, label)
			}
		}
		text := s.Fit(10)
		if countLines(text) > 10 {
			t.Fatalf("there are over 10 lines:\n%s", text)
		}
		for _, label := range labels {
			if !strings.Contains(text, label) {
				t.Fatalf("%s is missing:\n%s", label, text)
			}
		}
		for line := range strings.Lines(text) {
			if columns(line) > SummaryWidth+1 {
				t.Fatalf("a line is too wide: %s", line)
			}
		}
	}
}

func TestAScreenSaysWhatItLeavesOut(t *testing.T) {
	var s Screen
	s.List(Always, "warning", 1, []string{"first", "second", "third"})
	s.Names(Always, "not tested", strings.Fields(strings.Repeat("power-loss ", 20)))
	s.Prose(Always, "hint", strings.Repeat("word ", 40))
	s.Prose(IfRoom, "outage", "short")
	text := s.Fit(4)
	for _, want := range []string{"first", "2 more are not shown here.", "power-loss and 14 more\n", "word …\n"} {
		if !strings.Contains(text, want) || strings.Contains(text, "outage") {
			t.Errorf("want %q and no outage in:\n%s", want, text)
		}
	}
	if whole := s.Whole(); !strings.Contains(whole, "third") || strings.Contains(whole, "more") || !strings.Contains(whole, "outage") {
		t.Errorf("something is left out of:\n%s", whole)
	}
}

func TestAListCountsTheEntriesForWhichThereWasNoRoom(t *testing.T) {
	long := strings.Repeat("word ", 40)
	for want, texts := range map[string][]string{
		"4 entries are not shown": {long, long, "third", "fourth"},
		"3 more are not shown":    {long, "second", "third", "fourth"},
	} {
		var s Screen
		s.List(Useful, "ran", 2, texts)
		if text := s.Fit(2); !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}
