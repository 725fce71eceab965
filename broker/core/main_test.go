package core

import (
	"flag"
	"os"
	"testing"

	"pestle/internal/platform"
	"pestle/internal/testsize"
)

// These tests allocate much and keep little, so the default settings would spend a large part
// of their time on garbage collection.
func TestMain(m *testing.M) {
	platform.TuneGCForSimulation()
	// A case of a property test takes tens of milliseconds here. The flag -rapid.checks still overrides this.
	if os.Getenv("RAPID_CHECKS") == "" {
		if err := flag.Set("rapid.checks", testsize.Pick("10", "100")); err != nil {
			panic(err)
		}
	}
	m.Run()
}
