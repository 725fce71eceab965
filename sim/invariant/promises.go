package invariant

// Names of the invariants that the promise checks report; see package
// sim/internal/promise.
const (
	DueTime     = "due-time"
	Attempts    = "attempts"
	StaysDone   = "stays-done"
	StaysPaused = "stays-paused"
	FairShare   = "fair-share"
)
