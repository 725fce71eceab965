package compose

import (
	"errors"
	"slices"
	"testing"
	"time"

	"pestle/compose/internal/stack"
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
