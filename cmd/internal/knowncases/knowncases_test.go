package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"pestle/checker"
)

func listedCases(t *testing.T) []knownCase {
	t.Helper()
	cases, err := loadCases("testdata")
	if err != nil {
		t.Fatal(err)
	}
	return cases
}

func namesOf(list []knownCase) (names []string) {
	for _, c := range list {
		names = append(names, c.Name)
	}
	return names
}

func TestEveryServiceIsListed(t *testing.T) {
	scenarios, err := filepath.Glob("testdata/*/app.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var folders []string
	for _, path := range scenarios {
		folders = append(folders, filepath.Base(filepath.Dir(path)))
	}
	if listed := namesOf(listedCases(t)); !slices.Equal(listed, folders) {
		t.Errorf("cases.yaml lists %v, and the folders are %v", listed, folders)
	}
}

func TestNightlySeedsRunEachCaseOnce(t *testing.T) {
	cases := listedCases(t)
	var ran []string
	for night := range uint(turns) {
		ran = append(ran, namesOf(shareOf(cases, night*1000+1))...)
	}
	slices.Sort(ran)
	if want := namesOf(cases); !slices.Equal(ran, want) {
		t.Errorf("ran %v, want %v", ran, want)
	}
}

func TestOnlyTheRightFailureIsAccepted(t *testing.T) {
	failure := func(property, trial string) checker.Verdict {
		violated := checker.Property{Slug: property, Violations: []checker.Violation{{Trial: trial}}}
		return checker.Verdict{Status: checker.Fail, Properties: []checker.Property{violated}}
	}
	wanted := blame{Property: "no-lost-effects", Fault: regexp.MustCompile("^kill")}
	loss := failure("no-lost-effects", "kill/broker/1")
	pass := checker.Verdict{Status: checker.Pass}
	for _, c := range []struct {
		name, miss   string
		buggy, fixed checker.Verdict
		want         bool
	}{
		{name: "caught", buggy: loss, fixed: pass, want: true},
		{name: "missed", buggy: pass, fixed: pass},
		{name: "another fault", buggy: failure("no-lost-effects", "outage/kill"), fixed: pass},
		{name: "another property", buggy: failure("application-progress", "kill/broker/1"), fixed: pass},
		{name: "false alarm", buggy: loss, fixed: loss},
		{name: "inconclusive fix", buggy: loss, fixed: checker.Verdict{Status: checker.Inconclusive}},
		{name: "known miss", miss: "No check.", buggy: pass, fixed: pass, want: true},
		{name: "known miss with a false alarm", miss: "No check.", buggy: pass, fixed: loss},
		{name: "known miss without a verdict", miss: "No check.", fixed: pass},
	} {
		r := result{Buggy: wanted.judge(c.buggy), Fixed: wanted.judge(c.fixed)}
		if got := (knownCase{Miss: c.miss}).accepts(r); got != c.want {
			t.Errorf("%s: accepted is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestARefusalIsAcceptedOnlyAsAKnownMissOfBothVersions(t *testing.T) {
	refused := outcome{Refused: true}
	known := knownCase{Miss: "A limit."}
	if !known.accepts(result{Buggy: refused, Fixed: refused}) {
		t.Error("the known refusal is not accepted")
	}
	if known.accepts(result{Buggy: refused}) {
		t.Error("another error of the fixed version is accepted")
	}
	if (knownCase{}).accepts(result{Buggy: refused, Fixed: refused}) {
		t.Error("a refusal is accepted without a known miss")
	}
}

func TestAFixMayFailOnlyForItsLossyStore(t *testing.T) {
	failure := func(codes ...string) outcome {
		var violated checker.Property
		for _, code := range codes {
			violated.Violations = append(violated.Violations, checker.Violation{Code: code})
		}
		wanted := blame{Property: "application-progress", Fault: regexp.MustCompile("")}
		return wanted.judge(checker.Verdict{Status: checker.Fail, Properties: []checker.Property{violated}})
	}
	lossy := knownCase{LossyStore: "It does not sync."}
	if !lossy.clearsFix(result{Fixed: failure("input-lost-in-store")}) {
		t.Error("a loss by the lossy store is held against the fix")
	}
	if lossy.clearsFix(result{Fixed: failure("input-lost-in-store", "input-without-effect")}) {
		t.Error("the lossy store excuses a loss by the service")
	}
	if (knownCase{}).clearsFix(result{Fixed: failure("input-lost-in-store")}) {
		t.Error("a sound store may lose inputs")
	}
}
