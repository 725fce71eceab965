package filepoint

import (
	"slices"
	"strings"
	"testing"
)

func TestNormaliseKeepsWhatTheNextRunRepeats(t *testing.T) {
	for path, want := range map[string]string{
		"appendonlydir/appendonly.aof.12.incr.aof":         "appendonlydir/appendonly.aof.*.incr.aof",
		"temp-rewriteaof-bg-4711.aof":                      "temp-rewriteaof-bg-*.aof",
		"jetstream/$G/streams/.JxQwErTyUiOpAsDfGhKlZa":     "jetstream/$G/streams/.*",
		"orders-0.9f86d081884c7d659a2feaa0c55ad015-delete": "orders-*.*-delete",
		"123e4567-e89b-12d3-a456-426614174000.tmp":         "*.tmp",
		"quorum/2F_ORD1AB2CD3EF4GH/00000001.segment":       "quorum/*F_*/*.segment",
		"a b/größe": "a*b/gr*e",
	} {
		if got := Normalise(path); got != want {
			t.Errorf("Normalise(%q) = %q, want %q", path, got, want)
		}
	}
}

func FuzzEveryPathGivesATrialThatCanBeNamed(f *testing.F) {
	f.Add("msgs/1.blk")
	f.Add("a\tb |*,\xff")
	f.Fuzz(func(t *testing.T, path string) {
		if path == "" {
			return
		}
		trial := Trial{Error, Point{Op: Open, Path: Normalise(path), Step: Script()[0][0], Count: 1}}
		if !Matches(trial.Path, path) {
			t.Errorf("%q does not match %q", trial.Path, path)
		}
		if parsed, err := ParseTrial(trial.String()); parsed != trial {
			t.Errorf("%q is read as %q: %v", trial, parsed, err)
		}
		if !trial.Matches(trial.String()) {
			t.Errorf("the name %q does not select its trial", trial)
		}
	})
}

func FuzzParseTrial(f *testing.F) {
	f.Add("kill rename a.tmp compact-1 2")
	f.Add("kill|x * *")
	f.Fuzz(func(t *testing.T, text string) {
		invalidPattern := CheckPattern(text)
		if _, err := ParseTrial(text); err == nil && invalidPattern != nil {
			t.Errorf("%q is a trial, but no pattern: %v", text, invalidPattern)
		}
	})
}

func mustTrial(t *testing.T, name string) Trial {
	t.Helper()
	trial, err := ParseTrial(name)
	if err != nil {
		t.Fatal(err)
	}
	return trial
}

func TestPatternsSelectByWord(t *testing.T) {
	trial := mustTrial(t, "file-error open msgs/*.key restart-1 2")
	for pattern, want := range map[string]bool{
		"":                         true,
		"file-error":               true,
		"* read|open *.key re*":    true,
		"kill":                     false,
		"* * *.blk":                false,
		"* open *.key restart-1 1": false,
	} {
		if got := trial.Matches(pattern); got != want {
			t.Errorf("Matches(%q) = %v", pattern, got)
		}
	}
}

func TestTrialsOfOneBugShareAClass(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"file-error open a/*.key restart-1 1", "file-error read b/*.key recover-1 3", true},
		{"kill write meta.inf update-1 1", "disk-full write meta.sum update-1 1", true},
		{"file-error open a/*.key restart-1 1", "file-error open a/*.blk restart-1 1", false},
		{"kill write binlog.* publish-1 1", "file-error write binlog.* publish-1 1", false},
	} {
		if got := mustTrial(t, c.a).Class() == mustTrial(t, c.b).Class(); got != c.same {
			t.Errorf("%q and %q share a class: %v", c.a, c.b, got)
		}
	}
}

func TestPlanTriesEveryPointOnceAndTheRarestFirst(t *testing.T) {
	point := func(text string) Point { return mustTrial(t, "file-error "+text).Point }
	plain := []Point{point("read log consume-1 1"), point("read log consume-1 2"), point("rename list compact-1 1")}
	encrypted := []Point{point("read log consume-1 1"), point("open key restart-1 1")}
	var names []string
	for _, p := range Plan([][]Point{plain, encrypted}) {
		names = append(names, p.Trial.String())
		if p.Path == "key" && p.Learned != 1 {
			t.Errorf("%s has the settings of a run without that file", p.Trial)
		}
	}
	want := []string{
		"kill rename list compact-1 1", "file-error rename list compact-1 1", "power-loss rename list compact-1 1", "file-error open key restart-1 1",
		"file-error read log consume-1 1", "file-error read log consume-1 2",
	}
	if !slices.Equal(names, want) {
		t.Errorf("the trials are:\n%s", strings.Join(names, "\n"))
	}
}

func TestPlanBeginsWithAPublishAndThenOnePointOfEachKind(t *testing.T) {
	var points []Point
	for _, text := range []string{
		"open log start-1 1", "open log start-1 2", "open log start-1 3",
		"read log publish-1 1", "read log publish-1 2", "read log publish-1 3", "read log publish-1 4", "read log publish-1 5",
	} {
		points = append(points, mustTrial(t, "file-error "+text).Point)
	}
	var got []string
	for _, p := range Plan([][]Point{points})[:3] {
		got = append(got, p.Point.String())
	}
	// The first read is a kind of its own, because it follows an open.
	if want := []string{"read log publish-1 1", "read log publish-1 4", "open log start-1 1"}; !slices.Equal(got, want) {
		t.Errorf("the first points are %q, want %q", got, want)
	}
}

func TestAPatternCoversTheHarsherFaultsAtItsPoint(t *testing.T) {
	for _, c := range []struct {
		trial, pattern string
		want           bool
	}{
		{"fsync-retry sync log publish-1 1", "fsync-error", true},
		{"power-loss sync log publish-1 1", "kill sync", true},
		{"torn-write write log publish-1 1", "kill sync", false},
		{"kill write log publish-1 1", "torn-write", false},
	} {
		if got := mustTrial(t, c.trial).Extends(c.pattern); got != c.want {
			t.Errorf("%q extends %q: %v, want %v", c.trial, c.pattern, got, c.want)
		}
	}
}

func TestOnlyAPatternForAllItsTrialsCoversAStep(t *testing.T) {
	rotation := mustTrial(t, "kill write log rotate-1 1").Step
	for pattern, want := range map[string]bool{"* * * rotate-*": true, "*": true, "kill * * rotate-1": false, "* * * rotate-1 2": false, "* * * stop-1": false} {
		if got := rotation.IsCoveredBy(pattern); got != want {
			t.Errorf("%q covers it: %v, want %v", pattern, got, want)
		}
	}
}
