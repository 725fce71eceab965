package driver

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pestle/systems"
)

// slowStarter is a system whose node is ready at a certain time. It counts the probes.
type slowStarter struct {
	systems.System
	readyAt time.Time
	probes  atomic.Int64
}

func (s *slowStarter) Ready(context.Context, systems.Node) (bool, string) {
	s.probes.Add(1)
	return !time.Now().Before(s.readyAt), ""
}

func starting(t *testing.T, system systems.System) *runner {
	l := &runner{
		Options: Options{Host: &scripted{incarnations: map[string]int{}}}, nodes: []systems.Node{{Name: "broker-1"}},
		incarnations: map[string]int{"broker-1": 1}, callbacks: make(chan func(), 1), ctx: t.Context(),
	}
	l.use(system)
	l.start("broker-1")
	return l
}

// Readiness probes back off, because NATS logs a warning for each failed health check.
func TestProbesBackOff(t *testing.T) {
	for _, c := range []struct {
		start, delay time.Duration
		probes       int64
	}{
		{50 * time.Millisecond, 10 * time.Millisecond, 10},
		{3 * time.Second, 400 * time.Millisecond, 50},
		{2 * time.Minute, 500 * time.Millisecond, 300},
	} {
		synctest.Test(t, func(t *testing.T) {
			system := &slowStarter{readyAt: time.Now().Add(c.start)}
			<-starting(t, system).callbacks
			if delay, probes := time.Since(system.readyAt), system.probes.Load(); delay > c.delay || probes > c.probes {
				t.Errorf("a start of %v is seen %v late after %d probes, want at most %v and %d", c.start, delay, probes, c.delay, c.probes)
			}
		})
	}
}

func TestProbesEndWithTheIncarnation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := &slowStarter{readyAt: time.Now().Add(time.Minute)}
		l := starting(t, system)
		synctest.Wait()
		l.exited(Exit{Process: "broker-1", Code: 1})
		time.Sleep(2 * time.Minute) // on the test's fake clock
		if probes := system.probes.Load(); probes != 1 {
			t.Errorf("%d probes, want only the one before the exit", probes)
		}
	})
}
