package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"pestle/history"
	"pestle/internal/rundir"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file makes the workload's topic a twin of the topics of the brokers' owner.

// observeWithin is how long the brokers may take to list their topics.
const observeWithin = time.Minute

// twinning is what the driver knows about the twin.
type twinning struct {
	pending  bool            // the brokers have yet to be asked
	replayed bool            // the plan came with its twin
	early    []history.Event // the events that were judged without it
}

// prepareTwin chooses the twin if the brokers are running already. Others are asked before the topic is created.
func (l *runner) prepareTwin(ctx context.Context) error {
	_, imitates := l.system.(systems.Imitator)
	l.twin = twinning{pending: imitates && l.Plan.NeedsTwin(), replayed: l.Plan.Target.Twin != nil}
	if !l.twin.pending || len(l.Plan.Target.Running) == 0 {
		return nil
	}
	twin, err := l.chooseTwin(ctx, l.nodes)
	if err != nil {
		return err
	}
	return l.adoptTwin(twin)
}

// createTwin is create for a run that may not have its twin yet.
func (l *runner) createTwin(nodes []systems.Node, channels []string) {
	if !l.twin.pending {
		go l.create(nodes, channels)
		return
	}
	go func() {
		twin, err := l.chooseTwin(l.ctx, nodes)
		l.post(func() {
			if err == nil && l.twin.pending {
				err = l.adoptTwin(twin)
			}
			l.check(err)
			if err == nil {
				go l.create(nodes, channels)
			}
		})
	}()
}

// chooseTwin asks each node in turn until one has listed the owner's topics. It returns nil for a system
// whose topics have no properties.
func (l *runner) chooseTwin(ctx context.Context, nodes []systems.Node) (*target.Twin, error) {
	system := l.system.(systems.Imitator) // checked by prepareTwin
	var seen target.Observed
	turn := 0
	err := wait.Ready(ctx, wait.Limits{Within: observeWithin}, func(ctx context.Context) (err error) {
		ctx, cancel := wait.WithTimeout(ctx, attemptWithin)
		defer cancel()
		seen, err = system.ObserveTopics(ctx, nodes[turn%len(nodes)], l.Plan.Workload.Topic)
		turn++
		if errors.Is(err, errors.ErrUnsupported) {
			return wait.Final(err)
		}
		return err
	})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, errors.ErrUnsupported):
		return nil, nil
	case err != nil:
		return nil, l.setupError("ask the brokers for their topics: " + err.Error())
	}
	twin := l.Plan.ChooseTwin(seen, system.Wanted())
	return &twin, nil
}

// adoptTwin gives a twin to the adapter, to the checker and to the clients, which have not started yet.
func (l *runner) adoptTwin(twin *target.Twin) error {
	early := l.twin.early
	l.twin = twinning{}
	if twin == nil {
		return nil
	}
	l.Plan.Target.Twin = twin
	system, err := catalog.Open(l.Plan.Target)
	if err != nil {
		return err
	}
	l.system = system
	if aware, ok := system.(systems.ClusterAware); ok {
		aware.UseCluster(&l.cluster)
	}
	if l.Restart != nil {
		l.Restart(l.Plan)
		for i := 0; i < len(early) && err == nil; i++ {
			err = l.Sink(&early[i])
		}
	}
	return errors.Join(err, RecordTwin(l.Dir, twin))
}

// RecordTwin adds a twin to the plan in a run directory. It keeps the file, which containers may have mounted.
func RecordTwin(dir string, twin *target.Twin) error {
	plan, err := scenarios.ReadPlan(rundir.Plan(dir))
	if err != nil {
		return fmt.Errorf("record the twin: %w", err)
	}
	plan.Target.Twin = twin
	if err := os.WriteFile(rundir.Plan(dir), plan.Canonical(), 0o644); err != nil {
		return fmt.Errorf("record the twin: %w", err)
	}
	return nil
}
