// Package edition says how each edition of the standard faults behaves. A plan stores the number of its
// edition, so that a stored run replays as it ran. No other package compares those numbers.
//
//	has := edition.Decode(plan.Standard.Edition)
//	if has.ClosedTrials {
//		waitForTheTrialsInputs()
//	}
package edition

// Latest is the edition of a new plan.
const Latest = 3

// Switches lists what the editions have added. The zero value is edition 0, of release 0.5.0, and also
// describes a plan without standard faults.
type Switches struct {
	// Edition 1, of release 0.6.0.
	ServiceParts      bool // the plan can have the calls, the deployments, the joins and the inputs
	PeerOutages       bool // the stores and all other peers get short and long outages
	WaitingWork       bool // a peer crashes while accepted inputs wait
	QuietCrash        bool // an instance is killed on a quiet queue
	CrashesAfterStall bool // the crashes go on after trouble with a peer has stalled the service
	PacedRetries      bool // in a long outage, no input is sent while the previous one is being retried

	// Edition 2, of release 0.7.0.
	SituationParts  bool // the plan can have the backlogs, the poison and the races
	ClosedTrials    bool // the crashes at steps come first, and each trial is closed before the next begins
	MergedCalls     bool // the writes of one request are one call
	LateReplyGoesOn bool // an effect during a late reply is no sign of a redelivery
	SharedCheck     bool // one listing checks the recovery of all instances
	LateTicks       bool // a jump may make the timers of stores and brokers several seconds late
	DeadLetterWatch bool // a dead letter ends the wait for its effect
	ProvenPromises  bool // a promise without evidence makes the run inconclusive
	TrustedWaits    bool // a failure after an ample wait is not repeated with exact jumps

	// Edition 3.
	EarlyEnds bool // a wait ends on evidence that it can show nothing more
}

// Decode returns the switches of an edition in 0..Latest.
func Decode(number int) (s Switches) {
	if number >= 1 {
		s.ServiceParts = true
		s.PeerOutages = true
		s.WaitingWork = true
		s.QuietCrash = true
		s.CrashesAfterStall = true
		s.PacedRetries = true
	}
	if number >= 2 {
		s.SituationParts = true
		s.ClosedTrials = true
		s.MergedCalls = true
		s.LateReplyGoesOn = true
		s.SharedCheck = true
		s.LateTicks = true
		s.DeadLetterWatch = true
		s.ProvenPromises = true
		s.TrustedWaits = true
	}
	if number >= 3 {
		s.EarlyEnds = true
	}
	return s
}
