package campaign

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/report"
)

// This file repeats the failure of a service, if coarse jumps of the clock may have caused it.

// repeatExactly repeats a failure that late timers may have caused, or else returns nil.
func repeatExactly(ctx context.Context, plan scenarios.Plan, o Options, verdict checker.Verdict) (repeat *reports.ExactRepeat, jumpCaused bool) {
	if !plan.Demands().SkipsTime || o.repeating || ctx.Err() != nil {
		return nil, false
	}
	trial, onDeadline := readJumps(o.Dir).OnDeadline(reports.ServiceVerdict(verdict))
	if !onDeadline {
		return nil, false
	}
	if o.Line != nil {
		o.Line(announcement(verdict))
	}
	return report.CompareJumps(plan.Service().WithOnlyTrial(trial), func(dir string, alone services.Plan) (report.Repeated, error) {
		if ctx.Err() != nil {
			return report.Repeated{}, ctx.Err()
		}
		inner := o
		inner.Dir = filepath.Join(o.Dir, dir)
		inner.repeating = true
		if o.Line != nil {
			o.Line("repeating the fault in " + dir + "/, to see whether coarse jumps of the clock caused the failure")
		}
		r, err := Run(ctx, plan.WithService(alone), inner)
		return report.Repeated{Outcome: string(r.Outcome), Application: r.Run.Application}, err
	})
}

func readJumps(dir string) *report.Jumps {
	jumps := report.NewJumps()
	if saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness)); err == nil {
		_ = saved.Walk(func(e *history.Event) error { // the checker reports a damaged history
			jumps.Observe(e)
			return nil
		})
	}
	return jumps
}

// announcement returns the note that tells the user of a failure before it is repeated.
func announcement(verdict checker.Verdict) string {
	slug, first, _ := reports.Subject(verdict)
	what := strings.TrimRight(cmp.Or(first.Headline, first.Detail), ".")
	return "note: the run has violated " + slug + ": " + what + ". Late timers could explain that, so the fault is repeated. Ctrl-C skips the repeat and keeps the failure."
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
