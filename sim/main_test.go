package sim

import (
	"testing"

	"pestle/internal/platform"
)

// These tests allocate much and keep little, so the default settings would spend a large part
// of their time on garbage collection.
func TestMain(m *testing.M) {
	platform.TuneGCForSimulation()
	m.Run()
}
