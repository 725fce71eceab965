package campaign

import (
	"context"
	"slices"

	"pestle/checker"
	"pestle/compose"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/systems/target"
)

// projectRemedies returns the settings of a Compose project that may explain a run's lost messages or
// effects. Only a live run calls it, because the project's files may change afterwards.
func projectRemedies(dir string, plan scenarios.Plan, verdict checker.Verdict) []string {
	if plan.Compose == nil || plan.Target.Config != nil { // the file of target.config has hints in its own words
		return nil
	}
	outages := outagesBeforeLoss(plan, verdict, func(observe func(*history.Event) error) error { return stream.Walk(dir, observe) })
	if len(outages) == 0 {
		return nil
	}
	remedies, _ := compose.LossySettings(context.Background(), plan, outages) // the verdict stands without a hint
	return remedies
}

// outagesBeforeLoss returns the worst that happened to each service before the run's last loss.
func outagesBeforeLoss(plan scenarios.Plan, verdict checker.Verdict, walk func(func(*history.Event) error) error) map[string]target.Outage {
	var losses []int64
	for _, p := range verdict.Properties {
		if p.Slug != checker.NoDataLoss && p.Slug != checker.NoLostEffects {
			continue
		}
		for _, v := range slices.Concat(p.Violations, p.Unlisted) {
			mayFollowOutage := v.Trial == "" || v.FaultClass == string(appnote.Outage)
			if mayFollowOutage {
				losses = append(losses, v.T)
			}
		}
	}
	if losses == nil {
		return nil
	}
	services := map[string]string{}
	for _, process := range scenarios.Cast(plan) {
		services[process.Name] = plan.ServiceOf(process)
	}
	last, outages := slices.Max(losses), map[string]target.Outage{}
	_ = walk(func(e *history.Event) error { // the part of a history that can be read is enough for a hint
		if e.Ev != history.Fault || e.Edge != history.EdgeEffective || e.T > last {
			return nil
		}
		service := services[e.Target]
		spec := faults.Kind(e.What).Spec()
		if spec.CutsPower {
			outages[service] = target.PowerWasLost
		} else if spec.Crashes() {
			outages[service] = max(outages[service], target.BrokerEnded)
		}
		return nil
	})
	return outages
}
