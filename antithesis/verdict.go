package antithesis

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"pestle/checker"
	"pestle/history/stream"
	"pestle/reports"
	"pestle/reports/sdk"
	"pestle/scenarios"
)

// conclude consumes all remaining messages and checks the history. The eventually_ and
// finally_ commands both call it, because Antithesis runs only one of them in a test
// timeline.
func (g *commandEnv) conclude(ctx context.Context) error {
	if err := g.noteInstances(ctx); err != nil {
		return err
	}
	done, err := g.drain(ctx)
	if err != nil {
		return err
	}
	if err := g.assertions.Hit(drained, done, map[string]any{"within": g.Drain.String()}); err != nil {
		return err
	}
	verdict, err := g.checkHistories()
	if err != nil {
		return err
	}
	var found error
	for _, p := range verdict.Properties {
		if p.Status == checker.Fail {
			found = errors.Join(found, fmt.Errorf("%w of %s (%d in total); the first: %s", ErrViolation, p.Slug, p.Total, p.Violations[0].Detail))
		}
	}
	if found == nil && !done {
		found = fmt.Errorf("%w: not all messages were consumed within %v after the faults stopped", ErrViolation, g.Drain)
	}
	return found
}

// checkHistories runs the checker over all histories and writes the verdict to verdict.json
// and the assertion log.
func (g *commandEnv) checkHistories() (checker.Verdict, error) {
	config, err := g.config()
	if err != nil {
		return checker.Verdict{}, err
	}
	events, err := stream.ReadDir(g.State)
	if err != nil {
		return checker.Verdict{}, err
	}
	check := checker.New(config)
	for _, e := range events {
		if err := check.Observe(&e); err != nil {
			return checker.Verdict{}, err
		}
	}
	verdict := check.Verdict()
	run := reports.Run{
		ID: "composer", Scenario: "composer", World: "composer", Started: time.Now().UTC().Format(time.RFC3339),
		Environment: reports.Environment{Go: runtime.Version(), OS: runtime.GOOS, Arch: runtime.GOARCH, CPUs: runtime.NumCPU(), Pestle: g.Release},
	}
	if len(events) > 0 {
		run.Elapsed = events[len(events)-1].T - events[0].T
	}
	if err := reports.WriteVerdict(g.State, reports.NewVerdictFile(run, verdict, reports.Count(scenarios.Plan{}, events))); err != nil {
		return verdict, err
	}
	return verdict, g.assert(verdict)
}

// assert writes the verdict's properties and reachability claims to the Antithesis
// assertion log.
func (g *commandEnv) assert(v checker.Verdict) error {
	var errs []error
	sdk.Judged(
		func(a sdk.Assertion) { errs = append(errs, g.assertions.Declare(a)) },
		func(a sdk.Assertion, holds bool, details any) {
			errs = append(errs, g.assertions.Hit(a, holds, details))
		}, v.Properties, v.Claims)
	return errors.Join(errs...)
}

// hazardScope says why the template tests no hazard. Even a restart that it sees may have been graceful.
func (g *commandEnv) hazardScope() checker.HazardScope {
	scope := checker.HazardScope{Nodes: len(g.TCP), Limits: map[string]string{}}
	for _, hazard := range checker.Hazards() {
		scope.Limits[hazard.Name] = "Antithesis does not report its faults."
	}
	return scope
}

// config returns the checker's configuration. Antithesis does not reveal its faults, so
// liveness is not checked, and a property that can pass only after a known fault stays
// inconclusive. The checked properties must hold under any fault except clock faults.
func (g *commandEnv) config() (checker.Config, error) {
	names, err := g.names()
	if err != nil {
		return checker.Config{}, err
	}
	const unseen = "progress cannot be checked: that needs a period without faults, and Antithesis does not report when it injects them"
	c := checker.Config{
		Order: checker.OrderPartition, MaxTries: workload().Tries, MsgTimeout: int64(msgTimeout),
		Ready: map[string]int{}, HiddenFaults: true, ForeignFaults: true, Hazards: g.hazardScope(),
		Unpromised: map[string]string{
			checker.ProducerProgress: unseen, checker.ConsumerProgress: unseen,
			checker.AttemptsTruthful: "delivery counts cannot be checked: Antithesis does not report its faults, so any delivery may have been lost in transit",
		},
		Required: []string{
			checker.NoDataCorruption, checker.NoPhantomMessages, checker.NoDataLoss, checker.DeliveryGuarantee, checker.Drain,
		},
	}
	readers := map[string][]string{}
	for _, name := range names {
		w, err := g.read(name)
		if err != nil {
			return c, err
		}
		for _, consumer := range w.Consumers {
			readers[consumer.Channel] = append(readers[consumer.Channel], name)
			c.Ready[name] = consumer.InFlight
		}
		for range w.Producers {
			c.Producers = append(c.Producers, name)
		}
	}
	for _, channel := range channels() {
		c.Streams = append(c.Streams, checker.Stream{Topic: topic, Channel: channel, Consumers: readers[channel]})
	}
	return c, nil
}
