package history

// Values of Event.What in the notes that a producer writes about its transactions. Try numbers
// the transactions of one start of the producer. The step happened Defer ns before the line.
const (
	NoteTransactionRead = "txn-read"   // the open transaction read message ID at Pos from the broker Target
	NoteCommitting      = "txn-commit" // the producer was about to request the commit of message ID, which the broker Target had stored at Pos
)
