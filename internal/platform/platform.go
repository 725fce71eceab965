// Package platform holds what the harness does differently on Linux and on macOS.
//
// The simulator, the checker, campaigns, the gate and the broker work on both.
// Runs with real processes or containers need Linux, and RequireLinux refuses
// them elsewhere before any work is done.
package platform

import (
	"errors"
	"fmt"
	"runtime"

	"pestle/internal/worlds"
)

// OS is the operating system that RequireLinux assumes. Only tests change it.
var OS = runtime.GOOS

// ErrNeedsLinux means that a feature does not work on this operating system.
var ErrNeedsLinux = errors.New("needs Linux")

// RequireLinux returns nil on Linux. Elsewhere it returns ErrNeedsLinux with the
// name of the feature and, unless it is empty, an alternative that works here.
func RequireLinux(feature, alternative string) error {
	if OS == "linux" {
		return nil
	}
	name := OS
	if OS == "darwin" {
		name = "macOS"
	}
	advice := "run it on a Linux machine or in a Linux virtual machine"
	if alternative != "" {
		advice += ", or " + alternative
	}
	return fmt.Errorf("%s %w, and this is %s; %s", feature, ErrNeedsLinux, name, advice)
}

// RequireWorld returns ErrNeedsLinux for a run with real processes or containers on another
// operating system. Such runs use one loopback address per run, /proc, and one monotonic
// clock shared with the containers.
func RequireWorld(world string) error {
	if !worlds.Has(world, worlds.Processes) || worlds.Has(world, worlds.Images) {
		return nil
	}
	return RequireLinux("the "+world+" world", "simulate Pestle's own broker with --world sim")
}
