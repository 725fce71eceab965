// Package run leads a run through its phases: boot, warm-up, chaos with its
// quiet windows, heal, drain and the end. It decides when each fault of the plan
// begins and ends, starts again what ended by itself, has brokers replaced, and
// proves that a drain left nothing behind.
//
// It is a pure machine and the same for every world. A host tells it what it has
// seen, as events, and carries its effects out: the simulation in virtual time,
// package run/host with real processes. It never judges, and it never claims that
// a fault took effect: only a host that saw a difference does.
//
//	m := run.New(run.Config{Plan: plan, Seed: plan.Seed})
//	m.Step(now, run.Event{}, &fx) // the first one begins the run
//	for _, e := range fx.List {
//		host.carryOut(e) // answers come as events
//	}
//	wake(m.NextDeadline())
//
// What a target does wrong is no error: that it panics, ends, never gets ready or
// does not stop when asked to becomes a note in the history, and the run goes on
// to its verdict. Only what the harness itself cannot do ends a run early.
//
//det:ring0
package run

import (
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
	minute      = 60 * second
)

// All times of a run that the plan leaves open. Bounds count while the machine
// that everything runs on goes on, see Stood; they are generous, because an
// engine of containers on a busy machine takes seconds for a call.
const (
	readyWithin  = 2 * minute  // a process that was started works; a spare has joined
	stopWithin   = 20 * second // a process has ended that was asked to
	actWithin    = 75 * second // a host has done what it was told to, and has bounds of its own that say more
	createWithin = 60 * second // topic and channels are made …
	fillEach     = 50_000      // … and each message of the neighbours' backlog may add so much

	minRestart  = 100 * millisecond // a supervisor starts a process again that ended by itself …
	maxRestart  = 500 * millisecond // … after so long
	mostRestart = 5                 // times in a row, if it never gets ready

	tickEvery   = 200 * millisecond // a harness that has nothing to say writes a watermark
	surveyEvery = 50 * millisecond  // how often the drain asks for the backlog

	// A silence lasts so much longer than its window: the next faults find a target
	// that has had nothing to do.
	lull = second

	// A start that a fault cuts short has come so far.
	minCut = millisecond
	maxCut = 60 * millisecond

	// patience is how many times as long as planned a fault may last that has
	// changed nothing yet.
	patience = 3
)

const never = int64(1<<63 - 1)

// EventKind says what a host has seen, and which fields of the event are set.
type EventKind uint8

// The kinds of events. Processes are named as in the plan.
const (
	Woke     EventKind = iota // nothing but that time has passed
	Ready                     // Process works; Text: it answers, but takes part in nothing, for this reason
	Exited                    // Process has ended: End says how, Text has its last words
	Touched                   // the fault Ref has changed something of Process, or on its link to Peer, for the first time
	Imposed                   // the fault Ref was carried out; Text is what shows it
	Missed                    // the fault Ref could not be: its target had just ended
	Lifted                    // the fault Ref is healed; Text is what shows it
	Created                   // topic and channels are there, and neighbours have taken For to settle; Text: they cannot be, for this reason
	Surveyed                  // the target was asked: Survey
	Joined                    // Process is a member of the cluster, and the one it replaces is none
	Operated                  // the last Deed is done
	Asked                     // the workload wants no faults for so long: For
	Stood                     // the machine stood still for so long: For
)

// Event is one thing that a host has seen.
type Event struct {
	Kind    EventKind
	Process string
	Peer    string
	Ref     int
	At      int64 // Touched: when it was not so yet, if that is known; else 0
	For     int64
	End     End
	Text    string
	Survey  history.Survey
}

// End is how a process has ended.
type End uint8

// The ways to end.
const (
	Killed   End = iota // by SIGKILL
	InOrder             // as one does that was asked to stop
	ByItself            // it gave up, and said so: an exit code that is not 0
	Crashed             // a panic, a fatal error, another signal
)

// EffectKind says what a host has to do, and which fields of the effect are set.
type EffectKind uint8

// The kinds of effects.
const (
	Write   EffectKind = iota + 1 // Line in the harness's own history
	Start                         // Process begins an incarnation: Ready or Exited
	Stop                          // Process is asked to end in order: Exited
	Kill                          // Process is ended by force: Exited
	Hush                          // Process, a producer, starts nothing until Until, but for one message in the middle
	Drain                         // Process, a producer, sends one last message
	Impose                        // Fault begins: Touched, then Imposed or Missed; Exited, if it ends its target
	Lift                          // Fault ends: Lifted
	Create                        // the workload's topic, and Channels of it, in this order: Created
	Operate                       // Deed is done to the topic or a channel of it, and then Channels are made again, of which "" is the topic: Operated
	Look                          // the target is asked: Surveyed
	Replace                       // Process takes the place of Peer in the cluster: Joined
	Grant                         // whoever Asked has what it wants until Until
	Done                          // the run is over; Text: because the harness failed
)

// Effect is one thing that a host has to do.
type Effect struct {
	Kind     EffectKind
	Process  string
	Peer     string
	Fault    faults.Fault
	Channels []string
	Deed     scenarios.Deed
	Line     history.Event // without T, where it happens now
	Until    int64
	Text     string
}

// Effects collects effects, in the order in which they are to be carried out.
type Effects struct{ List []Effect }

// Reset forgets the effects, and keeps the memory.
func (fx *Effects) Reset() { fx.List = fx.List[:0] }
