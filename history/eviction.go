package history

// NoteEvicted says that the broker Target has deleted Topic to free memory. It excuses nothing.
const NoteEvicted = "evicted"
