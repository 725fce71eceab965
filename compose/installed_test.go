package compose

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/scenarios"
	"pestle/systems"
)

// What a command says of its environment goes before what this machine has.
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

// A fault that only Pestle's broker can carry out is refused with what is there
// instead; others are for every system.
func TestFaultsOfAnInstalledSystem(t *testing.T) {
	h := paper()
	h.engine, h.layout.Plan.Target = &Engine{}, scenarios.Target{Kind: "nats"}
	for _, spec := range faults.Kinds() {
		d, ours := injectorOf(spec.Kind)
		if !ours || spec.Class == faults.OfClock { // which goes wrong from outside
			continue
		}
		why := d.can(h, faults.Fault{Kind: spec.Kind, Target: "broker-1", Rate: 1})
		inside := spec.Class == faults.OfDisk || spec.Class == faults.OfMedia || spec.Kind == faults.PowerLoss
		if inside != strings.Contains(why, "nats is another program") {
			t.Errorf("%s: %q", spec.Kind, why)
		}
	}
}
