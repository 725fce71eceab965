package history

// Values of Event.What in the notes about a broker whose backlog lives in memory. They excuse nothing.
const (
	// NoteMemoryLimited says that the setup limits the memory of the broker Target. Text is a phrase that
	// names the limit, and says what the broker does there.
	NoteMemoryLimited = "memory-limited"
	// NoteMemoryFull says that the broker Target has reached that limit: it has refused a publish, evicted the
	// topic, or been killed.
	NoteMemoryFull = "memory-full"
	// NoteEvicted says that the broker Target has deleted Topic to free memory.
	NoteEvicted = "evicted"
)
