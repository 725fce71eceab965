package systems_test

import (
	"testing"

	"pestle/systems"
)

func TestBefore(t *testing.T) {
	for version, want := range map[string]bool{
		"6.0.16": true, "5": true, "6.1.999-rc1": true,
		"6.2": false, "6.2.0": false, "6.10.0": false, "10.0.0": false, "6": false,
		"": false, "unknown: dial tcp 1.2.3.4": false, "99999999999999999999.1": false,
	} {
		if got := systems.Before(version, "6.2"); got != want {
			t.Errorf("Before(%q, 6.2) = %t, want %t", version, got, want)
		}
	}
}

func FuzzBefore(f *testing.F) {
	f.Add("2.9.25", "2.10")
	f.Fuzz(func(t *testing.T, a, b string) {
		if systems.Before(a, b) && systems.Before(b, a) || systems.Before(a, a) {
			t.Errorf("%q and %q are not ordered", a, b)
		}
	})
}
