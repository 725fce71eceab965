package history

// Values of Event.What in the notes about directories. A directory, such as nsqlookupd, tells
// consumers which brokers to connect to. It is named after the broker that serves it, if one
// does. The comments refer to the fields of Event.
const (
	NoteDirectory = "directory" // Target is a directory; Text has the bounds that it promises, as name=number pairs
	NoteMember    = "member"    // the broker Target is a member, so every directory must list it while it is up
	NoteListed    = "listed"    // asked Defer ns ago, the directory Target listed the brokers in Text, separated by spaces; an address stands for one that no broker has
)

// Names of the bounds in the text of a NoteDirectory, which are in ns. A bound that is absent
// is not promised.
const (
	BoundJoin   = "join"   // from when a broker is ready until it is listed
	BoundExited = "exited" // from when a broker exits until it is not listed
	BoundSilent = "silent" // from when a broker freezes or loses power until it is not listed
	BoundReach  = "reach"  // from when a broker is listed until a consumer tries to connect to it
)
