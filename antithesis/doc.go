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
package antithesis
