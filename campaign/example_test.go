package campaign_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"pestle/campaign"
	"pestle/scenarios"
)

// Run a scenario in the simulator, then check the saved run again. In a test, use
// t.Context() and t.TempDir(), and compare the outcome with reports.Passed.
func ExampleRun() {
	scenario, err := scenarios.Parse("small.yaml", []byte(`
name: small
target: {kind: pestle}
workload:
  producers: {count: 1, rate: 20/s}
phases:
  warm_up: {acks: 10, within: 10s}
  chaos: 12s
  quiet: {every: 6s, for: 3s}
  recovery: 2s
  drain: 10s
faults:
  - {name: away, kind: kill, target: consumer-ordered, for: 600ms}
  - {kind: kill, target: broker, for: 200ms, after: {fault: away, delay: 300ms}}
`), nil)
	if err != nil {
		log.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		log.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "small-")
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()

	result, err := campaign.Run(context.Background(), plan, campaign.Options{World: campaign.WorldSim, Dir: dir})
	fmt.Println("run:", result.Outcome, err)
	result, err = campaign.Check(dir)
	fmt.Println("check:", result.Outcome, err)
	// Output:
	// run: pass <nil>
	// check: pass <nil>
}
