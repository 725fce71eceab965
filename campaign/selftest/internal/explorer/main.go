// Command explorer performs the jobs of an exhaustive search, as `pestle explore-worker` does. The
// selftest builds it once for each planted bug, because it needs little more than the broker's core.
package main

import (
	"fmt"
	"os"

	"pestle/internal/platform"
	"pestle/sim/explore"
)

func main() {
	platform.TuneGCForSimulation()
	if err := explore.Work(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "explorer:", err)
		os.Exit(2)
	}
}
