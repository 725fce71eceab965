package shrink

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/rate"
	"pestle/reports"
	"pestle/scenarios"
)

const sixEpisodes = `
name: six
worlds: [process]
target: {kind: redis, settings: {appendfsync: everysec}}
workload: {channels: [{name: a, consumers: 1}, {name: b, consumers: 2}]}
phases: {recovery: 7s, drain: 71s}
episodes:
  - {blow: pause}
  - {blow: stop}
  - {blow: kill, queue: held}
  - {blow: power-loss, impairment: slow-disk, model: posix}
  - {blow: kill, queue: publishing}
  - {blow: pause, queue: held}
`

func planOf(t *testing.T, text string) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Parse("scenario.yaml", []byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s.In(scenarios.WorldProcess), 1)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// slowTarget stands in for a broker with real processes. Each run takes time on the clock of a synctest bubble.
type slowTarget struct {
	// fails returns the failure of a plan's nth run, or the zero value.
	fails func(p scenarios.Plan, nth int) Fingerprint
	// harmedBy returns the kinds of fault that each lose a message. The default is a power loss.
	harmedBy func(p scenarios.Plan) []faults.Kind

	mu                sync.Mutex
	plans             []scenarios.Plan // in the order of their runs
	running, mostBusy int
}

const oneRun = 20 * time.Second

func (w *slowTarget) try(ctx context.Context, p scenarios.Plan, _ uint64) (Trial, error) {
	w.mu.Lock()
	w.plans = append(w.plans, p)
	nth := len(slices.DeleteFunc(slices.Clone(w.plans), func(other scenarios.Plan) bool { return other.Hash() != p.Hash() }))
	w.running++
	w.mostBusy = max(w.mostBusy, w.running)
	w.mu.Unlock()
	select {
	case <-ctx.Done():
	case <-time.After(oneRun):
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running--
	return w.trial(p, nth), ctx.Err()
}

// trial returns a run in which a message is acknowledged just before each harmful fault, and passed just after it.
func (w *slowTarget) trial(p scenarios.Plan, nth int) Trial {
	harmful := []faults.Kind{faults.PowerLoss}
	if w.harmedBy != nil {
		harmful = w.harmedBy(p)
	}
	watch := watchWithSuspects()
	var now int64
	observe := func(e history.Event) {
		now += 2 * second
		e.T = now
		watch.Observe(e)
	}
	publish := func(id string) {
		observe(history.Event{Ev: history.Attempt, Src: "producer-1", ID: id})
		observe(history.Event{Ev: history.Ack, Src: "producer-1", ID: id})
	}
	var entries []faults.Entry
	var lost []string
	for _, f := range p.Faults {
		harms := slices.Contains(harmful, f.Kind) && f.OnBroker()
		lostID, laterID := fmt.Sprint("lost-", f.Ref), fmt.Sprint("later-", f.Ref)
		if harms {
			publish(lostID)
			lost = append(lost, lostID)
		}
		observe(history.Event{Ev: history.Fault, Edge: history.EdgeEffective, What: string(f.Kind), Target: f.Target, Ref: f.Ref})
		observe(history.Event{Ev: history.Fault, Edge: history.EdgeEnded, Ref: f.Ref})
		entries = append(entries, faults.Entry{Ref: f.Ref, Kind: f.Kind, Target: f.Target, Effective: now - 2*second, Ended: now})
		if harms {
			publish(laterID)
			observe(history.Event{Ev: history.Consume, Src: "consumer-a-1", Channel: "a", ID: laterID})
		}
	}
	verdict := failing()
	if failure := w.fails(p, nth); failure != (Fingerprint{}) {
		verdict = failing(failure)
		property := &verdict.Properties[0]
		property.Violations = nil
		for _, id := range lost {
			property.Violations = append(property.Violations, checker.Violation{T: now, Cause: failure.Cause, ID: id, Channel: "a"})
		}
	}
	return watch.Trial(verdict, entries, "")
}

// shrink searches from a recorded failure of the plan, and returns the time that this took.
func (w *slowTarget) shrink(t *testing.T, plan scenarios.Plan, change func(*Options)) (r Result, took time.Duration, err error) {
	t.Helper()
	recorded := w.trial(plan, 0)
	o := Options{
		Plan: plan, World: scenarios.WorldProcess, Coarse: true, Recorded: &recorded, Oracle: w.try,
		Accept: usualAcceptance(scenarios.WorldProcess), Within: time.Hour, Spent: func() time.Duration { return 0 },
		writeFile: fileWriterFor(failedRun{plan: plan}, scenarios.WorldProcess, t.TempDir()),
	}
	if change != nil {
		change(&o)
	}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		r, err = Shrink(t.Context(), o)
		took = time.Since(began)
	})
	return r, took, err
}

func (w *slowTarget) mustShrink(t *testing.T, plan scenarios.Plan, change func(*Options)) Result {
	t.Helper()
	r, _, err := w.shrink(t, plan, change)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// needs returns a defect that shows in every plan with these faults on a broker.
func needs(kinds ...faults.Kind) func(scenarios.Plan, int) Fingerprint {
	return func(p scenarios.Plan, _ int) Fingerprint {
		if slices.ContainsFunc(kinds, func(kind faults.Kind) bool { return !has(p, kind, "broker") }) {
			return Fingerprint{}
		}
		return wanted
	}
}

func requireOnBrokers(t *testing.T, p scenarios.Plan, want ...faults.Kind) {
	t.Helper()
	var got []faults.Kind
	for _, f := range p.Faults {
		if f.OnBroker() {
			got = append(got, f.Kind)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the faults on brokers are %v, want %v", got, want)
	}
}

func TestTheSuspectedEpisodeIsTriedAloneFirst(t *testing.T) {
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	requireOnBrokers(t, target.plans[0], faults.DiskSlow, faults.PowerLoss)
	requireOnBrokers(t, r.Plan, faults.PowerLoss)
	if want := rate.Of(5, 5); r.Rate != want {
		t.Errorf("the rate is %+v, want %+v", r.Rate, want)
	}
	if !r.Minimal {
		t.Error("the result is not called minimal")
	}
	if r.Runs > reliableRuns+2 {
		t.Errorf("the search took %d runs", r.Runs)
	}
}

func TestADefectThatNeedsTwoEpisodesKeepsBoth(t *testing.T) {
	target := &slowTarget{fails: needs(faults.Stop, faults.PowerLoss)}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	requireOnBrokers(t, r.Plan, faults.Stop, faults.PowerLoss)
	if r.file == nil {
		t.Errorf("the result has no scenario file: %s", r.noFile)
	}
}

func TestTheResultNamesBothOfItsEpisodes(t *testing.T) {
	target := &slowTarget{fails: needs(faults.Stop, faults.PowerLoss)}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	got := reports.Smallest{Faults: 4, Episodes: describeEpisodes(r.Plan)}.Takes()
	want := "The failure needs 4 faults in 2 episodes (a graceful stop, with waiting messages; a power loss, with waiting messages)."
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnImpairmentThatTheDefectNeedsStays(t *testing.T) {
	target := &slowTarget{fails: needs(faults.DiskSlow, faults.PowerLoss)}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	requireOnBrokers(t, r.Plan, faults.DiskSlow, faults.PowerLoss)
}

func TestARareFailureIsReportedWithItsRate(t *testing.T) {
	target := &slowTarget{fails: func(p scenarios.Plan, nth int) Fingerprint {
		if nth%3 != 0 {
			return Fingerprint{}
		}
		return needs(faults.PowerLoss)(p, nth)
	}}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	if got := describeRate(r.Rate); got != "failed in 5 of 15 runs (33 %)" {
		t.Errorf("the result %s", got)
	}
}

func TestAFaultThatAlwaysDoesTheHarmIsPreferred(t *testing.T) {
	target := &slowTarget{
		harmedBy: func(scenarios.Plan) []faults.Kind { return []faults.Kind{faults.Stop, faults.PowerLoss} },
		fails: func(p scenarios.Plan, nth int) Fingerprint {
			if nth%2 == 1 && has(p, faults.Stop, "broker") {
				return wanted
			}
			return needs(faults.PowerLoss)(p, nth)
		},
	}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	requireOnBrokers(t, target.plans[0], faults.Stop)
	requireOnBrokers(t, r.Plan, faults.PowerLoss)
}

func TestAnImpairmentThatMakesTheFailureReliableStays(t *testing.T) {
	target := &slowTarget{fails: func(p scenarios.Plan, nth int) Fingerprint {
		if nth%2 == 1 {
			return needs(faults.PowerLoss)(p, nth)
		}
		return needs(faults.DiskSlow, faults.PowerLoss)(p, nth)
	}}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	requireOnBrokers(t, r.Plan, faults.DiskSlow, faults.PowerLoss)
}

func TestAPowerLossThatLosesMessagesFollowsABurst(t *testing.T) {
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	r := target.mustShrink(t, planOf(t, sixEpisodes), nil)
	if queue := r.Plan.Episodes[0].Queue; queue != faults.Publishing {
		t.Errorf("the queue is %s", queue)
	}
}

func TestWhichFailureOfACandidateCounts(t *testing.T) {
	readBack := Fingerprint{Property: checker.NoDataLoss, Cause: "missing when read back"}
	for name, c := range map[string]struct {
		withoutStop Fingerprint // the failure of a plan that lacks the graceful stop
		blamed      faults.Kind // the fault that it follows
		want        []faults.Kind
	}{
		"another property":                      {another, faults.PowerLoss, []faults.Kind{faults.Stop, faults.PowerLoss}},
		"the same loss, noticed in another way": {readBack, faults.PowerLoss, []faults.Kind{faults.PowerLoss}},
		"a loss after another kind of fault":    {readBack, faults.Kill, []faults.Kind{faults.Stop, faults.PowerLoss}},
	} {
		t.Run(name, func(t *testing.T) {
			isWhole := func(p scenarios.Plan) bool { return needs(faults.Stop, faults.PowerLoss)(p, 0) == wanted }
			target := &slowTarget{
				fails: func(p scenarios.Plan, _ int) Fingerprint {
					switch {
					case isWhole(p):
						return wanted
					case has(p, c.blamed, "broker"):
						return c.withoutStop
					}
					return Fingerprint{}
				},
				harmedBy: func(p scenarios.Plan) []faults.Kind {
					if isWhole(p) {
						return []faults.Kind{faults.PowerLoss}
					}
					return []faults.Kind{c.blamed}
				},
			}
			requireOnBrokers(t, target.mustShrink(t, planOf(t, sixEpisodes), nil).Plan, c.want...)
		})
	}
}

func TestASecondCauseBesideTheFailureIsNoOtherFailure(t *testing.T) {
	exited := Fingerprint{Property: checker.ComesBack, Cause: "exited"}
	notReady := Fingerprint{Property: checker.ComesBack, Cause: "not ready"}
	s := realSearch{search: search{want: exited}}
	for name, c := range map[string]struct{ shown, want []Fingerprint }{
		"beside the failure": {[]Fingerprint{exited, notReady, another}, []Fingerprint{another}},
		"in its place":       {[]Fingerprint{notReady}, []Fingerprint{notReady}},
	} {
		_, others := s.splitSymptoms(scenarios.Plan{}, Trial{Verdict: failing(c.shown...)})
		if !slices.EqualFunc(others, c.want, func(x Symptom, f Fingerprint) bool { return x.Fingerprint == f }) {
			t.Errorf("%s: the other failures are %v, want %v", name, others, c.want)
		}
	}
}

func TestTheSearchEndsWithinItsLimit(t *testing.T) {
	const limit = 9*oneRun + time.Second
	target := &slowTarget{fails: needs(faults.Stop, faults.PowerLoss)}
	r, took, err := target.shrink(t, planOf(t, sixEpisodes), func(o *Options) { o.Within = limit })
	if err != nil {
		t.Fatal(err)
	}
	if took > limit {
		t.Errorf("the search took %v", took)
	}
	if r.Complete {
		t.Error("the search is called complete")
	}
}

func TestAResultWithoutAScenarioFileSaysWhy(t *testing.T) {
	plan := planOf(t, sixEpisodes)
	notAsAFile := func(p scenarios.Plan, nth int) Fingerprint {
		if p.Scenario != plan.Scenario {
			return Fingerprint{}
		}
		return needs(faults.PowerLoss)(p, nth)
	}
	for limit, want := range map[time.Duration]string{
		9*oneRun + time.Second: "the search stopped early; continue it to look for one",
		24 * time.Hour:         "no scenario that resembles this plan has failed",
	} {
		target := &slowTarget{fails: notAsAFile}
		r := target.mustShrink(t, plan, func(o *Options) { o.Within = limit })
		if r.noFile != want {
			t.Errorf("within %v, the reason is %q, want %q", limit, r.noFile, want)
		}
	}
}

func TestALimitBeforeTheFirstFailureIsAnError(t *testing.T) {
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	_, _, err := target.shrink(t, planOf(t, sixEpisodes), func(o *Options) { o.Within = oneRun / 2 })
	if !errors.Is(err, ErrOutOfTime) {
		t.Errorf("got the error %v", err)
	}
}

func TestAFailureThatDoesNotRecurMayBeRare(t *testing.T) {
	target := &slowTarget{fails: func(_ scenarios.Plan, nth int) Fingerprint {
		if nth == 0 { // the recorded run
			return wanted
		}
		return Fingerprint{}
	}}
	_, _, err := target.shrink(t, planOf(t, sixEpisodes), nil)
	if !errors.Is(err, ErrNoFailure) {
		t.Fatalf("got the error %v", err)
	}
	want := fmt.Sprintf("did not occur again in %d runs, so it is fixed or rare", len(target.plans))
	if !strings.Contains(err.Error(), want) {
		t.Errorf("the error %q lacks %q", err, want)
	}
}

func TestCandidatesRunSideBySideWhereTheyFit(t *testing.T) {
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	_, took, err := target.shrink(t, planOf(t, sixEpisodes), func(o *Options) { o.fits = func(time.Duration) int { return 4 } })
	if err != nil {
		t.Fatal(err)
	}
	if target.mostBusy != 4 {
		t.Errorf("%d runs were under way at once, want 4", target.mostBusy)
	}
	if took > 4*oneRun {
		t.Errorf("the search took %v", took)
	}
}

func TestRunsThatFit(t *testing.T) {
	for name, c := range map[string]struct {
		cpuSeconds float64
		want       int
	}{
		"runs that mostly wait":    {1, 4},
		"half a core for each run": {10, 3},
		"a busy machine":           {40, 1},
		"unknown CPU time":         {0, 1},
	} {
		if got := runsThatFit(c.cpuSeconds, oneRun, 2, 4); got != c.want {
			t.Errorf("%s: %d runs fit, want %d", name, got, c.want)
		}
	}
}

func TestAFaultKeepsTheFaultsThatPreparedIt(t *testing.T) {
	plan := planOf(t, `
name: listed
target: {kind: redis}
workload: {channels: [{name: a, consumers: 1}]}
phases: {chaos: 120s}
faults:
  - {kind: pause, target: broker, for: 1s}
  - {name: backlog, kind: kill, target: consumer-a-1, for: 5s}
  - {kind: power-loss, target: broker, for: 1s, overlap: on, after: {fault: backlog, delay: 2s}}
  - {kind: kill, target: broker, for: 1s}
`)
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	r := target.mustShrink(t, plan, nil)
	requireOnBrokers(t, r.Plan, faults.PowerLoss)
	if !has(r.Plan, faults.Kill, "consumer") {
		t.Errorf("the kill that builds the backlog is gone:\n%s", r.Plan.Timetable())
	}
	if chaos := time.Duration(r.Plan.Phases.Chaos); chaos > 15*time.Second {
		t.Errorf("the chaos phase lasts %v", chaos)
	}
}

func TestTheScenarioFileIsShortAndKeepsTheBounds(t *testing.T) {
	original := planOf(t, sixEpisodes)
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	small := Shrunk{Result: target.mustShrink(t, original, nil)}
	dir := t.TempDir()
	if err := small.writeScenario(dir); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(filepath.Join(dir, ScenarioName))
	if err != nil {
		t.Fatal(err)
	}
	text := string(content)
	if lines := strings.Count(text, "\n"); lines > 30 {
		t.Errorf("the file has %d lines:\n%s", lines, text)
	}
	if !strings.Contains(text, "# It failed in 5 of 5 runs") {
		t.Errorf("the file lacks the rate:\n%s", text)
	}
	written := planOf(t, text)
	if written.Hash() != small.Plan.Hash() {
		t.Errorf("the file does not have the plan that was measured:\n%s", text)
	}
	if written.Phases.Recovery != original.Phases.Recovery {
		t.Errorf("the recovery bound is %d", written.Phases.Recovery)
	}
	if written.Phases.DrainWithin != original.Phases.DrainWithin {
		t.Errorf("the drain bound is %d", written.Phases.DrainWithin)
	}
}

func TestOnlyEpisodeKeepsItsPreparation(t *testing.T) {
	p := OnlyEpisode(planOf(t, sixEpisodes), 4, failing(wanted))
	if err := p.Validate(); err != nil {
		t.Fatal(err)
	}
	requireOnBrokers(t, p, faults.DiskSlow, faults.PowerLoss)
	if !slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return !f.OnBroker() }) {
		t.Errorf("no fault makes the messages wait:\n%s", p.Timetable())
	}
	if !slices.Equal(p.Properties, []string{checker.NoDataLoss}) {
		t.Errorf("the plan requires %v", p.Properties)
	}
}

func TestAnInterruptionKeepsTheBestResultSoFar(t *testing.T) {
	plan := planOf(t, sixEpisodes)
	target := &slowTarget{fails: needs(faults.PowerLoss)}
	recorded := target.trial(plan, 0)
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(oneRun+time.Second, interrupt)
		r, err := Shrink(ctx, Options{
			Plan: plan, World: scenarios.WorldProcess, Coarse: true, Recorded: &recorded, Oracle: target.try, Accept: Acceptance{Runs: 3, Hits: 1},
		})
		if err != nil {
			t.Fatal(err)
		}
		if r.Complete {
			t.Error("the search is called complete")
		}
		if want := rate.Of(1, 1); r.Rate != want {
			t.Errorf("the rate is %+v, want %+v", r.Rate, want)
		}
	})
}
