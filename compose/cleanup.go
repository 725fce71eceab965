package compose

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"pestle/internal/wait"
)

// This file ends a run: it stops the pods and removes the Docker objects.

// closeWithin is the timeout for removing all Docker objects of a run.
const closeWithin = 4 * time.Minute

// removeRun removes all Docker objects labelled with a run, including those created by a
// step that failed halfway.
func (c *connection) removeRun(o runObjects) error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	_, err := c.engine.Clear(ctx, o.isRun)
	return err
}

// isRun reports whether a listed run is the one that has these objects.
func (o runObjects) isRun(r Run) bool { return r.ID == o.run && r.Owner == o.labels[labelOwner] }

// abandonedQuiet is the time without a new object after which the engine is taken to have no request left.
const abandonedQuiet = 2 * time.Second

// awaitAbandoned waits until the objects of a run no longer change. When Compose fails or is ended, the
// engine still completes its requests, and a late container would bring back its volumes without labels.
func (c *connection) awaitAbandoned(o runObjects) {
	ctx, cancel := context.WithTimeout(context.Background(), callWithin)
	defer cancel()
	var earlier string
	for {
		runs, err := c.engine.Runs(ctx)
		at := slices.IndexFunc(runs, o.isRun)
		if err != nil || at < 0 || runs[at].Words() == earlier { // the removal reports an error
			return
		}
		earlier = runs[at].Words()
		wait.Sleep(ctx, abandonedQuiet)
	}
}

// killAll ends all processes, so that their files are complete, and disconnects. It removes nothing.
func (g *podGroup) killAll() error {
	g.cancel()
	g.background.Wait() // no container starts after this
	ctx, cancel := context.WithTimeout(context.Background(), callWithin)
	defer cancel()
	g.disks.release(ctx)
	_ = parallel(g.pods, func(p *pod) error { return p.process.send(ctx, syscall.SIGKILL) }) // most have exited
	return g.disconnect()
}

// disconnect ends the background work, and closes the connections to the engine.
func (g *podGroup) disconnect() error {
	var errs []error
	g.cancel()
	for _, p := range g.pods {
		errs = append(errs, p.close())
	}
	if g.clients != nil {
		errs = append(errs, g.clients.close())
	}
	g.background.Wait()
	if g.evidence != nil {
		errs = append(errs, g.evidence.close())
	}
	return errors.Join(append(errs, g.engine.Close())...)
}
