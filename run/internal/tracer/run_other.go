//go:build !linux

package tracer

import (
	"context"
	"errors"
)

// Run tells the harness that tracing is impossible, and replaces this process with the service.
func Run(_ context.Context, o Options) error {
	return launch(o, func(*link) error { return errors.New("tracing needs Linux") })
}
