package timekeeper

// Stop is a kind of stop of a thread, other than one before a call.
type Stop uint8

// The kinds of stop that concern the clock.
const (
	Returned    Stop = iota // a call returns
	Interrupted             // the tracer has interrupted the thread, or the thread continues after a pause
	Signalled               // a signal is about to be delivered, or to pause the thread
)
