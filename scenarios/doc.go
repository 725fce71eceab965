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
//
// # Adding a key
//
// Add a key only where no default can be right, because users then depend on its name and its
// default.
//
//  1. Add a form.Key to the list of its section in scenarios/, or in services/ if it describes a
//     service, such as standardKeys. The key's shape, range and description give the validation,
//     the schema and the reference. scenarios/key_reference_test.go says which reader needs it.
//  2. Read the key where its section is added to the plan, as in addStandard. Reject a conflict
//     with another key with Scenario.contradiction, or with File.Reject in services/.
//  3. Store the value in a plan field with omitempty, whose zero value means the behaviour without
//     the key. An unchanged scenario then keeps its plan, and a stored plan still replays.
//  4. Check the field's range in the plan's validation too, as in validateStandard, because users
//     can edit plan.json.
//
// # Adding a feature
//
// Add a line to scenarios/features.go, with a key for the feature's random stream. That key must
// never change, because existing seeds would get different plans. The feature draws all its values
// into the plan. Declare the capabilities that it needs in systems/target/capability.go.
//
// # Adding a part of an episode
//
// Add its name to scenarios/episode.go, the rules for when it can occur to episode_space.go, and
// its faults to episode_steps.go. The seeds then combine it with all other parts. A new condition
// is an Evidence in faults/episode.go, which run/evidence.go decides. If a hazard depends on the
// part, add a need to episode_draw.go. Describe the part in docs/reference/episodes.md.
package scenarios
