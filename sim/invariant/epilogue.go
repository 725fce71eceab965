package invariant

// Names of the invariants that the simulator checks after the workload has ended.
const (
	Limits     = "limits"
	LongWaits  = "long-waits"
	WrongStart = "wrong-start"
)
