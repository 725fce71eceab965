package appnote

// Clock says what the clock that skips idle time has done since the start of the run.
type Clock struct {
	isNote
	Skipped     int64
	Jumps       int    // the number of all jumps, or 0 if that is unknown
	CoarseJumps int    // the jumps that made a short timer late
	LateJumps   int    // those of them that made a timer of the service under test late
	Stopped     string // a clause that says why no further time is skipped, or ""
}

// WaitCut says that a long wait was ended early, because too little of it could be skipped.
type WaitCut struct {
	isNote
	Wait    Wait
	Waited  int64
	Planned int    // in seconds
	Why     string // a clause
}

// Wait names one of services.LongWaits.
type Wait string

// The long waits.
const (
	OutageWait   Wait = "outage"
	HoldWait     Wait = "hold"
	PoisonWait   Wait = "poison"
	RecoveryWait Wait = "recovery"
	DrainWait    Wait = "drain"
)
