package conformance

import (
	"errors"

	"pestle/faults"
)

// processRows returns the test cases for faults of the broker's process. They leave the
// journal intact, so the checker requires every acknowledged message to survive.
func processRows() []Row {
	return []Row{
		{
			Fault: faults.Fault{Kind: faults.Kill, Target: one, For: second},
			Says:  "the broker is gone at once, its clients are told; nothing is acknowledged until it is back",
			Seen:  killed,
		},
		{
			Fault: faults.Fault{Kind: faults.OutOfMemory, Target: one, For: 4 * second}, // the engine may report the death seconds late
			Says:  "the broker is gone at once, its clients are told; nothing is acknowledged until it is back",
			Rest:  4 * second, // this fault starts late, because the Docker engine is slow
			Seen:  killed,
		},
		{
			Fault: faults.Fault{Kind: faults.Stop, Target: one, For: second},
			Says:  "the broker ends in order, its clients are told; nothing is acknowledged until it is back",
			Seen:  func(r *Run, w Window) error { return gone(r, w, true) },
		},
		{
			Fault: faults.Fault{Kind: faults.PowerLoss, Target: one, For: second},
			Says:  "the broker is gone at once, and no client is told before it is back",
			Seen: func(r *Run, w Window) error {
				return errors.Join(
					orderly(r, w, false), stayedConnected(r, w.Asked, w.To, both()...), halted(r, w.From, w.To, both()...),
					restarted(r, w), disconnected(r, w.To, w.Next, both()...), resumes(r, w, both()...))
			},
		},
		{
			Fault: faults.Fault{Kind: faults.Pause, Target: one, For: second},
			Says:  "the broker does nothing, no client is told, and then it goes on where it was",
			Rest:  3 * second,
			Seen:  stalled,
		},
		{
			Fault: faults.Fault{Kind: faults.CPUSlow, Target: one, For: 1500 * millisecond, Factor: 50},
			Says:  "some acknowledgements wait for CPU time",
			Seen: func(r *Run, w Window) error {
				return errors.Join(late(r, w, 20*millisecond, both()...), notRestarted(r, w), resumes(r, w, both()...))
			},
		},
	}
}

func killed(r *Run, w Window) error { return gone(r, w, false) }

// gone checks that the target exited, that its clients were disconnected, and that it
// recovered.
func gone(r *Run, w Window, inOrder bool) error {
	return errors.Join(
		orderly(r, w, inOrder), disconnected(r, w.Asked, w.To, both()...), halted(r, w.From, w.To, both()...),
		restarted(r, w), resumes(r, w, both()...))
}

// stalled checks that the target stalled without dropping connections and then resumed
// without a restart. After resuming, it may disconnect clients that timed out.
func stalled(r *Run, w Window) error {
	return errors.Join(
		halted(r, w.From, w.To, both()...), stayedConnected(r, w.Asked, w.To, both()...),
		notRestarted(r, w), resumes(r, w, both()...))
}
