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
// # The episodes of a seed
//
// With faults: hazards, every seed has the episodes that test the hazards. Each hazard's file in
// package hazards lists its own. Those that strike a consumer come last, because the consumer of a
// shared channel that holds the most messages is killed for good, and the others must take over.
//
// A cluster begins with repairs, whose parts are axes that each take turns (repair_draw.go). Its other
// episodes share their restarts, and take turns with their variants (episode_cluster.go).
//
// Each further episode is the one whose combinations of parts have not occurred for the longest
// time, counting the preceding seeds. Seeds 1 to 12 form one such sequence, 13 to 24 the next, and
// so on. Parts that put fewer messages at risk are drawn less often. Simple episodes run first, so
// that the simplest one gets the blame. Up to three that no hazard needs may form a chain, which
// waits for its messages only once.
//
// A large backlog has 2,100 messages in two of four seeds, and 5,200 and 10,500 in the others. The
// producers have a limited time, and stop before 256 MiB, so a slow broker gets fewer. One message
// in 40 has between 8 KB and 1 MB. A broker may refuse those, but must deliver what it acknowledged.
// If the backlog lives in memory, and the setup limits that, it then grows up to the limit; see run/memory.go.
//
// After a disk error that heals, a broker that still runs is left alone. If it serves within
// phases.recovery, it must deliver every message. Otherwise it is restarted, which violates
// nothing. If an episode stops a majority of another system's brokers, one that does not exit
// within 20 s is killed with a warning, because it may be waiting for the others.
//
// The consumer of a channel named kept leaves after the last episode with an empty queue. It
// returns after the large backlog or the last main fault, or once 20,000 messages or 64 MiB wait.
//
// Beside a list of faults, drawn episodes run after the lines without a group and before the
// groups, on the scenario's own channels. They leave out what the seed's settings are documented
// not to survive. Impaired disks need the slower FUSE disk, so a cluster of real processes gets
// them in about every second seed. Setting faults with --set also removes the episodes, unless
// --set names those too.
//
// # Avoided bugs
//
// The key avoid takes a bug's trigger out of drawn episodes, and leaves out the listed episodes,
// fault lines, trials of a sweep and settings of side topics that have it. A power loss may get a
// harmless model instead. Each such bug is named as an omission. If the reason of an entry of omits
// or avoidable names bugs in parentheses, that entry replaces these rules for those bugs.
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
// Add its name to faults/episode_parts.go and to its list in episode.go, the rules for when it can
// occur to episode_space.go, and its faults to episode_steps.go. Once a hazard has an episode with the
// part, the seeds combine it with all others. A new condition is an Evidence in faults/episode.go, which
// run/evidence.go decides. Describe the part in docs/guides/scenarios.md.
package scenarios
