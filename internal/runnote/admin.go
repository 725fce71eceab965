package runnote

// This file has the notes about administrative calls. Their writer adds the call's name, number and topic.

// AdminCall says that the harness is about to make a call.
type AdminCall struct {
	Replicas int // the number of replicas that the call sets, or 0
}

func (n AdminCall) write() fields {
	return fields{What: "admin-call", Size: n.Replicas}
}

func (AdminCall) read(f fields) AdminCall {
	return AdminCall{Replicas: f.Size}
}

// AdminDone says that a call has taken effect.
type AdminDone struct {
	Broker   string // the broker that was asked last
	Attempts int
	TimedOut int // the number of attempts that timed out
}

func (n AdminDone) write() fields {
	return fields{What: "admin-done", Target: n.Broker, Attempts: n.Attempts, Held: n.TimedOut}
}

func (AdminDone) read(f fields) AdminDone {
	return AdminDone{Broker: f.Target, Attempts: f.Attempts, TimedOut: f.Held}
}

// AdminFailed says that a call has not succeeded.
type AdminFailed struct {
	Waited int64 // the time without a fault
}

func (n AdminFailed) write() fields {
	return fields{What: "admin-failed", Defer: n.Waited}
}

func (AdminFailed) read(f fields) AdminFailed {
	return AdminFailed{Waited: f.Defer}
}
