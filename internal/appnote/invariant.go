package appnote

// InvariantRead says that the command application.invariant has run once.
type InvariantRead struct {
	isNote
	Lines   int    // the number of lines that it printed, without the blank ones
	Sample  string // the first of them, separated by newlines
	Failure string // why the command failed, or ""
}

// Holds reports whether the command worked and printed nothing.
func (n InvariantRead) Holds() bool { return n.Lines == 0 && n.Failure == "" }

// InvariantAwaited ends a check of the invariant, whose result is the latest InvariantRead.
type InvariantAwaited struct {
	isNote
	For    int64
	InFull bool // the service worked, and has had all its time to make the invariant hold
}
