package trials

import (
	"pestle/faults"
	"pestle/internal/appnote"
)

// This file is the interface between the trials and the run.

// World is the run in which the trials take place.
type World interface {
	// Now returns the time in ns, without the stalls of the machine.
	Now() int64
	// RealNow is like Now, without the idle time that has been skipped.
	RealNow() int64
	// Skips reports whether idle time is being skipped.
	Skips() bool
	// Reached reports whether the time t has come, and otherwise has Advance called by then.
	Reached(t int64) bool
	// Ready reports whether no fault is active, and all processes of a role are ready.
	Ready(role faults.Role) bool
	// Broken reports whether the run has given up on a broker.
	Broken() bool
	// MayInject reports false while the workload wants a period without faults.
	MayInject() bool
	// Inject starts a fault that lasts until it is healed, and returns its number. The fault is
	// listed in the run's journal, unless trial is "".
	Inject(kind faults.Kind, target, trial string) (ref int)
	// Heal ends a fault, and restarts its target if the fault ended it.
	Heal(ref int)
	// State returns how far a fault has come.
	State(ref int) FaultState
	// Join starts a spare instance. It is never restarted, not even when a fault is healed.
	Join(process string)
	// Presence returns how far a process has come.
	Presence(process string) Presence
	// Do passes a command to the host.
	Do(Command)
	// Note writes a note to the history.
	Note(appnote.Note)
	// LeaveOut records why the run could not do what its plan says.
	LeaveOut(why string)
}

// FaultState says how far a fault has come.
type FaultState uint8

// The states of a fault, in order.
const (
	Requested FaultState = iota
	InForce
	Over
)

// Presence says how far a process has come.
type Presence uint8

// The states of a process.
const (
	Gone Presence = iota
	Starting
	Running
)

// Command is an instruction for the producers or the tracer.
type Command struct {
	Kind   CommandKind
	Name   string
	Fault  string // for FailCall, FailPeer and Poison, the tracer's name for the fault
	Count  int
	Length int64
	Within int64 // for a silence, the time that the application has to notice it, or 0
}

// CommandKind identifies a Command. The notes after "->" are the host's response.
type CommandKind uint8

// The kinds of commands.
const (
	Send              CommandKind = iota + 1 // the producer Name may send Count inputs
	BeginSample                              // record what the instances write
	EndSample                                // the record is that of the input Name, or of idle time if Name is ""
	Learn                                    // -> appnote.Step for each step, then appnote.Learned
	Expect                                   // the input Name is about to be sent, and no other is under way
	Arm                                      // hold the next thread that reaches the step Name -> appnote.Held
	ArmAfter                                 // like Arm, once an instance has made the step for Count inputs
	Pass                                     // hold that thread just after its step instead
	Release                                  // undo Arm
	KillProcess                              // kill only the process of the held thread -> appnote.ChildKilled
	FailCall                                 // make the held call fail, and hold the write number Count of the error path -> appnote.Impaired, appnote.Restored
	FailPeer                                 // make the connections to the peer Name fail -> as above
	Poison                                   // make the held call fail, at each attempt at its input -> appnote.Attempted
	Restore                                  // undo FailCall and FailPeer
	EndFailure                               // undo them and Poison, and stop following the error path and the attempts
	SetPace                                  // the work on one input is over after Length
	AllowCoarse                              // a long quiet wait begins, in which jumps may be coarse
	KeepExact                                // undo AllowCoarse
	ReadLazily                               // nothing waits for an effect from now on
	ReadPromptly                             // undo ReadLazily, and read the effects soon
	ReadIfChanged                            // read the effects once, if the instances have worked since the latest reading
	ReadNow                                  // read them in any case -> appnote.EffectsRead
	CutWait                                  // the long wait Name of Count s has ended after Length -> appnote.WaitCut
	SendTwice                                // the producer Name sends one input twice
	SendFirstCopy                            // the producer Name sends one input, and withholds its outcome
	SendSecondCopy                           // it sends those inputs again
	SkipIDs                                  // it gives up its next Count inputs without sending them
	SendMalformed                            // the producer Name sends the workload.Malformed with the number Count -> appnote.SentMalformed, appnote.Attempted
	ResumeInputs                             // the wait for effects is over, and further inputs follow
	ExpectNothing                            // no missing effect is to be awaited any longer
	Assess                                   // -> appnote.Outlook
	InspectHold                              // -> appnote.Blocked, if the held instance is
	TestViews                                // the accepted input Name is held before its effect, so a view of its queue must show it
	ReadInvariant                            // -> appnote.InvariantRead
	ReportOverdue                            // the inputs in Name, which spaces separate, have had their full wait -> appnote.Overdue for each
	ReportAbsent                             // the effects that have disappeared have had their full wait -> appnote.EffectGone for each
	WatchDeadLetters                         // a wait for missing effects begins -> appnote.DeadLetter
	IgnoreDeadLetters                        // undo WatchDeadLetters
)
