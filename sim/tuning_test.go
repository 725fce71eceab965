package sim

import (
	"reflect"
	"slices"
	"testing"

	"pestle/broker/step"
	"pestle/scenarios"
)

// Each threshold and origin of a plan sets a field of its own, and together they set all
// fields. A field that a broker gains without a name in package scenarios would never be
// drawn.
func TestStaticPlanReachesEveryThresholdAndOrigin(t *testing.T) {
	s := scenarios.Simulation{Thresholds: map[string]int64{}, Origins: map[string]int64{}}
	for i, name := range scenarios.ThresholdNames() {
		s.Thresholds[name] = int64(1 + i)
	}
	for i, name := range scenarios.OriginNames() {
		s.Origins[name] = int64(1001 + i)
	}
	delete(s.Thresholds, "max_move_bytes") // it sets nothing, but stored plans have it, and each seed keeps its draws
	got := tuningOf(s)
	seen := map[int64]bool{got.uptime: true, got.wall: true}
	for _, v := range []reflect.Value{reflect.ValueOf(got.thresholds), reflect.ValueOf(got.origins)} {
		for i := range v.NumField() {
			n := v.Field(i).Convert(reflect.TypeFor[int64]()).Int()
			if n == 0 || seen[n] {
				t.Errorf("%s.%s has no name of its own in package scenarios", v.Type(), v.Type().Field(i).Name)
			}
			seen[n] = true
		}
	}
	if want := len(s.Thresholds) + len(s.Origins); len(seen) != want {
		t.Errorf("%d names set %d fields", want, len(seen))
	}
}

// A threshold without a guard would never be reported as idle.
func TestStaticEveryThresholdHasAGuard(t *testing.T) {
	got := []string{"append_bytes", "max_inflight", "max_unanswered"} // the Raft library applies these
	got = append(got, "max_move_bytes")                               // has no effect
	new(step.GuardCounts).Each(func(name string, isThreshold bool, _ int64) {
		if isThreshold || name == "" {
			got = append(got, name)
		}
	})
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(scenarios.ThresholdNames())); !slices.Equal(got, want) {
		t.Errorf("package broker/internal/guard has the thresholds %q, want %q", got, want)
	}
}
