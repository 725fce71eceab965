// Package checker checks the history of a run. It reads client and fault events in order
// and reports pass, fail or inconclusive for each property, such as no-data-loss, together
// with counters of how much evidence the property saw (its exposure).
//
// The package defines the property catalog, the reachability claims ("sometimes"
// assertions) and the rules that combine results into a verdict. It never reads a file, a
// clock or the system under test. The history is its only input, so live and saved runs use
// the same code, and equal histories give equal verdicts. Each property has its own file,
// such as no_data_loss.go. The checks of services and of side topics are in internal packages.
//
//	c := checker.New(cfg)
//	for e := range events { // in the order of history.Event.Before
//		if err := c.Observe(&e); err != nil {
//			return err // the harness is broken, not the target
//		}
//	}
//	for _, p := range c.Verdict().Properties {
//		fmt.Println(p.Slug, p.Status, p.Counters)
//	}
//
// Each event costs amortised O(1) time. Memory is dominated by open messages, whose full
// state may be needed to check later events. Once every channel has finished a message and
// no disruption has occurred for a while, the message is compacted to 24 bytes.
//
// Terms: a try is one send of a message ID. Its outcome is acked, failed (definitely
// refused) or unknown, and it has none if the producer was killed. A position is the
// target's ID of a stored message, such as an offset, and a copy is one position that holds
// the ID. A stream is one channel of one topic. An excuse is a fault or an incident, such
// as a lost connection, that can justify an anomaly or extend a deadline; see excuses.go. A
// disruption is an excuse that keeps a process or link from working normally.
//
// # Adding a property
//
//  1. Add a file named after the property to checker/, with its declaration (name, statement,
//     headline, causes and counters), and state the rule in the comment of its type. Each event
//     must cost amortised O(1) time, and memory must be bounded by the number of open messages.
//  2. Add a field with its event calls to Checker, and a row to the table in checker/catalog.go.
//  3. If a fault exempts the target from the rule, ask the scopes in checker/excuses.go for it,
//     and count the answer with findings.excuse. Keep no flag or window of your own.
//     TestIrrelevantEventsKeepEveryViolation in campaign adds unrelated events to every failing
//     history of the test data, and fails if an excuse is too wide.
//  4. Add a history, checker/testdata/<property>.ndjson, with exactly one violation, which fails
//     this property and no other.
//  5. Test that an empty history is inconclusive, and that unusual but legal behaviour causes no
//     violation.
//  6. If a history is easy to misjudge, add it to checker/testdata/histories/ with the correct
//     result and the reason.
//
// A property of a service replaces steps 1 to 3. Its declaration and its check share a file in
// services/check, and properties.go there lists it. Export its name in checker/service.go. Its
// hint belongs in services/report/advice.go.
//
// # Adding a cause or a counter
//
// Add a row to the declaration in the property's file, and to the matching released-*.tsv in
// checker/testdata. The fingerprint of a new cause is printf 'PROPERTY\nCODE' | sha256sum | cut
// -c1-8. Codes never change; sentences and labels may.
//
// # What the checks cannot see
//
//   - Pestle finds the leader of another system by polling once a second. If it cannot see the
//     leader, the hazard partition needs a cut around each broker in turn.
//   - It lists the connections of a client program twice a second, and misses a shorter one, or one
//     through the program's own proxy.
//   - It cannot always tell that a topic or channel has vanished. It misses a group of Kafka or
//     RabbitMQ streams, and anything that a client has created again. The lost messages still
//     count.
//   - Episodes do not wait for missing messages if the workload has at-most-once delivery or an
//     operator, nor on a channel that is ephemeral or starts late.
//   - Side topics stop after 1,000 messages. No fault hits their clients, and their order is not
//     checked. Overwritten keys are not checked for stale reads.
//   - A NATS push consumer gets messages however slowly the server processes its acks. On an
//     overloaded machine, the redeliveries can violate delivery-guarantee.
//
// # Excuses and deadlines
//
// Nothing excuses a topic or channel that has vanished, except an operation that deleted it, or a
// fault that destroyed data but cost no message.
//
// These causes extend a deadline:
//
//   - machine-stalled: The time for which the whole machine stood still.
//   - cpu-starvation: The time for which a client, or a broker that is needed, waited for a CPU.
//   - known-stall: With avoid, the time for which a known stall can last.
//   - slow-start: A restarted broker has twice the time of its first start. After a large backlog,
//     it also has the time that the backlog took to send, up to a minute.
//
// If the run ends between a deadline and its extension, the property is inconclusive. A slow status
// query proves neither a backlog nor a lagging broker. A restarted broker that misses its deadline
// violates comes-back. A verdict has the bounds that were in force.
//
// A run that was too slow for a verdict is inconclusive, with the gap busy-machine. Pestle says so
// if a broker has waited for a CPU for at least 10 s and a quarter of the run. It also says so if
// one of its own steps times out under a load average of 4 for each CPU.
//
// If a broker or a client lacked CPU for most of the time, a missed deadline makes its property
// inconclusive, and a redelivery after a timeout makes delivery-guarantee inconclusive. If the run
// missed a policy's recovery or latency, or the scenario's rate, the gate exits with 3 and names
// the CPU.
//
// A process that spins or hangs does not lack CPU. While the brokers serve nobody, the time that
// they take from each other does not count either, apart from their first start. Nor does the wait
// of a client that has had no answer for 3 s.
//
// Every other violation, such as a loss, counts on any machine. If a busy machine keeps a run from
// proving a loss, the summary first says how many acknowledged messages are missing, and what the
// brokers say about their state.
//
// A campaign warns early, and only once. Before its first run, it says so if the load average is 4
// for each CPU. From 30 s after a run has started its brokers, it says that the machine is too
// small if they have waited for a CPU for half of that time. It does not warn of runs that it has
// itself let overlap, because it then starts fewer.
//
// # Outages, episodes and failed runs
//
// In the long outage of an episode, one broker of a cluster stays down until the others serve every
// client. A producer is served when 32 of its new messages in a row are acknowledged, so that one
// dead partition shows too. A channel is served when it has delivered those messages of every
// producer.
//
// The bound is phases.recovery, plus the lease, the time to send 64 messages, and the time that the
// system's default timeouts need to give up a broker. That is 20 s for NATS, 30 s for Kafka and
// Redis, and 75 s for RabbitMQ.
//
// The brokers serve again when every process is ready, every producer has a new acknowledgement,
// and every channel has a new delivery. No episode starts before that. If the brokers are ready but
// do not serve, the progress properties hold them to phases.recovery.
//
// Each channel must then deliver every acknowledged message that is due. A message is stranded if
// its lease and then phases.recovery pass without progress. It violates no-data-loss if the broker
// no longer has it, and otherwise drain. The run skips its remaining episodes, because another
// restart could hide the defect.
//
// The channel "kept" is the exception. Its backlog waits through many restarts, so a loss that
// shows only there can have several episodes as suspects.
//
// A failed run ends when no majority of the brokers is left, or when they serve nobody for 90 s
// beyond their deadline. A broker is given up when it is 90 s late, or has exited in five starts in
// a row. The faults that never start have the reason not-recovered. A drain that delivers nothing
// for 8 s ends early if a read of the topic proves a loss.
//
// # Reading each replica
//
// Each system has its own way to list the messages of a replica:
//
//   - Kafka: A fetch from each broker in the ISR.
//   - NATS: Each replica becomes the stream's leader in turn.
//   - RabbitMQ: An Erlang expression looks up each message's id in the replica's Raft log. It does
//     not check the body.
//   - Redis: XRANGE on each server.
//   - Pestle: GET /channel/peek on each node.
//
// Only the last backlog is read on a NATS stream that removes finished messages. The same holds
// where the channel "_unread", which keeps the messages for this check, would disturb the test: on
// an existing cluster, beyond 50,000 messages or 64 MiB, with a bound on memory or storage, with
// the feature "operators", or if RabbitMQ's nodes or queues are changed.
package checker
