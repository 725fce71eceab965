package shrink

import (
	"context"
	"fmt"

	"pestle/campaign"
	"pestle/history"
	"pestle/scenarios"
	"pestle/sim"
)

// Simulate is the Oracle for the simulation: it runs and checks a plan in memory. A panic
// in the broker is returned as a harness error, so that one candidate cannot end the
// search.
func Simulate(ctx context.Context, plan scenarios.Plan, noise uint64) (trial Trial, err error) {
	defer func() {
		if broken := recover(); broken != nil {
			err = fmt.Errorf("the simulation panicked: %v", broken)
		}
	}()
	var watch Watch
	result, check, err := campaign.Simulate(ctx, sim.Options{Plan: plan, Noise: noise, Sink: func(e *history.Event) error {
		watch.Observe(*e)
		return nil
	}})
	trial = watch.Trial(check.Verdict(), result.Faults, fmt.Sprintf("%016x", result.TraceHash))
	trial.Events = result.Events
	return trial, err
}
