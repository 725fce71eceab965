package compose

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// This file lets the runs of a campaign use one image, which would otherwise be imported for each run.

type sharedImageKey struct{}

// ShareImage imports Pestle's image for many runs, and returns its name for WithImage. The caller must call
// remove after the last run. If the import fails, the name is "", and each run meets the cause itself.
func ShareImage(ctx context.Context) (name string, remove func() error) {
	var c connection
	err := c.open(ctx, Options{})
	if c.engine == nil {
		return "", func() error { return nil }
	}
	run := runID(fmt.Sprintf("%v/%d/campaign", c.owner, time.Now().UnixNano()))
	o := runObjects{run: run, labels: c.owner.labels(run)}
	if err == nil {
		importing, cancel := uncancelable(ctx)
		defer cancel()
		name, _ = c.engine.importImage(importing, c.program, run, o.labels)
	}
	return name, func() error { return errors.Join(c.removeRun(o), c.engine.Close()) }
}

// WithImage returns a context whose runs use the image of ShareImage, also in another process. A run still
// imports its own image if that one has gone, or holds another program.
func WithImage(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, sharedImageKey{}, name)
}

// provideImage returns the name of an image with a program. It imports one for the run unless the context
// has one.
func (e *Engine) provideImage(ctx context.Context, program, run string, labels map[string]string) (string, error) {
	shared, _ := ctx.Value(sharedImageKey{}).(string)
	if shared != "" && holdsProgram(shared, program) {
		if _, err := e.api.ImageInspect(ctx, shared); err == nil {
			return shared, nil
		}
	}
	return e.importImage(ctx, program, run, labels)
}
