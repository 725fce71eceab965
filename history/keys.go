package history

// Values of Event.What in the notes about keys that are overwritten and deleted. The harness
// writes all of them. ID is the key, Try numbers the writes of that key from 1, and Pos is a
// decimal position in the store's log. A write starts only after the previous write of its key has
// its outcome or was given up. The comments refer to the fields of Event.
const (
	NoteKeyPut     = "key-put"     // write Try is about to set ID to the value Text; with Pos, only if the key was last written there
	NoteKeyDelete  = "key-delete"  // write Try is about to delete ID; Pos is as for NoteKeyPut
	NoteKeyAcked   = "key-acked"   // write Try of ID was stored at Pos
	NoteKeyRefused = "key-refused" // write Try of ID was surely not stored; Text says why
	NoteKeyUnknown = "key-unknown" // write Try of ID may be stored, now or later; Text says why

	NoteKeyFound       = "key-found"       // in Target's replica, the last record of ID is at Pos and has the value Text, or "" for a deletion
	NoteKeysRead       = "keys-read"       // Target's replica has a final marker, written after all keys, at Pos; the NoteKeyFound events before this one list all its keys
	NoteKeysStuck      = "keys-stuck"      // Target's replica, or without Target the store, did not take the final marker in Defer ns; Text has details
	NoteKeysUnreadable = "keys-unreadable" // Target's replica, or without Target the store, could not be read; Text says why
)
