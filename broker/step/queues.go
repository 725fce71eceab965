package step

import "pestle/broker/nsq"

// The requests of clients that publish and consume over HTTP.
const (
	ReqBatch      RequestKind = iota + 224 // Carry out each ReqPublish in Batch. The reply has Results.
	ReqPull                                // Lease messages of Channel as Pull says. The reply has Pulled.
	ReqCancelPull                          // End the ReqPull with the same Pull.Key, or without a key all of Pull.Caller, and take back their messages.
	ReqAnswer                              // Apply Answers to messages of Channel. The reply has Results.
)

// MaxItems is the most messages or answers in one of those requests.
const MaxItems = 1000

// Pull holds the parameters of a ReqPull.
type Pull struct {
	Key         uint64 // Differs between the pulls that are pending at a node.
	Caller      uint64 // Is the same for the pulls of a channel with the same credentials; 0 without access control.
	Count       int64
	Wait, Lease int64 // In ns.
	From        Worker
}

// Worker describes the HTTP connection of a pull, for the statistics.
type Worker struct{ Address, Host, UserAgent string }

// LeaseID identifies one delivery of a pulled message in the whole cluster. Clients know it as a
// receipt.
type LeaseID struct {
	Node     uint64 // The node that times the lease.
	Life     uint64 // Differs between the incarnations of that node.
	Serial   uint64 // Differs between the deliveries of that incarnation.
	Position uint64 // The number in the message's ID.
}

// MessageID returns the ID of the leased message.
func (l LeaseID) MessageID() nsq.MessageID { return nsq.ID(l.Position) }

// PulledMessage is one message in the reply to a ReqPull.
type PulledMessage struct {
	Lease    LeaseID
	Attempts uint16
	LogTime  int64
	Stored   []byte // With Sum, the input of state.Open.
	Sum      uint32
	Origin   nsq.Origin
}

// LeaseAnswer is the answer to a pulled message.
type LeaseAnswer struct {
	Lease LeaseID
	Answer
}
