// Package scenarios turns a scenario file and a seed into a plan: a complete description of
// a run, with every significant random choice already made.
//
// The package defines the scenario keys and their validation, the expansion, and the plan
// with its canonical encoding and hash. It starts no processes and reads no clock. Only
// load.go touches files: the scenario and plan.json. The rest is pure, so the same scenario
// and seed give the same bytes on every machine.
//
//	s, err := scenarios.Load("first-light", []string{"target.durability=memory"})
//	if err != nil {
//		return err // scenarios/first-light.yaml:12:9: … did you mean "timeout"?
//	}
//	plan, err := scenarios.Expand(s, 1)
//	if err != nil {
//		return err
//	}
//	fmt.Println(plan.ShortHash())
//	err = scenarios.WritePlan("plan.json", plan)
//
// A scenario is YAML. The table in keys.go defines its keys; schema.json and the key tables
// in docs/reference/scenario-keys.md are generated from it. A plan is JSON on one line:
//
//	{"claims":[…],"faults":[…],"phases":{…},"properties":[…],"scenario":"…",
//	 "schema":1,"seed":…,"target":{…},"workload":{…}}
package scenarios
