package bench

import (
	"runtime"
	"testing"

	"pestle/campaign"
	"pestle/history/random"
	"pestle/internal/platform"
	"pestle/scenarios"
	"pestle/sim"
)

// BenchmarkSimulate simulates and checks seeds 1 to N in this process, so that -cpuprofile
// sees them. It logs a digest of their trace hashes, which an optimization must not change.
//
//	go test -run - -bench Simulate/everything -benchtime 10x -cpu 1 -cpuprofile cpu.out ./campaign/bench
func BenchmarkSimulate(b *testing.B) {
	rate := runtime.MemProfileRate
	platform.TuneGCForSimulation()
	runtime.MemProfileRate = rate // for -memprofile
	for _, name := range []string{"bench-sim", "everything", "swarm"} {
		b.Run(name, func(b *testing.B) {
			scenario, err := scenarios.Parse("bench-sim.yaml", []byte(simScenario), nil)
			if name != scenario.Name {
				scenario, err = scenarios.BuiltIn(name)
			}
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			var seed, steps, digest uint64
			for b.Loop() {
				seed++
				plan, err := scenarios.Expand(scenario, seed)
				if err != nil {
					b.Fatal(err)
				}
				result, check, err := campaign.Simulate(b.Context(), sim.Options{Plan: plan})
				if err != nil {
					b.Fatal(err)
				}
				check.Verdict()
				steps += result.Steps
				digest = random.Mix(digest ^ result.TraceHash)
			}
			b.ReportMetric(float64(steps)/float64(seed), "steps/op")
			b.Logf("digest of %d trace hashes: %016x", seed, digest)
		})
	}
}
