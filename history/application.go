package history

// Values of Event.What in the notes about an application under test, which reads the
// workload's messages as its inputs. An effect is what the application leaves behind for one
// input: a row in its store, or a message in another topic. The harness writes all of these
// notes. The comments refer to the fields of Event.
const (
	NoteApplication    = "app"             // an application is under test and promises Text, an Effects… value; Size is the number of keys if it keeps order by key; Topic holds its effects, if a topic does
	NoteAppPromised    = "app-promised"    // for the class of faults Pos, the application makes the promises in Text, which spaces separate
	NoteAppStore       = "app-store"       // the process Target is a store
	NoteAppLocated     = "app-located"     // the input ID has no effect, and was found in the place Text; Pos is queued, failed or recorded, or unread if Pestle cannot read the place
	NoteAppBacklog     = "app-backlog"     // the brokers held Size messages for the application before its malformed inputs
	NoteAppDrained     = "app-drained"     // the harness has waited for all inputs so far, as long as at the end of a run
	NoteAppOverdue     = "app-overdue"     // the accepted input ID has had no effect in a full wait without faults; the brokers held Size messages, unless Text says that this is unknown
	NoteAppDeadLetter  = "app-dead-letter" // the input ID is listed as a dead letter, so its effect is not awaited; with Size 1, it has left that list
	NoteAppCaveat      = "app-caveat"      // the run cannot show something, or shows it differently from production; Pos is a code, and Text explains it
	NoteAppStarted     = "app-started"     // the instance Target was started; Try counts its starts, from 1
	NoteAppExited      = "app-exited"      // the instance Target exited without a fault that ended it; Text has the log tail
	NoteAppUnanswered  = "app-unanswered"  // Pestle could not answer the calls of a service to an outside host; Text says which and why
	NoteAppSenderHung  = "app-sender-hung" // the producer Target had to restart application.send.command, which had stopped answering
	NoteAppMalformed   = "app-malformed"   // a producer has sent a malformed input, which has no id; Pos is empty, blank or damaged, and Text is ack, fail or unknown
	NoteAppStarved     = "app-starved"     // the instance Target waited for a CPU, and had none, for Defer ns just before this line
	NoteAppLogged      = "app-logged"      // the instance Target wrote the line Text, which names the input ID
	NoteAppLogTail     = "app-log-tail"    // Text has the last lines of the log of Target, when it has stalled or at the end of the run
	NoteEffectDeclared = "app-effect-name" // each input must have the effect with the name Peer and the guarantee Text, in Topic if that is set; NoteEffect and NoteEffectGone then have that name in Peer
	NoteEffect         = "app-effect"      // one more effect of the input ID was found, at Pos of the broker Target if a topic gives it a position; Text is the effect if it names no input
	NoteEffectGone     = "app-effect-gone" // an effect of the input ID was missing from the last listing of the run or of a trial, and from those of the last Defer ns
	NoteEffectsAbsent  = "app-absent"      // the listings now lack Size effects that they had
	NoteEffectsRead    = "app-read"        // every effect that existed Defer ns ago has been recorded
	NoteEffectsFinal   = "app-final"       // the effects were read for the last time; the brokers held Size messages for the application and its output, unless Text says that this is unknown, and Held malformed inputs; neither had changed for Defer ns; application.pending listed Try of those Size messages
	NoteEffectsUnknown = "app-unreadable"  // the effects could not be read at the end of the run; Text says why
)

// Values of Event.What in the notes about an application's steps: the writes to sockets and
// files with which it handles an input.
const (
	NoteAppHandled     = "app-handled"      // the instance Target read or wrote the input ID
	NoteAppUntraced    = "app-untraced"     // the instance Target cannot be traced; Text says why
	NoteAppStep        = "app-step"         // step number Try, made by the named process Target, has the key Pos, the name Text and the excerpt Peer; Held is 1 if a child process makes it, Size is 1 if its data is hidden, and Attempts is 1 if the thread of its process's previous step makes it; Ref is 1 if it follows that step on one connection with no read between them; Channel is tcp, http, unix, caller or file
	NoteAppLearned     = "app-learned"      // all Size steps have been listed
	NoteAppHeld        = "app-held"         // a thread of the instance Target is held before the step Pos, which is named Text, of the input ID if that is known
	NoteAppOvertaken   = "app-overtaken"    // other threads of the instance Target have written while one was held
	NoteAppBlocked     = "app-blocked"      // the instance Target has worked on no input during a hold, and has received the held input again; if Size is 1, the brokers have closed its connections instead
	NoteAppChildKilled = "app-child-killed" // the process of the held thread was killed
	NoteAppSetAside    = "app-set-aside"    // the instance Target wrote to the peer or file Peer that it gives the input ID up; Text is an excerpt
)

// Values of Event.What in the notes about calls that are made to fail.
const (
	NoteAppPeer      = "app-peer"       // the instances connect to the peer with the name Text and the key Pos
	NoteAppImpaired  = "app-impaired"   // Size connections or files of the instance Target have a fault, unless Text says why that is impossible
	NoteAppRestored  = "app-restored"   // the instance Target has no such fault any more; TCP would have ended a silence after Defer ns, if that is set
	NoteAppErrorStep = "app-error-step" // write number Try after a failed call is one that only a failure causes; it is named Text, and Size is 1 if it contains the input or records it as failed
	NoteAppAttempted = "app-attempted"  // the instance Target has tried the input ID, whose call was made to fail again; without ID, it has read a malformed input
	NoteAppCopied    = "app-copied"     // the instance Target has written the malformed input, or data that may hide it
	NoteAppWatched   = "app-watched"    // those attempts were counted for Defer ns, and a valid input can now succeed; of the Size inputs that were sent meanwhile, Held had to wait; Try is 1 if the input has had its effect all the same, and Ref is 1 if the broker has dropped a malformed one
	NoteAppHung      = "app-hung"       // the application did not work during a silence of Defer ns, which hit the instance Target and the input ID if these are known, and went on after a reset; Size is 1 if only that input had to wait
)

// Values of Event.What in the notes about trials. A trial is one fault of "faults: standard". It
// has the name Pos and the description Text. If it is aimed at a step, Try is the step's number,
// and the name starts with an AtStep… value and a slash.
const (
	NoteAppTrial  = "app-trial"  // a trial begins; Channel is its class, if it is set, and Size trials are expected to follow
	NoteAppStruck = "app-struck" // its fault has taken effect, while the instance Target handled the input ID, if these are known
	NoteAppMissed = "app-missed" // its step was not reached, or its target was not running
)

// Values of Event.What in the notes about how a run stands between two trials.
const (
	NoteAppOutlook    = "app-outlook"     // Size is 1 if a property is violated; the brokers hold Held messages, if Try is 1; Ref is 1 if a search of their data finds no finished input in a queue
	NoteAppOverBudget = "app-over-budget" // Size trials are left out; Channel is their class, if it is set
	NoteAppUndecided  = "app-undecided"   // the accepted input ID has no effect yet, and its trial has not waited in full
	NoteAppClosed     = "app-closed"      // the latest trial, or else the warm-up, is over
)

// The faults at a step.
const (
	AtStepKill        = "kill"         // the instance is killed
	AtStepKillAfter   = "kill-after"   // the instance is killed just after the step; the other faults come before it
	AtStepKillProcess = "kill-process" // only the process that makes the step is killed
	AtStepStop        = "stop"         // the instance is told to stop, and the thread then goes on
	AtStepHold        = "hold"         // the thread is held, and then goes on
	AtStepHoldKill    = "hold-kill"    // the thread is held, and then the instance is killed

	AtStepReset           = "reset"      // the connection is reset before the write
	AtStepLostReply       = "lost-reply" // the write arrives, and the connection is reset in place of the reply
	AtStepLateReply       = "late-reply" // the write, and so its reply, is held back
	AtStepSilence         = "silence"    // the connection goes silent
	AtStepUnavailable     = "http-503"   // the request does not arrive, and gets this status
	AtStepTooManyRequests = "http-429"   // as above
	AtStepFullDisk        = "disk-full"  // the write to a file fails
	AtStepKillError       = "kill-error" // one of these faults, and then a kill before a write that only a failure causes
)

// The faults on the idle connections to a peer. A trial's name continues with a slash and the peer's key.
const (
	IdleReset   = "idle-reset"
	IdleSilence = "idle-silence"
)

// Values of Event.What in the notes about a check that the application works after a fault. If
// Target is set, the check is of that instance, while the others of its program are stopped.
const (
	NoteAppChecked   = "app-checked"   // the check begins
	NoteAppRecovered = "app-recovered" // a new input has had its effect
	NoteAppStalled   = "app-stalled"   // the harness has stopped waiting, and restarts the instances
	NoteAppDependent = "app-dependent" // Target does not work alone even after that restart, and may need the others, so the check shows nothing
)

// Values of Event.What in the notes about application.invariant.
const (
	NoteAppInvariantRead    = "app-invariant-read"    // the command printed Size lines, the first of which are in Text, or it failed for the reason Pos
	NoteAppInvariantAwaited = "app-invariant-awaited" // a check has ended after Defer ns, with the latest such result; Size is 1 if the application worked and has had all its time
)

// Values of Event.What in the notes about the clock of a run that skips idle time.
const (
	NoteAppClock   = "app-clock"    // Defer ns have been skipped so far, and Size jumps have made a short timer late, Attempts of them one of the application's, and Held of those only its polls; Batch counts all jumps; Text says why no more time is skipped, if that is so
	NoteAppWaitCut = "app-wait-cut" // the long wait Pos, which is outage, hold, poison, recovery or drain, was ended after Defer ns instead of Size s; Text says why
)

// What an application promises about the number of effects of one input.
const (
	EffectsAtLeastOnce = "at-least-once"
	EffectsExactlyOnce = "exactly-once"  // one effect, even if a producer's retry stored the input twice
	EffectsOncePerCopy = "once-per-copy" // one effect for each copy of the input that the broker stored
)
