//go:build linux && !amd64 && !arm64

package tracer

import (
	"errors"
	"runtime"

	"pestle/faults/tracer/internal/seccomp"
	"pestle/faults/tracer/internal/wake"
)

func clockRules() []seccomp.Rule    { return nil }
func fileTimeRules() []seccomp.Rule { return nil }

func declineClock(Options, error) {}

func openClock(Options, *wake.Loop) (clock, error) {
	return nil, errors.New("skipping needs amd64 or arm64, not " + runtime.GOARCH)
}
