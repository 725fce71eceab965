package campaign

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/appnote"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
)

// This file finds out whether coarse jumps of the clock have caused a failure. They make short
// timers late, so a program that counts ticks needs more of the run's time than it would in real time.

// The directories, within a failed run's, of its fault alone with exact jumps and with coarse ones.
const exactDir, coarseDir = "exact", "coarse"

// harmlessCoarseJumps is the number of jumps of up to a second that cannot explain a missed deadline.
const harmlessCoarseJumps = 3

// clockEvidence is what a run's history says about its jumps and its last wait.
type clockEvidence struct {
	clock        appnote.Clock
	coarseBefore map[string]int // by trial, the number of coarse jumps before it
	lateInDrain  int            // the jumps of the drain that made a timer of the service late
	queueEmpty   bool           // the brokers were known to hold nothing for the service at the end
}

func readClockEvidence(dir string) (found clockEvidence) {
	saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness))
	if err != nil {
		return found
	}
	found.coarseBefore = map[string]int{}
	drainBegan, draining := false, false
	beginning := ""                               // the trial whose note about the clock comes next
	_ = saved.Walk(func(e *history.Event) error { // the checker reports a damaged history
		drainBegan = drainBegan || e.Ev == history.Phase && e.What == history.PhaseDrain
		switch n := e.AppNote().(type) {
		case appnote.TrialBegan:
			beginning = n.Name
		case appnote.Clock:
			if beginning != "" {
				found.coarseBefore[beginning] = n.CoarseJumps
				beginning = ""
			}
			if draining {
				found.lateInDrain += n.LateJumps - found.clock.LateJumps
			}
			draining = drainBegan // the first note of the drain is written as it begins
			found.clock = n
		case appnote.EffectsFinal:
			found.queueEmpty = n.Backlog == 0 && !n.BacklogUnknown
		}
		return nil
	})
	return found
}

// onDeadline returns the trial of the first violation, and reports whether every violation rests on
// a deadline that coarse jumps may have shortened.
func (c clockEvidence) onDeadline(verdict checker.Verdict) (trial string, all bool) {
	// A jump is at most a second, so these few take a negligible part of the drain from the service.
	const harmlessLateJumps = 100
	lossIsCertain := c.queueEmpty && c.lateInDrain <= harmlessLateJumps
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			missing := p.Slug == checker.NoLostEffects && v.Code != "effect-disappeared"
			if p.Class != checker.Liveness && (!missing || lossIsCertain) {
				return "", false
			}
		}
	}
	_, first, _ := reports.Subject(verdict)
	return first.Trial, verdict.Status == checker.Fail && c.clock.CoarseJumps-c.coarseBefore[first.Trial] > harmlessCoarseJumps
}

// repeatExactly repeats a failure that rests on a deadline, or else returns nil. A jump has caused
// the failure if its fault alone passes with exact jumps, needs a long quiet wait to do so, and
// fails again with coarse ones.
func repeatExactly(ctx context.Context, plan scenarios.Plan, o Options, verdict checker.Verdict) (repeat *reports.ExactRepeat, jumpCaused bool) {
	if !plan.SkipsTime() || o.repeating || ctx.Err() != nil {
		return nil, false
	}
	trial, onDeadline := readClockEvidence(o.Dir).onDeadline(verdict)
	if !onDeadline {
		return nil, false
	}
	alone := func(dir, mode string) (Result, error) {
		inner := o
		inner.Dir = filepath.Join(o.Dir, dir)
		inner.repeating = true
		if o.Line != nil {
			o.Line("repeating the fault with " + dir + " jumps of the clock, because the failure rests on a deadline")
		}
		return Run(ctx, plan.WithOnlyTrial(trial).WithTime(mode), inner)
	}
	exact, err := alone(exactDir, scenarios.TimeExact)
	if err != nil {
		return nil, false
	}
	repeat = &reports.ExactRepeat{Dir: exactDir, Status: exact.Outcome}
	if a := exact.Run.Application; exact.Outcome == reports.Passed && len(a.Clock.Cuts) > 0 {
		repeat.Status = reports.Inconclusive
	}
	if !mayBlameJumps(exact) {
		return repeat, false
	}
	coarse, err := alone(coarseDir, scenarios.TimeSkipped)
	return repeat, err == nil && coarse.Outcome == reports.Failed
}

// mayBlameJumps reports whether a run with exact jumps had the whole fault, and passed only after a
// wait that coarse jumps could stretch beyond a deadline.
func mayBlameJumps(exact Result) bool {
	// The shortest timers that a jump stretches are of a millisecond, and they become a second.
	const stretchable = 3 * time.Second
	a := exact.Run.Application
	if exact.Outcome != reports.Passed || len(a.Clock.Cuts) > 0 {
		return false
	}
	return slices.ContainsFunc(a.Trials, func(t reports.ApplicationTrial) bool { return t.Delay > int64(stretchable) })
}

// runAgainExactly replaces a run whose failure a jump has caused by one with exact jumps.
func runAgainExactly(ctx context.Context, plan scenarios.Plan, o Options) (Result, error) {
	if o.Line != nil {
		o.Line("note: coarse jumps of the clock caused that failure, so the run starts again with exact ones; standard.time: exact saves the detour")
	}
	if err := os.RemoveAll(o.Dir); err != nil {
		return Result{}, fmt.Errorf("empty the run directory, to start again with exact jumps: %w", err)
	}
	return Run(ctx, plan.WithTime(scenarios.TimeExact), o)
}
