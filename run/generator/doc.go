// Package generator is the workload for the broker's whole API. It draws topics, channels,
// settings, consumers and requests, either independently or around themes, so that every feature
// meets every other one. Its topics are called side topics, because they run beside the main workload.
//
// The clients use any broker, and keep going during faults. They check only the syntax of what
// they receive. Everything else goes into the history as the records of package history/queue,
// for the checker's reference model. The simulator and the driver of real processes each provide
// a World. The generator also runs the simulator's tenants, which have checks instead of records.
//
//	g := generator.NewRounds(generator.ConfigOf(plan, kinds), world)
//	g.Start()
//	g.Received(conn, data) // and likewise Connected and Closed
//	g.Stop(deadline)       // works off the backlog and lists what is left
//	done := g.Done()
//
// # Side topics
//
// The feature drawn-topics adds two or four topics. One in five draws its settings and clients
// independently, and the others have themes. The other features of side topics, such as redrive
// and rebalance, are presets that concentrate on one part. They wait for feature level 2.
//
// A topic uses what the cluster's feature level allows, and sends a few requests that need a
// higher one. TestStaticEveryPartOfTheAPIIsDrawn fails if the broker has a route, parameter, key
// or command that is neither drawn nor listed with a reason.
//
// In the drain phase, the generator resumes everything and gives each channel a healthy consumer.
// When nothing has been delivered for 3 s, or shortly before the phase ends, it lists what each
// topic still holds. A run with side topics takes no samples for bounded-memory and
// bounded-storage.
//
// In simulation, network faults hit the generator's TCP connections as they hit those of the
// workload's first consumer; fault events call it side-clients. They do not hit its HTTP requests.
//
// With --world process, run/internal/brokers/generatordriver runs the same generator over sockets,
// and faults on the workload's clients do not reach it. It polls the brokers every 100 ms to
// notice changes of leader and slowness. The checker treats its side-slow notes like a pause of a
// broker.
//
// # Themes
//
// Independent draws rarely give a feature all that it needs. A redrive, for example, needs a
// policy with few attempts, failing consumers and dead letters. A theme (run/generator/themes.go)
// draws such settings and clients together. It adds short sequences of operations that lead to the
// feature's rare states, such as pausing the topic when a redrive has read its dead letters. Three
// in ten of these topics also keep a history with a small max_bytes.
//
// Four more things aim at the time between two steps of an operation:
//
//   - Points. A sequence can wait for a point in the broker's code, and some operators act at once
//     when a broker passes a rare one. With real processes, such a wait lasts 1.5 s.
//   - Aimed requests. With aimed-requests, an answer or a request follows a point or guard at
//     once.
//   - Faults. after: {point: any-step} starts a fault or a membership change at a step of an
//     operation.
//   - Abandoned requests. On a third of the topics, some clients leave before a response, or
//     disconnect in the middle of a command.
//
// # Tenants
//
// Tenants are the generator's unruly clients, in simulation only. A tenant uses one short-lived
// topic after another, and waits for no response. Network faults spare its connections. Its
// records would allow almost any outcome, so the invariant tenants looks into the brokers instead.
//
//det:ring0
package generator
