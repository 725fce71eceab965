package step

import "pestle/broker/internal/tally"

// The requests that reposition a channel, and that show or remove single messages. Their
// arguments are in Request.History.
const (
	// ReqSeek repositions Channel of Topic.
	ReqSeek RequestKind = iota + 128
	// ReqPeek returns a page of the unfinished messages of Channel in Reply.Page, or of
	// all stored messages of Topic if Channel is empty. It changes nothing, and needs no
	// majority.
	ReqPeek
	// ReqCancel removes a delayed message of Topic that is not due yet.
	ReqCancel
	// ReqDeleteMessage removes a stored message of Topic, whatever its state.
	ReqDeleteMessage
	// ReqPreviewSeek returns the Reply.Sought of a ReqSeek, and changes nothing. Without a
	// Channel, it does so for a channel that would be created now.
	ReqPreviewSeek
)

// SeekCounts says what a seek does to its channel.
type SeekCounts struct {
	Skipped  int64 // Unfinished messages that the channel gives up.
	Replayed int64 // Messages that become unfinished.
}

// IsHistory reports whether the request is one of those in this file.
func (k RequestKind) IsHistory() bool { return k >= ReqSeek && k <= ReqPreviewSeek }

// HistoryRequest holds the arguments of the requests in this file.
type HistoryRequest struct {
	// Position is where ReqSeek moves the channel, where ReqPeek starts, or the message that
	// is to be removed.
	Position Position
	State    MessageState // For ReqPeek, the only state to list, or 0 for all.
	Count    int          // For ReqPeek, the maximum number of messages.
	DryRun   bool         // For ReqSeek, only check the feature level, the position and the channel, in this order.
	Create   bool         // For ReqSeek, create the channel at the position. A channel that exists does not move.
}

// Position is a place in a topic.
type Position struct {
	Kind PositionKind
	// Value is a time in ns since the Unix epoch, an age in ns, an offset, or the number that
	// a message ID encodes.
	Value uint64
	// Partition is the number of the only partition that is meant, if OnePartition is set.
	Partition    int
	OnePartition bool
}

// PositionKind says how a Position is given.
type PositionKind uint8

// The kinds of positions.
const (
	AtEarliest PositionKind = iota // The oldest stored message.
	AtLatest                       // After the newest message.
	AtTime                         // The first message that was published at or after a time.
	AtAge                          // Like AtTime, for a time that is counted back from now.
	AtOffset                       // An offset in one partition.
	AtMessage                      // The message with an ID, which also selects the partition.
)

// MessageState is the state of an unfinished message on a channel.
type MessageState uint8

// The states of a message.
const (
	MessageWaiting  MessageState = iota + 1 // It can be delivered now.
	MessageInFlight                         // A consumer holds it.
	MessageDeferred                         // It is delayed or requeued, and not due yet.
)

// String returns the state's name in the HTTP interface.
func (s MessageState) String() string {
	return [...]string{"finished", "waiting", "in_flight", "deferred"}[s]
}

// Page is the result of ReqPeek: messages of one partition, in offset order. It can be empty
// although more messages follow, because a request examines only so many.
type Page struct {
	Messages  []Peeked
	Partition int
	Exact     bool      // This node leads the partition; see delivery.Channel.StandingOf.
	Next      *Position // Where the next page starts, or nil after the last one.
}

// Peeked is one message of a Page.
type Peeked struct {
	ID       string
	Offset   uint64
	State    MessageState
	Attempts uint16
	LogTime  int64  // Time of the publish, in ns since the Unix epoch.
	Due      int64  // When a deferred message is due, or 0.
	Stored   []byte // The message as state.Open decodes it; nil if it is unreadable.
	Sum      uint32
}

// HistoryStats holds the counters of a channel that concern the age of its messages.
type HistoryStats struct {
	Expired   int64 // Messages that were given up because of a retention limit or a time to live.
	Removed   int64 // Unfinished messages that were cancelled or deleted by ID.
	OldestAge int64 // Time since the oldest unfinished message was published, in ns; 0 if there is none.

	Removals tally.Removals // All messages that have left the channel, as far as that is replicated.
}

// Add adds the counters of another partition.
func (s *HistoryStats) Add(other HistoryStats) {
	s.Expired, s.Removed, s.OldestAge = s.Expired+other.Expired, s.Removed+other.Removed, max(s.OldestAge, other.OldestAge)
	s.Removals.Add(&other.Removals)
}
