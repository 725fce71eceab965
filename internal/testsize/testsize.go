// Package testsize sorts tests by their cost, so that the usual commands stay fast:
//
//	go test -short ./...                 unit tests
//	go test ./...                        also the tests that call Slow
//	PESTLE_TEST_LARGE=1 go test …        also the tests that call Large, and the large sizes of Pick
//	PESTLE_TEST_FULL=1 go test …         also the tests that call Full, and the full sizes of Choose
//	PESTLE_TEST_INTEGRATION=1 go test …  also the tests that call Integration
//
// A test that takes over a second calls Slow. One that needs several CPU-seconds takes fewer seeds
// or cases from Pick, or else calls Large. A search takes its nightly size from Choose. A test
// that cannot be made small, or needs Chromium, calls Full. One that starts containers or a
// third-party broker calls Integration.
//
// A test that must know a server's port before the server starts calls testport.Address, because a
// port found by listening on port 0 can be taken as soon as it is released. Property tests draw
// new cases each time, unless RAPID_SEED is set, as it is in .ci/run.
package testsize

import (
	"os"
	"testing"
)

// IntegrationVariable is the environment variable that enables the integration tests.
const IntegrationVariable = "PESTLE_TEST_INTEGRATION"

// fullVariable is the environment variable that makes tests run at their full size.
const fullVariable = "PESTLE_TEST_FULL"

// largeVariable is the environment variable that selects the sizes which every change must pass in CI.
const largeVariable = "PESTLE_TEST_LARGE"

func isLarge() bool { return os.Getenv(largeVariable) != "" || os.Getenv(fullVariable) != "" }

// Slow skips the test under -short. It is for tests that take more than about a second.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: it runs without -short")
	}
}

// Large is like Slow, but also skips the test in a plain go test. It is for tests that every change
// must pass, and that need several seconds of CPU time.
func Large(t testing.TB) {
	t.Helper()
	Slow(t)
	if !isLarge() {
		t.Skipf("large test: set %s=1, or run .ci/run test", largeVariable)
	}
}

// Pick returns small in a plain go test, and large if tests run at their large or full size.
func Pick[T any](small, large T) T {
	if isLarge() {
		return large
	}
	return small
}

// Full skips the test unless tests run at their full size. It is for searches over seeds, and
// for tests that take many seconds and cannot be made smaller.
func Full(t testing.TB) {
	t.Helper()
	if os.Getenv(fullVariable) == "" {
		t.Skipf("long test: set %s=1, or run .ci/run long-tests", fullVariable)
	}
}

// Choose returns full if tests run at their full size, and otherwise usual. It is for a number
// of seeds or a list of cases.
func Choose[T any](usual, full T) T {
	if os.Getenv(fullVariable) != "" {
		return full
	}
	return usual
}

// Integration skips the test unless integration tests are enabled. It is for tests that
// start containers or third-party brokers, which take minutes of real time.
func Integration(t testing.TB) {
	t.Helper()
	if !IntegrationEnabled() {
		t.Skipf("integration test: set %s=1, or run .ci/run integration", IntegrationVariable)
	}
}

// IntegrationEnabled reports whether integration tests are to run.
func IntegrationEnabled() bool { return os.Getenv(IntegrationVariable) != "" }
