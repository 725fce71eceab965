// Package antithesis provides Pestle's workload as commands for the Antithesis test
// composer. The composer runs these short commands concurrently, whenever and as often as
// it likes, while injecting its own faults.
//
// The package implements the commands and the directory through which they share state. The
// producers, consumers and checks are those of any other run (run/client and checker). It
// neither injects faults nor learns of them: the history records what the clients saw, and
// only behaviour that no fault could justify counts as a violation. To check progress, it
// asks the platform to stop the faults.
//
//	settings, err := antithesis.FromEnvironment(os.Getenv)
//	for _, c := range antithesis.Commands() {
//		if c.Name == "parallel_driver_produce" {
//			err = c.Run(ctx, settings)
//		}
//	}
//
// A command returns nil if it did its work, and also if no broker was reachable, which is
// expected under faults. It returns ErrViolation if a property was violated.
//
// Files under Settings.State, which all workload containers share:
//
//	actors/<name>.json       the plan of one producer or consumer, locked (flock) while it runs
//	state/<name>.state       as in every run; see package workload
//	history/<name>.ndjson    as in every run
//	sdk/<command>-<n>.jsonl  assertions of one command; see reports/sdk
//	progress.ndjson          one line for each check of a progress property
//	verdict.json             the latest verdict; see reports
//
// Each producer has a unique name, and so has each of the consumers of the channel
// "shared", of which any number may run. The channel "ordered" has the single consumer
// consumer-ordered-1, run by whichever command holds its lock, so that message order can be
// checked there.
//
// # What the template cannot check
//
// The platform does not report its faults, so the template sees only their traces, such as a
// broker's new start time or a failed publish. A violation always counts. Each of the seven default
// properties also has a Sometimes assertion that enough was tested.
//
//   - The template cannot tell a kill from a graceful stop, so it lists no hazard as tested.
//   - It excuses most repeated deliveries, because any broker may be stalled at any time.
//   - Its clients may use any broker, so a cluster with one stalled follower can pass.
//   - attempts-truthful is not checked. ack-finality is checked only for a single broker.
//   - If the platform makes a broker's clock jump, the properties that depend on time can fail
//     although the broker is correct. These are ack-finality, delivery-guarantee and not-early.
package antithesis
