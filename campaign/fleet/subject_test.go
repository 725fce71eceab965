package fleet

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/reports"
)

func TestResultsOfAnotherSubjectAreNotReusedOrMerged(t *testing.T) {
	first, second := campaignOf(losing, 1, t.TempDir()), campaignOf(losing, 1, t.TempDir())
	first.Subject, second.Subject, second.From = "one", "two", 2
	if fresh, again := carryOut(t, first), carryOut(t, first); fresh.Reused != 0 || again.Reused != 1 {
		t.Errorf("reused %d and then %d results", fresh.Reused, again.Reused)
	}
	carryOut(t, second)
	if _, err := ReadParts([]string{first.Dir, second.Dir}); err == nil || !strings.Contains(err.Error(), "from one to two") {
		t.Errorf("merge: %v", err)
	}
	first.Subject = "two"
	if _, err := Run(t.Context(), first); !errors.Is(err, stored.ErrInUse) {
		t.Errorf("resume: %v", err)
	}
}

func TestARunMayChangeItsDataButNotTheCode(t *testing.T) {
	t.Chdir(t.TempDir())
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(name, text string) {
		must(errors.Join(os.WriteFile(name, []byte(text), 0o644), os.Chmod(name, 0o644)))
	}
	write("module.sh", "1")
	write("store.db", "1")
	o := campaignOf("name: tiny\napplication: {command: [sh, module.sh, store.db], effects: {command: ['true']}}\n", 2, "out")
	o.Scenarios[0].World = "process"
	f, err := newFleet(o)
	must(err)
	write("store.db", "2")
	r := result.Record{Scenario: "tiny", Seed: 1, Outcome: reports.Passed}
	if must(f.confirmSubject(0, &r)); !slices.Equal(r.Rewritten, []string{"file store.db"}) {
		t.Errorf("rewritten: %q", r.Rewritten)
	}
	must(errors.Join(f.results.add(r), f.results.close()))
	f, err = newFleet(o)
	must(err)
	must(f.results.close())

	write("module.sh", "2")
	_, resumed := newFleet(o)
	for _, err := range []error{f.confirmSubject(0, &result.Record{}), resumed} {
		if err == nil || !strings.Contains(err.Error(), "file module.sh changed") {
			t.Errorf("after a change of the code: %v", err)
		}
	}
}

func TestAnExplicitFeatureLevelIsAConfiguration(t *testing.T) {
	s := Source{File: "orders.yaml", Text: "name: orders\ntarget: {kind: pestle}\nfaults: []\n", World: "sim"}
	plain, second, third := s.subject(nil, "", nil), s.subject([]string{"target.level=2"}, "", nil), s.subject([]string{"target.level=3"}, "", nil)
	if second.HasSettingsOf(*plain) || plain.HasSettingsOf(*second) || second.HasSettingsOf(*third) {
		t.Errorf("the settings are %q, %q and %q", plain.Settings, second.Settings, third.Settings)
	}
}
