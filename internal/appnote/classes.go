package appnote

import "strings"

// Class is a kind of fault about which a service can make promises. It is a row of the verdict's table.
type Class string

// The classes, in the order of the table.
const (
	Deployment Class = "deployment"  // an instance is stopped gracefully, or joins
	Crash      Class = "crash"       // an instance or one of its processes is killed or stands still
	Outage     Class = "outage"      // a broker, store or other peer is away
	FailedCall Class = "failed-call" // one call gets an error, or its reply is lost or late
	SilentPeer Class = "silent-peer" // a connection stays open, and carries nothing
	BadInput   Class = "bad-input"   // an input is malformed
)

// QuietKill begins the name of a trial that sends no further input after a crash.
const QuietKill = "kill-quiet"

// These begin the names of further trials at a step.
const (
	BacklogKill  = "backlog-kill"  // the instance is killed in the middle of several waiting inputs
	BacklogError = "backlog-error" // the call fails in the middle of several waiting inputs
	Poison       = "poison"        // the call fails for each attempt at one input
	CopyRace     = "race"          // a second copy of the input overtakes the first
	KeyRace      = "key-race"      // an input with the same key overtakes the first
)

// Classes returns all classes, in the order of the table.
func Classes() []Class {
	return []Class{Deployment, Crash, Outage, FailedCall, SilentPeer, BadInput}
}

// Promise is something that a service can promise for a class of faults.
type Promise string

// The promises. All but NoDeadLetter are columns of the verdict's table.
const (
	NoLoss       Promise = "no-loss"        // each accepted input has its effect, or is set aside as failed
	NoRepeat     Promise = "no-repeat"      // no input has its effect twice
	Recovery     Promise = "recovery"       // each instance works again without a restart
	NoDeadLetter Promise = "no-dead-letter" // no input ends in a dead-letter queue or a list of failed jobs
	Invariant    Promise = "invariant"      // application.invariant prints nothing
)

// MayBreakInvariant is the word with which a scenario's list of promises leaves out Invariant.
const MayBreakInvariant = "may-break-invariant"

// Promises returns all promises.
func Promises() []Promise { return []Promise{NoLoss, NoRepeat, Recovery, NoDeadLetter, Invariant} }

// ByDefault reports whether a service makes the promise for a class of which its scenario says
// nothing. once says whether application.guarantee forbids repeats. It reports false for Invariant, which
// only some scenarios have.
func (p Promise) ByDefault(class Class, once bool) bool {
	if p == NoRepeat {
		return once && class != BadInput
	}
	return p == NoLoss || p == Recovery
}

// Noun returns a noun phrase for one fault of the class, such as "a crash".
func (c Class) Noun() string {
	switch c {
	case Outage:
		return "an outage"
	case BadInput:
		return "a malformed input"
	}
	return "a " + strings.ReplaceAll(string(c), "-", " ")
}
