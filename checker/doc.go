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
package checker
