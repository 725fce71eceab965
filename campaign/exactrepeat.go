package campaign

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/services"
)

// This file finds out whether coarse jumps of the clock have caused a failure. They make short
// timers late, so a program that counts ticks needs more of the run's time than it would in real
// time, and a heartbeat can miss its lease.

// The directories, within a failed run's, of its fault alone with exact jumps and with coarse ones.
const exactDir, coarseDir = "exact", "coarse"

const (
	// harmlessCoarseJumps is the number of coarse jumps that cannot explain a missed deadline. The first
	// ones of a wait are the shortest.
	harmlessCoarseJumps = 3
	// harmlessLateJumps is the number of late jumps that take only a small part of a long wait from the service.
	harmlessLateJumps = 100
	// ampleWait gives a store that counts its ticks about as many as the brief wait of an exact repeat would.
	ampleWait = int64(time.Hour)
)

// stretch is a part of a run.
type stretch struct {
	length int64
	late   int // the jumps that made a timer of the service late
}

// wasAmple reports whether a repeat would give the service no more ticks than it has had.
func (s stretch) wasAmple() bool { return s.length >= ampleWait && s.late <= harmlessLateJumps }

func (s stretch) plus(other stretch) stretch {
	return stretch{s.length + other.length, s.late + other.late}
}

// episode is a trial together with the waits and the malformed inputs that follow it.
type episode struct {
	began int64
	stretch
}

// episodeAt returns the stretch of the episode in which something was found.
func (c clockEvidence) episodeAt(t int64) (found stretch) {
	for _, e := range c.episodes {
		if e.began < t {
			found = e.stretch
		}
	}
	return found
}

// clockEvidence is what a run's history says about its jumps and its waits.
type clockEvidence struct {
	clock      appnote.Clock
	clockAt    int64 // the time of that note
	episodes   []episode
	queueEmpty bool // the brokers were known to hold nothing for the service at the end

	trials       map[string]stretch // by name
	coarseBefore map[string]int     // by trial, the number of coarse jumps before it
}

func readClockEvidence(dir string) clockEvidence {
	reader := newEvidenceReader()
	if saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness)); err == nil {
		_ = saved.Walk(reader.observe) // the checker reports a damaged history
	}
	return reader.clockEvidence
}

// evidenceReader collects a clockEvidence. The harness notes the clock just after each trial has
// begun, and just after the drain has.
type evidenceReader struct {
	clockEvidence
	trial      string        // the latest trial whose fault has taken effect, until the next one begins
	beginning  appnote.Trial // the trial whose note about the clock comes next
	current    stretch       // the trial in progress
	trialEnded bool          // the next note of the clock ends that trial
}

func newEvidenceReader() *evidenceReader {
	return &evidenceReader{clockEvidence: clockEvidence{episodes: []episode{{}}, trials: map[string]stretch{}, coarseBefore: map[string]int{}}}
}

func (r *evidenceReader) observe(e *history.Event) error {
	if e.Ev == history.Phase && e.What == history.PhaseDrain {
		r.trialEnded = true
	}
	switch n := e.AppNote().(type) {
	case appnote.TrialBegan:
		r.beginning = n.Trial
		r.trialEnded = true
	case appnote.Struck:
		r.trial = n.Name
	case appnote.Clock:
		r.observeClock(n, e.T)
	case appnote.EffectsFinal:
		r.queueEmpty = n.Backlog == 0 && !n.BacklogUnknown
	}
	return nil
}

func (r *evidenceReader) observeClock(n appnote.Clock, at int64) {
	passed := stretch{length: at - cmp.Or(r.clockAt, at), late: n.LateJumps - r.clock.LateJumps}
	r.current = r.current.plus(passed)
	latest := &r.episodes[len(r.episodes)-1]
	latest.stretch = latest.plus(passed)
	if r.beginning.Name != "" && r.beginning.ClassOrDefault() != appnote.BadInput {
		r.episodes = append(r.episodes, episode{began: at})
	}
	r.clockAt = at
	r.clock = n
	if r.beginning.Name != "" {
		r.coarseBefore[r.beginning.Name] = n.CoarseJumps
		r.beginning = appnote.Trial{}
	}
	if !r.trialEnded {
		return
	}
	if r.trial != "" {
		r.trials[r.trial] = r.current
	}
	r.trial = ""
	r.trialEnded = false
	r.current = stretch{}
}

// mayExplain reports whether a violation rests on a deadline that coarse jumps may have shortened. That
// can be a deadline of the service's own, such as a lease, if a jump made one of its timers late.
func (c clockEvidence) mayExplain(p checker.Property, v checker.Violation) bool {
	trial := c.trials[v.Trial]
	wait := c.episodeAt(v.T)
	// A kill at a step decides the fate of its input before any timer is late.
	isKill := strings.HasPrefix(v.Trial, history.AtStepKill)
	lacksEffect := p.Slug == checker.NoLostEffects && v.Code != "effect-disappeared" && v.Code != "input-set-aside"
	missing := lacksEffect || p.Slug == checker.ApplicationInvariant // which may only lack a late repair
	switch {
	case v.Code == "malformed-input-never-given-up": // it rests on a count
		return false
	case trial.late > 0 && !isKill:
		return true
	case p.Class == checker.Liveness:
		return !trial.wasAmple()
	case missing && wait.wasAmple():
		return false
	case missing:
		mayBeQueued := !c.queueEmpty || v.Code == "input-stranded"
		return mayBeQueued || wait.late > harmlessLateJumps
	}
	return false
}

// onDeadline returns the trial of the first violation, and reports whether coarse jumps may explain
// every violation.
func (c clockEvidence) onDeadline(verdict checker.Verdict) (trial string, all bool) {
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			if !c.mayExplain(p, v) {
				return "", false
			}
		}
	}
	_, first, _ := reports.Subject(verdict)
	return first.Trial, verdict.Status == checker.Fail && c.clock.CoarseJumps-c.coarseBefore[first.Trial] > harmlessCoarseJumps
}

// repeatExactly repeats a failure that late timers may have caused, or else returns nil.
func repeatExactly(ctx context.Context, plan scenarios.Plan, o Options, verdict checker.Verdict) (repeat *reports.ExactRepeat, jumpCaused bool) {
	if !plan.Demands().SkipsTime || o.repeating || ctx.Err() != nil {
		return nil, false
	}
	evidence := readClockEvidence(o.Dir)
	trial, onDeadline := evidence.onDeadline(verdict)
	if !onDeadline {
		return nil, false
	}
	if o.Line != nil {
		o.Line(announcement(verdict))
	}
	return compareJumps(plan.WithService(plan.Service().WithOnlyTrial(trial)), func(dir string, alone scenarios.Plan) (Result, error) {
		if ctx.Err() != nil {
			return Result{}, ctx.Err()
		}
		inner := o
		inner.Dir = filepath.Join(o.Dir, dir)
		inner.repeating = true
		if o.Line != nil {
			o.Line("repeating the fault in " + dir + "/, to see whether coarse jumps of the clock caused the failure")
		}
		return Run(ctx, alone, inner)
	})
}

// announcement returns the note that tells the user of a failure before it is repeated.
func announcement(verdict checker.Verdict) string {
	slug, first, _ := reports.Subject(verdict)
	what := strings.TrimRight(cmp.Or(first.Headline, first.Detail), ".")
	return "note: the run has violated " + slug + ": " + what + ". Late timers could explain that, so the fault is repeated. Ctrl-C skips the repeat and keeps the failure."
}

// compareJumps runs a plan with exact jumps and with coarse ones, in turn. A jump has caused the
// failure if every exact run passes, and every coarse run fails.
func compareJumps(plan scenarios.Plan, run func(dir string, plan scenarios.Plan) (Result, error)) (repeat *reports.ExactRepeat, jumpCaused bool) {
	// A race that fails at random imitates this many rounds in at most one case of 64.
	const rounds = 3
	for round := 1; round <= rounds; round++ {
		suffix := ""
		if round > 1 {
			suffix = "-" + strconv.Itoa(round)
		}
		exact, err := run(exactDir+suffix, exactlyAndBriefly(plan))
		if err != nil {
			return repeat, false
		}
		if repeat == nil || exact.Outcome == reports.Failed {
			repeat = describeRepeat(exactDir+suffix, exact)
		}
		if exact.Outcome != reports.Passed {
			return repeat, false
		}
		var alike bool
		plan, alike = withFaultsAsCut(plan, cutsOf(exact))
		if !alike {
			return repeat, false
		}
		coarse, err := run(coarseDir+suffix, plan)
		if err != nil || coarse.Outcome != reports.Failed {
			return repeat, false
		}
		if passedSlowly(exact) {
			break
		}
	}
	return repeat, true
}

// exactlyAndBriefly returns the plan of an exact repeat.
func exactlyAndBriefly(plan scenarios.Plan) scenarios.Plan {
	standard := *plan.Standard
	standard.Time = services.TimeExact
	standard.Long.Brief = true
	plan.Standard = &standard
	return plan
}

func cutsOf(r Result) []reports.WaitCut {
	if a := r.Run.Application; a != nil && a.Clock != nil {
		return a.Clock.Cuts
	}
	return nil
}

// isFault reports whether a wait is the length of a fault, and no deadline.
func isFault(cut reports.WaitCut) bool {
	return appnote.Wait(cut.Wait) == appnote.OutageWait || appnote.Wait(cut.Wait) == appnote.HoldWait
}

func describeRepeat(dir string, exact Result) *reports.ExactRepeat {
	repeat := &reports.ExactRepeat{Dir: dir, Status: exact.Outcome}
	for _, cut := range cutsOf(exact) {
		switch {
		case exact.Outcome == reports.Passed:
			repeat.Status = reports.Inconclusive
		case exact.Outcome == reports.Failed && !isFault(cut):
			repeat.Waited = max(repeat.Waited, cut.Waited)
		}
	}
	return repeat
}

// withFaultsAsCut returns the plan whose faults last as long as they did in a run with the given
// cuts. It reports false if a deadline was cut, because no run can then be compared with that one.
func withFaultsAsCut(plan scenarios.Plan, cuts []reports.WaitCut) (shortened scenarios.Plan, alike bool) {
	standard := *plan.Standard
	for _, cut := range cuts {
		switch {
		case !isFault(cut):
			return plan, false
		case appnote.Wait(cut.Wait) == appnote.HoldWait:
			standard.Long.Hold = min(standard.Long.Hold, cut.Waited)
		default:
			standard.Long.Outage = min(standard.Long.Outage, cut.Waited)
		}
	}
	plan.Standard = &standard
	return plan, true
}

// passedSlowly reports whether a run with exact jumps had the whole fault, and passed only after a
// wait that coarse jumps could stretch beyond a deadline. That explains a failure without more rounds.
func passedSlowly(exact Result) bool {
	// The shortest timers that a jump stretches are of a millisecond, and they become a second.
	const stretchable = 3 * time.Second
	slow := func(t reports.ApplicationTrial) bool { return t.Delay > int64(stretchable) }
	return len(cutsOf(exact)) == 0 && slices.ContainsFunc(exact.Run.Application.Trials, slow)
}

// runAgainExactly replaces a run whose failure a jump has caused by one with exact jumps.
func runAgainExactly(ctx context.Context, plan scenarios.Plan, o Options, began time.Time) (Result, error) {
	if o.Line != nil {
		o.Line("note: coarse jumps of the clock caused that failure, so the run starts again with exact ones")
	}
	if err := errors.Join(clearRun(o.Dir), os.Remove(rundir.Plan(o.Dir)), os.RemoveAll(filepath.Join(o.Dir, rundir.SecretsName))); err != nil {
		return Result{}, err
	}
	o.detour = time.Since(began)
	return Run(ctx, plan.WithService(plan.Service().WithTime(services.TimeExact)), o)
}

// detourWarnings returns the warning of a run that has replaced one with coarse jumps, if it has.
func detourWarnings(detour time.Duration) []string {
	if detour == 0 {
		return nil
	}
	return []string{"A first run failed only because coarse jumps of the clock made short timers late, so this run has exact jumps. " +
		"Set standard.time: exact to save that detour of " + format.Span(int64(detour)) + "."}
}
