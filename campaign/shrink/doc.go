// Package shrink reduces a failing plan to the smallest plan that still fails for the same
// reason.
//
// The package decides what to remove and in which order, decides which candidates show the
// same failure, and reports the result. An Oracle runs each candidate, so the same search
// works for the simulation, for real processes and for tests.
//
//	small, err := shrink.Shrink(ctx, shrink.Options{
//		Plan: plan, Noise: noise, Oracle: oracle, Accept: shrink.Simulated(), CPU: time.Minute,
//	})
//	if err != nil {
//		return err // the run does not fail, or the harness failed
//	}
//	fmt.Println(small.After.Faults, "faults,", small.After.Messages, "messages")
//
// # The same failure
//
// A failure is identified by its fingerprint: a required property and the cause that its
// checker names. A run may show several failures. Unless Options.Want names one, the search
// shrinks data loss if there is any, and otherwise the earliest violation. A candidate is
// accepted when one of its runs shows that fingerprint. Failures with other fingerprints
// are recorded as additional findings but not shrunk.
//
// # Order of steps
//
//   - Cut the plan after the violation and remove faults that never took effect. Then
//     remove the classes and kinds of fault that a few runs show to be unnecessary.
//   - Remove the warm-up, the claims and the quiet windows.
//   - Replace each trigger with the time at which its fault took effect. A trigger on a
//     point in the broker's code is replaced only if a fixed time works as well.
//   - Keep only the messages in the violation. If they do not fail alone, add a broker
//     crash at a point in its code.
//   - Remove classes and kinds of fault, then channels, consumers and producers.
//   - Remove faults by delta debugging.
//   - Replace many small messages with a few large ones, then remove messages by delta
//     debugging. Each message keeps its producer and counter.
//   - Use smaller and rounder numbers, an earlier start, fixed-size payloads and constant
//     network latency.
//
// The steps repeat for as long as they make the plan smaller. A step that makes no progress
// yields to the others, and is resumed later. The result is minimal only if
// removing any one of its faults then ends the failure.
//
// Run first looks for a failure of Pestle's broker in the simulator, and shrinks it there.
//
// # Real processes
//
// A search with real processes has other steps, because it can afford only tens of runs. It tries the
// suspected episode or fault alone, and then with those before it. It removes idle time, episodes
// and parts of episodes, and runs candidates side by side. A lost message is the same failure under
// any fingerprint if it follows the same kind of fault. Run passes each candidate through a scenario
// file, so the file that it saves is the one whose rate of failure was measured.
//
// # Noise
//
// Noise is the simulation's scheduler seed. Removing anything from a plan shifts all later
// events, so a failure that needs two events within a millisecond disappears under its
// original seed. A candidate therefore runs with up to Acceptance.Runs seeds: first the
// seed with which the best plan so far fails, then 0, 1, 2, … It is rejected only if none
// of them shows the failure. Outside the simulation, the runs are plain repetitions.
//
// # Determinism
//
// In a world that repeats, the search tries candidates one at a time and depends only on their outcomes. The same
// plan, noise and oracle give the same result unless the CPU budget runs out first, in
// which case Result.Complete is false.
package shrink
