package compose

import (
	"context"
	"time"

	"pestle/compose/program"
)

// connection is a run's access to the Docker engine from this machine.
type connection struct {
	engine  *Engine // nil until the engine has answered
	owner   owner
	program string // path of the static binary for the containers
}

// open reaches the engine, removes what killed runs left behind, and finds the program for the
// containers. After an error, the engine may still have to be closed.
func (c *connection) open(ctx context.Context, o Options) (err error) {
	c.program = o.Program
	c.owner, err = self()
	if err != nil {
		return err
	}
	c.engine, err = Connect(ctx)
	if err != nil {
		return err
	}
	c.tidy(ctx, o.progress())
	if c.program != "" {
		return nil
	}
	c.program, err = program.Find(ctx, program.Wanted{Arch: c.engine.Facts().Architecture, Progress: o.progress()})
	return err
}

// tidyWithin is the timeout for removing the Docker objects that killed runs left behind.
const tidyWithin = 15 * time.Second

// tidy removes the Docker objects that killed runs left behind. A failure is only reported,
// because those objects do not interfere with this run.
func (c *connection) tidy(ctx context.Context, progress func(string)) {
	ctx, cancel := context.WithTimeout(ctx, tidyWithin)
	defer cancel()
	swept, err := c.engine.Sweep(ctx)
	for _, r := range swept {
		progress("removed the Docker objects left by an earlier run: " + r.Words())
	}
	if err != nil {
		progress("could not remove the Docker objects left by an earlier run: " + err.Error())
	}
}
