package sidetopic

import "strings"

// Values of history.Event.What in the notes about side topics. Every note has a Topic. The notes
// of one topic follow each other, except that a batch of messages is sent at once. The comments
// refer to the fields of the event, whose Channel is a lane.
const (
	NoteDeclared = "topic-declared" // Size is the topic's first number of replicas, and Text has its traits, as words of the form SETTING=VALUE and operation=NAME
	NoteRule     = "topic-rule"     // the rule Text applies; Size is its number, if it has one

	NoteSent          = "topic-sent"           // the message ID is about to be published, once
	NoteAcked         = "topic-acked"          // it was acknowledged at Pos
	NoteReceived      = "topic-received"       // the consumer got the message ID at Pos
	NoteFinishing     = "topic-finishing"      // the consumer is about to finish the message ID
	NoteFinished      = "topic-finished"       // the system confirmed that finish
	NoteFinishUnknown = "topic-finish-unknown" // that finish got no answer, and may be executed at any time

	NoteRequest = "topic-request" // the request Text is about to be made; a removal names a message in ID, and Size is the number of replicas afterwards
	NoteDone    = "topic-done"    // the system accepted the request Text
	NoteAbsent  = "topic-absent"  // the system answered the deletion Text by saying that nothing is there
	NoteRefused = "topic-refused" // the request was surely not executed; Text has its name and the error
	NoteUnknown = "topic-unknown" // the request may be executed at any time; Text as before

	NoteHeld     = "topic-held"     // after the faults, the replica on Target stores the message ID at Pos
	NoteRead     = "topic-read"     // the NoteHeld events of a lane on Target are complete
	NoteUnread   = "topic-unread"   // the replica on Target, or without a Target the topic, could not be read, for the reason Text
	NoteCompared = "topic-compared" // every replica has its NoteRead or NoteUnread
	NoteBehind   = "topic-behind"   // the system said for Defer ns that replicas had not caught up, as described in Text
	NoteDrained  = "topic-drained"  // the consumer has no backlog; if Defer is not 0, it has one, but got nothing for that many ns
	NoteStuck    = "topic-stuck"    // after the faults, what Text describes did not succeed in Defer ns
)

// IsNote reports whether the What of a note is one of the names above.
func IsNote(what string) bool { return strings.HasPrefix(what, "topic-") }
