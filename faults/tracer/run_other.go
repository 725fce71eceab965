//go:build !linux

package tracer

import (
	"context"
	"errors"
)

// Run tells the harness that tracing is impossible, and replaces this process with the program.
func Run(_ context.Context, o Options) error {
	harness := dialHarness(o)
	if err := changeUser(); err != nil {
		return err
	}
	return runUntraced(o, harness, errors.New("tracing needs Linux"))
}
