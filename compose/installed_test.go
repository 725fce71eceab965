package compose

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/scenarios"
	"pestle/systems"
)

// A command's own environment variables override the inherited ones.
func TestEnvironmentOfAnInstalledSystem(t *testing.T) {
	t.Setenv("PATH", "/here")
	t.Setenv("JAVA_HOME", "/java")
	t.Setenv("SECRET", "is nobody's")
	got := installedCommand(systems.Command{Env: []string{"PATH=/release", "X=1"}}).Env
	for _, want := range []string{"PATH=/release", "X=1", "JAVA_HOME=/java", "HOME=/tmp"} {
		if !slices.Contains(got, want) {
			t.Errorf("%q lacks %s", got, want)
		}
	}
	if all := strings.Join(got, " "); strings.Contains(all, "SECRET") || strings.Contains(all, "/here") {
		t.Errorf("%q has more than it should", got)
	}
}

// Without the permission, a third-party broker gets no fault of its disk. All other faults work with
// every system.
func TestFaultsOfAnInstalledSystem(t *testing.T) {
	h := mockHost()
	h.engine, h.layout.Plan.Target = &Engine{}, scenarios.Target{Kind: "nats"}
	for _, spec := range faults.Kinds() {
		if h.injectorOf(spec.Kind) == nil || spec.Class == faults.OfClock { // checking a clock fault needs a real engine
			continue
		}
		why := h.Can(faults.Fault{Kind: spec.Kind, Target: "broker-1", Rate: 1})
		inside := spec.Class == faults.OfDisk || spec.Class == faults.OfMedia || spec.Kind == faults.PowerLoss
		if inside != (strings.Contains(why, "own broker, not with nats") || strings.Contains(why, "compose.allow")) {
			t.Errorf("%s: %q", spec.Kind, why)
		}
	}
}
