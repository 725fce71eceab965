package scenarios_test

import (
	"fmt"
	"log"

	"pestle/scenarios"
)

// Load takes a file or the name of a built-in scenario, and settings as --set does.
func ExampleLoad() {
	scenario, err := scenarios.Load("first-light", []string{"target.durability=memory"})
	if err != nil {
		log.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 7)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(plan.Scenario, plan.Seed, plan.Target.Durability)
	// Output: first-light 7 memory
}

// A scenario and a seed expand to a plan, in which every random choice is made.
func ExampleExpand() {
	scenario, err := scenarios.Parse("kills.yaml", []byte(`
name: kills
target: {kind: pestle}
faults:
  - {kind: kill, target: broker, times: 2, for: 500ms..2s}
`), nil)
	if err != nil {
		log.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		log.Fatal(err)
	}
	for _, fault := range plan.Faults {
		fmt.Println(fault.Kind, fault.Target)
	}
	// Output:
	// kill broker-1
	// kill broker-1
}
