package selftest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/selftest/bugs"
)

var update = flag.Bool("update", false, "rewrite the rates of planted bugs from record.json, without measuring")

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
	want, err := record.wholePage(source, list)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(source, ratesPage)
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v); run .ci/run fix", ratesPage, err)
	}
}

func TestPageCountsOnlyWhatWasMeasured(t *testing.T) {
	list := []bugs.Bug{{Name: "found"}, {Name: "missed"}, {Name: "unmeasured"}, {Name: "reverted-fix"}, {Name: "unrepeatable", Effect: bugs.Unrepeatable}}
	text := Record{Results: []Result{{Bug: "found", Found: true}, {Bug: "missed"}, {Bug: "reverted-fix"}, {Bug: "unrepeatable"}}}.generatedText(list)
	if want := "Campaigns miss 1 of the 2 "; !strings.Contains(text, want) {
		t.Errorf("the page lacks %q:\n%s", want, text)
	}
}

func TestRatesPageCountsFalseAlarms(t *testing.T) {
	list := []bugs.Bug{{Name: "a", Effect: bugs.Harmless}, {Name: "b", Effect: bugs.Harmless}, {Name: "c"}}
	text := Record{Results: []Result{{Bug: "a", Found: true}, {Bug: "b"}, {Bug: "c", Found: true}}}.generatedText(list)
	if want := "Of 2 changes that break no guarantee, 1 raised a false alarm."; !strings.Contains(text, want) {
		t.Errorf("the page lacks %q:\n%s", want, text)
	}
}
