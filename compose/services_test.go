package compose

import (
	"syscall"
	"testing"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/scenarios"
)

func TestABrokersCrashInAStopIsReported(t *testing.T) {
	const panicked, aborted, killed, interrupted = 2, 128 + int(syscall.SIGABRT), 128 + int(syscall.SIGKILL), 128 + int(syscall.SIGINT)
	for _, c := range []struct {
		role       faults.Role
		code, want int
	}{
		{faults.Broker, panicked, panicked},
		{faults.Broker, aborted, aborted},
		{faults.Broker, killed, 0},
		{faults.Broker, interrupted, 0},
		{faults.Application, panicked, 0},
	} {
		s := newService(stack.Unit{}, &pod{Process: scenarios.Process{Role: c.role}})
		s.stopping.Store(true)
		got := s.judged(exitOf(c.code, false))
		if got.Code != c.want {
			t.Errorf("the exit of a %s with %d in a stop is reported as %d, want %d", c.role, c.code, got.Code, c.want)
		}
	}
}
