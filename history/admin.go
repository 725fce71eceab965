package history

// Values of Event.What in the notes about administrative calls. A call has one NoteAdminCall
// and at most one outcome: done, refused, failed or abandoned. In all of these notes, Try
// numbers the call within the run, Ref is its fault (0 for a check after the faults), and
// Text is the call's name, optionally followed by ": " and details. The comments refer to
// the fields of Event.
const (
	NoteAdminCall      = "admin-call"      // the harness is about to make a call on Topic; Size is the number of replicas that the call sets, if any
	NoteAdminAccepted  = "admin-accepted"  // Target accepted the call, and the harness waits for its effect
	NoteAdminDone      = "admin-done"      // the call took effect after Attempts attempts, of which Held timed out
	NoteAdminRefused   = "admin-refused"   // the system refused the call for a documented reason, or does not have it
	NoteAdminFailed    = "admin-failed"    // the call had not succeeded after Defer ns without a fault
	NoteAdminAbandoned = "admin-abandoned" // the harness stopped waiting without judging the call

	NoteAdminSent   = "admin-sent"   // the message Text is about to be published to the side topic Topic
	NoteAdminStored = "admin-stored" // that publish was acknowledged
	NoteAdminFound  = "admin-found"  // the message Text was read from the side topic Topic
)

// Names of the administrative calls on side topics, and of the checks that follow
// administrative calls. Every other call is named after its action or cluster change.
const (
	CallCreateTopic  = "create-topic"
	CallDeleteTopic  = "delete-topic"
	CallPublish      = "publish"
	CallRead         = "read"          // read a side topic to its end
	CallCheckExists  = "check-exists"  // every broker lists the topic
	CallCheckDeleted = "check-deleted" // no broker lists the topic
	CallCatchUp      = "catch-up"      // every replica of the topic has caught up
)

// Values of Event.What in the notes about a command fault, whose number is Ref.
const (
	NoteCommand       = "command"        // a program of the fault on Target succeeded; Text has its command line and the end of its output
	NoteCommandFailed = "command-failed" // it failed or timed out; Text also says how
	NoteTakenDown     = "taken-down"     // the broker Target exited, as its fault had declared or allows
)
