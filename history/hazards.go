package history

// Values of Event.Text in a fault event. They say what the world made of a fault whose kind leaves
// that open.
const (
	UndoesDirectories = "can undo unsynced changes of directories" // for a power loss
	KeepsData         = "a later sync can save the data"           // for a failed sync
	OnOtherFiles      = "has met no file that holds messages"      // for a failed read, write or sync; see NoteMetMessages
)

// Values of Event.What in the notes that only provide evidence of hazards. They excuse nothing.
const (
	// NoteLeader says that a status poll showed the broker Target as the leader of the workload's
	// topic, and that the previous such note named another broker.
	NoteLeader = "leader"
	// NoteLeaderAsked says that the harness begins to ask the system to make the broker Target the leader.
	NoteLeaderAsked = "leader-asked"
	// NoteLeaderSettled says that it asks no longer.
	NoteLeaderSettled = "leader-settled"
	// NoteReceived says how far the repair of a broker had come at a fault; see runnote.Received.
	NoteReceived = "received"
	// NoteMetMessages says that the fault Ref, which took effect with the text OnOtherFiles, has now failed
	// a call of the broker Target on a file that holds messages.
	NoteMetMessages = "met-messages"
	// NoteInstance says that the broker at Target answered a request that had begun Defer ns earlier.
	// Text is the same in all answers of one run of the broker's process.
	NoteInstance = "instance"
)
