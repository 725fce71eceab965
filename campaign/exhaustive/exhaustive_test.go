package exhaustive

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/testsize"
	"pestle/reports"
	"pestle/sim/explore"
)

// workers are the programs that the test binary can act as.
var workers = map[string]func() error{
	"real":    func() error { return explore.Work(os.Stdin, os.Stdout) },
	"broken":  func() error { return os.ErrInvalid },
	"failing": workWithFailures,
}

func TestMain(m *testing.M) {
	if work := workers[os.Args[len(os.Args)-1]]; work != nil {
		fmt.Fprintln(os.Stderr, work())
		return
	}
	m.Run()
}

// workWithFailures pretends that every scene fails with two deviations, and that election fails
// with one from its third choice point on.
func workWithFailures() error {
	for in := json.NewDecoder(os.Stdin); ; {
		var q explore.Request
		if err := in.Decode(&q); err != nil {
			return err
		}
		var r explore.Response
		for choice := 1; q.Split && choice < 10; choice++ {
			s, _ := explore.ParseSchedule(fmt.Sprintf("%s/%d-drop-1", q.Prefix, choice))
			r.Parts = append(r.Parts, explore.Job{Prefix: s, More: q.More - 1})
		}
		if d := q.Prefix.Deviations; len(d) > 0 && (q.More > 0 || q.Prefix.Scene == "election" && d[0].Choice >= 3) {
			r.Failure = &explore.Execution{Schedule: q.Prefix, Violation: &explore.Violation{}}
		}
		if err := json.NewEncoder(os.Stdout).Encode(r); err != nil {
			return err
		}
	}
}

func options(worker string, parallel int) Options {
	return Options{Scenes: []string{"publish"}, Bound: 2, Kinds: []string{"kill"}, Parallel: parallel, Worker: []string{os.Args[0], worker}}
}

func TestShardsAddUpToTheWholeSearch(t *testing.T) {
	testsize.Large(t)
	longest := func(o Options) int64 {
		r, err := Run(t.Context(), o)
		if err != nil || r.Status != checker.Pass {
			t.Fatalf("%v\n%s", err, r.Summary())
		}
		return r.Scenes[0].Levels[2].Schedules
	}
	whole, sum := longest(options("real", 1)), int64(0)
	for i := range 4 {
		o := options("real", 2)
		o.Shard = Shard{i + 1, 4}
		sum += longest(o)
	}
	if sum != whole || whole == 0 {
		t.Errorf("the shards cover %d schedules, and the whole search %d", sum, whole)
	}
}

func TestTheFirstFailureWithTheFewestDeviationsIsReported(t *testing.T) {
	o := options("failing", 6)
	o.Scenes = []string{"publish", "election"}
	r, err := Run(t.Context(), o)
	if err != nil || r.Status != checker.Fail || r.Failure.Schedule.String() != "election/3-drop-1" {
		t.Errorf("got %s with %+v (%v)", r.Status, r.Failure, err)
	}
}

func TestAnInterruptedSearchIsInconclusive(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := options("real", 2)
	o.Kinds, o.Progress = nil, func(string, Level) { cancel() }
	if r, err := Run(ctx, o); err != nil || r.Status != checker.Inconclusive || !strings.Contains(r.Summary(), "not complete") {
		t.Errorf("%v\n%s", err, r.Summary())
	}
}

func TestAWorkerThatExitsIsAnError(t *testing.T) {
	if _, err := Run(t.Context(), options("broken", 2)); err == nil || !strings.Contains(err.Error(), os.ErrInvalid.Error()) {
		t.Errorf("got the error %v, want the worker's", err)
	}
}

func TestAFailureIsSavedAndDrawn(t *testing.T) {
	s, _ := explore.ParseSchedule("publish/2-drop-2")
	e, err := explore.Replay(s)
	if err != nil {
		t.Fatal(err)
	}
	e.Violation = &explore.Violation{Property: "conservation", Code: "lost", Detail: "<b>gone"}
	dir := t.TempDir()
	if err := Save(dir, e); err != nil {
		t.Fatal(err)
	}
	if loaded, err := Load(dir); err != nil || !reflect.DeepEqual(loaded, e) {
		t.Errorf("loaded %+v (%v), want %+v", loaded, err, e)
	}
	html, err := os.ReadFile(filepath.Join(dir, reports.ReportName))
	for _, want := range []string{"hero fail", "&lt;b&gt;gone", "--replay publish/2-drop-2", `<li class="fault">`, `<line class="way"`, `<li class="proof">`} {
		if !strings.Contains(string(html), want) {
			t.Errorf("the page lacks %s (%v)", want, err)
		}
	}
}

func TestAScheduleWithoutStepsIsNoPass(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, FileName), []byte(`{"schedule": "publish"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), "no steps") {
		t.Errorf("got %v, want an error about the missing steps", err)
	}
}
