package selftest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/selftest/bugs"
)

var update = flag.Bool("update", false, "rewrite the pages of planted bugs from record.json, without measuring")

func TestGeneratedDetectionPage(t *testing.T) {
	const source = "../.."
	record, err := ReadRecord(source)
	if err != nil {
		t.Fatal(err)
	}
	list, err := bugs.All()
	if err != nil {
		t.Fatal(err)
	}
	for page, generated := range record.pages(list) {
		want, err := wholePage(source, page, generated)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(source, page)
		if *update {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s is out of date (%v); run .ci/run fix", page, err)
		}
	}
}

func bothPages(r Record, list []bugs.Bug) string {
	pages := r.pages(list)
	return pages[ratesPage] + pages[bugsPage]
}

func TestPageShowsOnlyWhatWasMeasured(t *testing.T) {
	list := []bugs.Bug{{Name: "a", Class: "clock"}, {Name: "b", Class: "clock"}}
	both := bothPages(Record{Results: []Result{{Bug: "a", Found: true}, {Bug: "b", Runs: 1, CPU: 51e9}}}, list)
	for text, want := range map[string]bool{
		"Campaigns miss 1 of the 2 ": true, "| 1 run, 51 s |": true,
		"unit tests": false, "Not measured yet": false, "Harmless changes": false,
	} {
		if strings.Contains(both, text) != want {
			t.Errorf("the page contains %q: %t, want %t", text, !want, want)
		}
	}
	one := bothPages(Record{Results: []Result{{Bug: "a", Found: true}}}, list)
	if !strings.Contains(one, "Campaigns miss 0 of the 1 ") || !strings.Contains(one, "## Not measured yet") {
		t.Errorf("a bug without a result must be listed and not counted:\n%s", one)
	}
}

func TestBlindResultsAreCountedApartAndWithinTheirBudget(t *testing.T) {
	list := []bugs.Bug{{Name: "known"}, {Name: "quick"}, {Name: "late"}}
	text := bothPages(Record{
		Results: []Result{{Bug: "known", Found: true}, {Bug: "late", Found: true}},
		Blind:   Blind{CPU: 100e9, Results: []Result{{Bug: "quick", Found: true, CPU: 5e9}, {Bug: "late", Found: true, CPU: 101e9}}},
	}, list)
	for _, want := range []string{"Campaigns miss 0 of the 1 ", "1 of 2 (50 %) within 100 s", "too late to count"} {
		if !strings.Contains(text, want) || strings.Contains(text, "Not measured yet") {
			t.Errorf("the page lacks %q, or lists a blind bug as not measured:\n%s", want, text)
		}
	}
}

func TestRatesPageCountsFalseAlarms(t *testing.T) {
	list := []bugs.Bug{{Name: "a", Effect: bugs.Harmless}, {Name: "b", Effect: bugs.Harmless}, {Name: "c"}}
	text := Record{Results: []Result{{Bug: "a", Found: true}, {Bug: "b"}, {Bug: "c", Found: true}}}.pages(list)[ratesPage]
	if want := "Of 2 changes that break no guarantee, 1 raised a false alarm."; !strings.Contains(text, want) {
		t.Errorf("the page lacks %q:\n%s", want, text)
	}
}
