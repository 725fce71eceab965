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

func TestTheAdviceForAFailedStartFollowsFromTheEvidence(t *testing.T) {
	for _, c := range []struct {
		shared, lines, want string
		exited              bool
	}{
		{"a and b share /store.", "open meta.inf: no such file", "a and b share /store.", true},
		{"", "open meta.inf: no such file", "The copy starts with empty volumes.", true},
		{"", "curl: (6) Could not resolve host", "The copy reaches no other network unless compose.allow has network.", true},
		{"", "loading", "It is still running, and may only be slow on a busy machine.", false},
		{"", "Error: bad cookie", "Its whole log is in the run directory.", true},
	} {
		s := newService(stack.Unit{SharedData: c.shared}, &pod{Process: scenarios.Process{Role: faults.Broker}})
		if c.exited {
			s.lastExit.Store(new(exitOf(1, false)))
		}
		if got := s.startAdvice(c.lines); got != c.want {
			t.Errorf("%q: got %q", c.lines, got)
		}
	}
}
