package explore

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

func newSearcher(t *testing.T) *Searcher {
	t.Helper()
	s, err := NewSearcher()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func mustPass(t *testing.T, s *Searcher, job Job) Result {
	t.Helper()
	r, err := s.Search(job)
	if err != nil {
		t.Fatal(err)
	}
	if r.Failure != nil {
		t.Fatalf("%s fails: %v", r.Failure.Schedule, r.Failure.Violation)
	}
	return r
}

func mustSplit(t *testing.T, s *Searcher, job Job) []Job {
	t.Helper()
	parts, err := s.Split(job)
	if err != nil {
		t.Fatal(err)
	}
	return parts
}

// Each execution here follows a restore at every earlier sync. Every fifth, or at full size each,
// is compared with one on a new cluster.
func TestRestoredClusterRunsLikeANewOne(t *testing.T) {
	testsize.Slow(t)
	s := newSearcher(t)
	s.verifyEvery = testsize.Choose(5, 1)
	for _, name := range testsize.Pick(SceneNames()[:1], SceneNames()) {
		if r := mustPass(t, s, Job{Schedule{Scene: name}, 1, []string{"kill"}}); r.Executions == 0 {
			t.Errorf("%s has no execution", name)
		}
	}
}

// Each schedule that the search cuts short must end like one that it ran.
func TestPruningLosesNoScheduleAndNoOutcome(t *testing.T) {
	testsize.Large(t)
	s, whole := newSearcher(t), Job{Schedule{Scene: "publish"}, 2, []string{"delay", "disconnect"}}
	pruned := mustPass(t, s, whole)
	var all []Job
	for _, first := range mustSplit(t, s, whole) {
		all = append(all, mustSplit(t, s, first)...)
	}
	if pruned.Schedules != int64(len(all)) || pruned.Executions >= pruned.Schedules {
		t.Errorf("%d executions cover %d schedules, want fewer executions that cover %d", pruned.Executions, pruned.Schedules, len(all))
	}
	outcomes := map[string]bool{}
	for _, job := range all {
		ran := mustPass(t, s, job).Executions > 0
		e, err := replay(job.Prefix, &s.shared)
		if err != nil {
			t.Fatal(err)
		}
		if !ran && !outcomes[e.Hash] {
			t.Fatalf("%s was cut short, but ends in a new state", job.Prefix)
		}
		outcomes[e.Hash] = true
	}
}

func TestEveryKindOfDeviationChangesTheExecution(t *testing.T) {
	s, seen := newSearcher(t), map[string]string{}
	for _, kind := range Kinds() {
		schedule := mustSplit(t, s, Job{Schedule{Scene: "publish"}, 1, []string{kind}})[0].Prefix
		e, err := replay(schedule, &s.shared)
		if err != nil {
			t.Fatal(err)
		}
		if other := seen[e.Hash]; other != "" {
			t.Errorf("%s ends like a schedule with %s", schedule, other)
		}
		seen[e.Hash] = kind
	}
}

func TestBadSchedulesAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "there is no scene",
		"publish/":                  "CHOICE-KIND-NODE",
		"publish/x-drop-1":          "CHOICE-KIND-NODE",
		"publish/1-melt-1":          "not a kind of deviation",
		"publish/0-drop-1":          "must be above 0",
		"publish/2-drop-1/2-drop-1": "must be above 2",
	} {
		if _, err := ParseSchedule(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives the error %v, want %q", text, err, want)
		}
	}
}

func FuzzSchedule(f *testing.F) {
	for _, seed := range []string{"election", "publish/1-crash-1/2-stall-1", "publish/9999-drop-1", "stop/1-crash-77", "dead-letter/--"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ParseSchedule(text)
		if err != nil {
			return
		}
		if again, err := ParseSchedule(s.String()); err != nil || !reflect.DeepEqual(again, s) {
			t.Fatalf("%s is read back as %s (%v)", s, again, err)
		}
		if _, err := Replay(s); err != nil && !errors.Is(err, ErrImpossible) {
			t.Fatal(err)
		}
	})
}

// The default schedule of the scene installs a snapshot. If the response to it is lost, the node
// must get entries again before the final publishes.
func TestLostResponseToASnapshotIsRepeated(t *testing.T) {
	mustPass(t, newSearcher(t), Job{Schedule{Scene: "deposed"}, 1, []string{"drop"}})
}
