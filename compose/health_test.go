package compose

import (
	"errors"
	"slices"
	"testing"
	"time"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/scenarios"
)

func TestFirstChecksRunWhenTheEngineWouldRunThem(t *testing.T) {
	const second = time.Second
	for name, c := range map[string]struct {
		check               stack.HealthCheck
		restartAt, passFrom int
		want                []int
	}{
		"after each interval":   {check: stack.HealthCheck{Interval: 20 * second, StartInterval: 5 * second}, passFrom: 50, want: []int{20, 40, 60}},
		"in the start period":   {check: stack.HealthCheck{Interval: 20 * second, StartInterval: 5 * second, StartPeriod: 12 * second}, passFrom: 30, want: []int{5, 10, 15, 35}},
		"anew after a restart":  {check: stack.HealthCheck{Interval: 20 * second}, restartAt: 30, passFrom: 45, want: []int{20, 50}},
		"once if all goes well": {check: stack.HealthCheck{Interval: 3 * second}, want: []int{3}},
	} {
		t.Run(name, func(t *testing.T) {
			var checks firstChecks
			var ran []int
			started := time.Unix(0, 0)
			for elapsed := range 100 {
				now := time.Unix(int64(elapsed), 0)
				if elapsed == c.restartAt {
					started = now
				}
				err := checks.runIfDue(started, func() time.Time { return now }, c.check.PauseAt, func() error {
					ran = append(ran, elapsed)
					if elapsed < c.passFrom {
						return errors.New("refused")
					}
					return nil
				})
				if healthy := elapsed >= slices.Max(c.want); healthy != (err == nil) {
					t.Fatalf("after %d s, the result is %v", elapsed, err)
				}
			}
			if !slices.Equal(ran, c.want) {
				t.Errorf("the checks ran after %v s, want %v", ran, c.want)
			}
		})
	}
}

func TestOnlyAnInheritedCheckThatNothingWaitsForIsDropped(t *testing.T) {
	for name, c := range map[string]struct {
		own, store, awaited, replicaPassed, young bool
		want                                      bool
	}{
		"a worker with the API's image": {want: true},
		"its own check":                 {own: true},
		"a store":                       {store: true},
		"a service waits for it":        {awaited: true},
		"a replica has passed it":       {replicaPassed: true},
		"it may still be starting":      {young: true},
	} {
		unit := stack.Unit{Service: "worker", Inherits: !c.own}
		worker := newService(unit, &pod{Process: scenarios.Process{Role: faults.Application, Store: c.store}})
		replica := newService(unit, nil)
		replica.wasHealthy.Store(c.replicaPassed)
		api := newService(stack.Unit{Service: "api", Needs: map[string]string{"worker": stack.Started}}, nil)
		if c.awaited {
			api.Needs["worker"] = stack.Healthy
		}
		age := inheritedWithin
		if c.young {
			age -= time.Second
		}
		h := &projectHost{services: []*service{worker, replica, api}}
		if got := h.isCheckForeign(worker, age); got != c.want {
			t.Errorf("%s: the check is dropped: %v, want %v", name, got, c.want)
		}
	}
}

func TestABrokerIsNotUpByItsOtherPorts(t *testing.T) {
	s := newService(stack.Unit{Ports: []string{"4369", "5672", "25672"}, Serves: "5672"}, nil)
	if got := s.awaitedPorts(); !slices.Equal(got, []string{"5672"}) {
		t.Errorf("got %q", got)
	}
}
