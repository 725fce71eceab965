package invariant

// Names of the invariants that the promise checks report; see package
// sim/internal/promise.
const (
	DueTime          = "due-time"
	Attempts         = "attempts"
	StaysDone        = "stays-done"
	StaysPaused      = "stays-paused"
	FairShare        = "fair-share"
	EntryEffect      = "entry-effect"
	InTurn           = "in-turn"
	Leases           = "leases"
	Failures         = "failures"
	RemovalReason    = "removal-reason"
	ProgressRecorded = "progress-recorded"
)
