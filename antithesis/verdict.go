package antithesis

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"time"

	"pestle/checker"
	"pestle/hazards"
	"pestle/history"
	"pestle/history/stream"
	"pestle/reports"
	"pestle/scenarios"
)

// conclude checks progress, consumes all remaining messages and checks the history. The
// eventually_ and finally_ commands both call it, because Antithesis runs only one of them in a
// test timeline.
func (g *commandEnv) conclude(ctx context.Context) error {
	if err := g.stopFaults(ctx, 2*g.Drain); err != nil {
		slog.Warn("continuing, because Antithesis stops the faults itself before a final command", "error", err)
	}
	recovered, err := g.checkFinalProgress(ctx)
	if err != nil {
		return err
	}
	done, err := g.drain(ctx)
	if err != nil {
		return err
	}
	if err := g.assertions.Hit(drained, done, map[string]any{"within": g.Drain.String()}); err != nil {
		return err
	}
	verdict, err := g.checkHistories(g.calmFrom(ctx, recovered))
	if err != nil {
		return err
	}
	var found error
	for _, p := range verdict.Properties {
		found = errors.Join(found, violationOf(p))
	}
	if found == nil && !done {
		found = fmt.Errorf("%w: not all messages were consumed within %v after the faults stopped", ErrViolation, g.Drain)
	}
	return found
}

// checkFinalProgress checks progress after the drivers have ended.
func (g *commandEnv) checkFinalProgress(ctx context.Context) (recovery, error) {
	if err := g.recordKills(ctx); err != nil {
		return recovery{}, err
	}
	reader, err := g.awaitOrderedConsumer(ctx)
	if err != nil {
		return recovery{}, err
	}
	defer reader.release()
	return g.checkProgress(ctx, reader)
}

// calmFrom returns the time since which no fault or election can have happened, or never.
func (g *commandEnv) calmFrom(ctx context.Context, recovered recovery) int64 {
	backlog, term := g.backlog(ctx)
	if recovered.at == 0 || backlog == nil || term != recovered.term {
		return never
	}
	return recovered.at
}

// judge returns the verdict for a history and the stored checks of progress.
func (g *commandEnv) judge(events []history.Event, calmFrom int64) (checker.Verdict, error) {
	config, err := g.config()
	if err != nil {
		return checker.Verdict{}, err
	}
	windows, err := g.windows()
	if err != nil {
		return checker.Verdict{}, err
	}
	traces := g.tracesOfFaults(events)
	check := checker.New(config)
	for _, e := range g.withFaults(events, traces, calmFrom) {
		if err := check.Observe(&e); err != nil {
			return checker.Verdict{}, err
		}
	}
	firstFault := int64(never)
	if len(traces) > 0 {
		firstFault = traces[0].at
	}
	return withProperties(check.Verdict(),
		judgeProgress(checker.ProducerProgress, windows, firstFault),
		judgeProgress(checker.ConsumerProgress, windows, firstFault)), nil
}

// withProperties replaces the results of required properties, and updates the status and its reason.
func withProperties(v checker.Verdict, results ...checker.Property) checker.Verdict {
	clauses := v.Missing()
	v.Reason = ""
	ofWholeRun := clauses[:len(clauses)-len(v.Missing())]
	for _, result := range results {
		v.Properties[slices.IndexFunc(v.Properties, func(p checker.Property) bool { return p.Slug == result.Slug })] = result
		if result.Status == checker.Fail || v.Status == checker.Pass {
			v.Status = result.Status
		}
	}
	if v.Status == checker.Fail {
		v.Reason = strings.Join(ofWholeRun, "; ")
	} else {
		v.Reason = strings.Join(append(ofWholeRun, v.Missing()...), "; ")
	}
	return v
}

// checkHistories judges all histories, and writes the verdict to verdict.json and the assertion log.
func (g *commandEnv) checkHistories(calmFrom int64) (checker.Verdict, error) {
	events, err := stream.ReadDir(g.State)
	if err != nil {
		return checker.Verdict{}, err
	}
	verdict, err := g.judge(events, calmFrom)
	if err != nil {
		return verdict, err
	}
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

// hazardScope says why the template tests no hazard. Even a restart that it sees may have been graceful.
func (g *commandEnv) hazardScope() checker.HazardScope {
	scope := checker.HazardScope{Nodes: len(g.TCP), Limits: map[string]string{}}
	for _, hazard := range hazards.All() {
		scope.Limits[hazard.Name] = "Antithesis does not report its faults."
	}
	return scope
}

// required returns the properties for which the template must collect evidence.
func required() []string { return append(checker.Core(), checker.Drain) }

// config returns the checker's configuration. The checked properties must hold under any fault
// except clock faults.
func (g *commandEnv) config() (checker.Config, error) {
	names, err := g.names()
	if err != nil {
		return checker.Config{}, err
	}
	const separate = "the template checks progress itself"
	c := checker.Config{
		Order: checker.OrderPartition, MaxTries: workload().Tries, MsgTimeout: int64(msgTimeout),
		Ready: map[string]int{}, HiddenFaults: true, ForeignFaults: true, Hazards: g.hazardScope(),
		Unpromised: map[string]string{
			checker.ProducerProgress: separate, checker.ConsumerProgress: separate,
			checker.AttemptsTruthful: "delivery counts cannot be checked: Antithesis does not report its faults, so any delivery may have been lost in transit",
		},
		Required: required(),
	}
	if len(g.TCP) > 1 {
		c.Unpromised[checker.AckFinality] = "no finish can be proven durable: the template does not see every change of leader"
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
