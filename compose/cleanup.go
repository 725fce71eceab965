package compose

import (
	"context"
	"errors"
	"time"
)

// This file ends a run: it stops the pods and removes the Docker objects.

// closeWithin is the timeout for removing all Docker objects of a run.
const closeWithin = 4 * time.Minute

// removeRun removes all Docker objects labelled with a run, including those created by a
// step that failed halfway.
func (c *connection) removeRun(o runObjects) error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	runs, err := c.engine.Runs(ctx)
	if err != nil {
		return err
	}
	for _, r := range runs {
		if r.ID == o.run && r.Owner == o.labels[labelOwner] {
			err = errors.Join(err, c.engine.Remove(ctx, r))
		}
	}
	return err
}

// killAll ends all processes, so that their files are complete, and disconnects. It removes nothing.
func (g *podGroup) killAll() error {
	g.cancel()
	g.background.Wait() // no container starts after this
	ctx, cancel := context.WithTimeout(context.Background(), callWithin)
	defer cancel()
	_ = parallel(g.pods, func(p *pod) error { return g.engine.api.ContainerKill(ctx, p.process.id, "KILL") }) // most have exited
	return g.disconnect()
}

// disconnect ends the background work, and closes the connections to the engine.
func (g *podGroup) disconnect() error {
	var errs []error
	g.cancel()
	for _, p := range g.pods {
		errs = append(errs, p.close())
	}
	g.background.Wait()
	if g.evidence != nil {
		errs = append(errs, g.evidence.close())
	}
	return errors.Join(append(errs, g.engine.Close())...)
}
