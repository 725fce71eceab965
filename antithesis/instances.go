package antithesis

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"sync"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/brokerapi"
	"pestle/internal/runnote"
)

// This file lets the checker see that a broker has restarted, although the platform reports no fault.

// noteInstances records the start time of each broker that answers. The commands that publish or consume
// do that before and after their work.
func (g *commandEnv) noteInstances(ctx context.Context) error {
	var mu sync.Mutex
	var all sync.WaitGroup
	var errs []error
	for _, broker := range g.HTTP {
		all.Go(func() {
			asked := stream.Now()
			var info brokerapi.Info
			if api(broker).Get(ctx, "/info", nil, &info) != nil {
				return // an unreachable broker is expected under faults
			}
			started := cmp.Or(info.StartTimeNS, info.StartTime) // nsqd reports only seconds
			mu.Lock()
			defer mu.Unlock()
			now := stream.Now()
			note := runnote.Line[history.Event](runnote.Instance{Broker: broker, ID: strconv.FormatInt(started, 10), Took: now - asked})
			note.T = now
			errs = append(errs, g.appendSighting(note))
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// appendSighting writes a note into the command's own history, which it creates on first use.
func (g *commandEnv) appendSighting(note history.Event) (err error) {
	if g.sightings == nil {
		g.sightings, err = g.newHarnessHistory()
		if err != nil {
			return err
		}
	}
	_, err = g.sightings.Append(note)
	return err
}

// watching returns work that notes the brokers' instances before and after it.
func watching(work func(*commandEnv, context.Context) error) func(*commandEnv, context.Context) error {
	return func(g *commandEnv, ctx context.Context) error {
		if err := g.noteInstances(ctx); err != nil {
			return err
		}
		return errors.Join(work(g, ctx), g.noteInstances(ctx))
	}
}
