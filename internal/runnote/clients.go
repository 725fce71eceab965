package runnote

// This file has the notes about the workload's clients.

// ClientStarved says that a producer or a consumer waited for a CPU, and had none, just before the line.
type ClientStarved struct {
	Client string
	For    int64
}

func (n ClientStarved) write() fields {
	return fields{What: "client-starved", Target: n.Client, Defer: n.For}
}

func (ClientStarved) read(f fields) ClientStarved {
	return ClientStarved{Client: f.Target, For: f.Defer}
}

// Credit says that a consumer is about to set RDY on every broker.
type Credit struct {
	Channel string
	Ready   int   // the RDY count, which may be 0
	For     int64 // the least time for which it applies
}

func (n Credit) write() fields {
	return fields{What: "credit", Channel: n.Channel, Size: n.Ready, Defer: n.For}
}

func (Credit) read(f fields) Credit {
	return Credit{Channel: f.Channel, Ready: f.Size, For: f.Defer}
}

// Deaf says that a consumer stops reading from its connections.
type Deaf struct {
	Channel string
	For     int64
}

func (n Deaf) write() fields {
	return fields{What: "deaf", Channel: n.Channel, Defer: n.For}
}

func (Deaf) read(f fields) Deaf {
	return Deaf{Channel: f.Channel, For: f.Defer}
}

// Settled says that the background clients have finished their initial publishes.
type Settled struct {
	Took int64
}

func (n Settled) write() fields {
	return fields{What: "settled", Defer: n.Took}
}

func (Settled) read(f fields) Settled {
	return Settled{Took: f.Defer}
}

// TransactionStep says that a producer's transaction has read a message, or was about to request its commit.
type TransactionStep struct {
	What        string // history.NoteTransactionRead or NoteCommitting
	Transaction int    // its number within one start of the producer
	Message     string
	Position    string
	Broker      string
	Ago         int64 // the time between the step and the line
}

func (n TransactionStep) write() fields {
	return fields{What: n.What, Try: n.Transaction, ID: n.Message, Pos: n.Position, Target: n.Broker, Defer: n.Ago}
}

func (TransactionStep) read(f fields) TransactionStep {
	return TransactionStep{What: f.What, Transaction: f.Try, Message: f.ID, Position: f.Pos, Broker: f.Target, Ago: f.Defer}
}

// KeysStuck says that a store of keys has not taken the final marker.
type KeysStuck struct {
	Replica string // the broker, or "" for the whole store
	Waited  int64
	Why     string
}

func (n KeysStuck) write() fields {
	return fields{What: "keys-stuck", Target: n.Replica, Defer: n.Waited, Text: n.Why}
}

func (KeysStuck) read(f fields) KeysStuck {
	return KeysStuck{Replica: f.Target, Waited: f.Defer, Why: f.Text}
}
