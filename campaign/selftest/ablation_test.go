package selftest

import (
	"path/filepath"
	"testing"

	"pestle/scenarios"
)

// Every ablation must leave a valid scenario.
func TestEachAblationHasPlans(t *testing.T) {
	const source = "../.."
	list, err := Ablations(source)
	if err != nil {
		t.Fatal(err)
	}
	file, text, err := scenarios.Read(filepath.Join(source, "scenarios", Ablated+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range list {
		s, err := scenarios.Parse(file, text, a.Settings)
		for seed := uint64(1); seed <= 5 && err == nil; seed++ {
			_, err = scenarios.Expand(s, seed)
		}
		if err != nil {
			t.Errorf("%s: %.400v", a.Name, err)
		}
	}
}
