package step

import (
	"pestle/broker/internal/tally"
	"pestle/broker/nsq"
)

// Time holds the two clock readings that accompany every event, in nanoseconds.
type Time struct {
	// Mono never decreases while the node runs. It drives leases, heartbeats and other
	// deadlines.
	Mono int64
	// Wall is the time since the Unix epoch, and may jump in either direction. It is used
	// only to timestamp messages and to measure downtime across restarts.
	Wall int64
}

// Millisecond is one millisecond in nanoseconds, the unit of all times in the broker.
const Millisecond = 1_000_000

// ConnID identifies a client connection. An ID is never reused while the node runs.
type ConnID uint64

// RequestID identifies a Request (an HTTP call). The code that submits the request assigns
// it.
type RequestID uint64

// EventKind is the type of an Event. It determines which fields are set.
type EventKind uint8

// The events that the driver (the real server or the simulator) reports to the broker's
// state machine.
const (
	EvOpened   EventKind = iota + 1 // Conn was accepted. Text is the remote address.
	EvData                          // The client on Conn sent Data. The caller may reuse Data after Step.
	EvSent                          // The network accepted N more bytes of the output for Conn.
	EvRefused                       // No more input is read from Conn. Text is the reason to send to the client.
	EvClosed                        // Conn was closed by the client, by an error or by an FxClose.
	EvTimer                         // The time returned by NextDeadline has passed.
	EvCreated                       // The request with this Token to create or recycle a journal file completed. If creation failed, Text is the reason.
	EvSynced                        // The sync with this Token completed or failed. On success, every earlier write to the file is durable.
	EvRead                          // The disk read with this Token returned Data or failed. The caller may reuse Data after Step.
	EvRequest                       // Request arrived.
	EvTold                          // A frame, in Data, arrived from another node. Frames may be lost, delayed, duplicated or reordered. The caller may reuse Data after Step.
	EvStop                          // A graceful stop was requested, with N ms for consumers to finish their messages. No new connections follow.
	EvExtended                      // The FxWrite with this Token has completed, or has Failed.
	EvReached                       // A connection to the peer Node succeeded at the address in Text. Reporting this is optional.
	EvUpgraded                      // The FxUpgrade of Conn is complete, and resulted in Transport. A failure is reported as EvClosed.
)

// Event is one input of the broker's state machine.
type Event struct {
	Kind    EventKind
	Conn    ConnID
	Token   uint64
	N       int
	Data    []byte
	Failed  bool
	Text    string
	Request *Request
	Node    uint64

	Transport *nsq.Transport
}

// Member is one node of a cluster.
type Member struct {
	ID      uint64 // Starts at 1 and is never reused: a node that lost its data rejoins under a new ID.
	Address string // Address at which other nodes reach this node. Only the network layer interprets it.
	Learner bool   // The node receives all entries but cannot vote yet.
}

// EffectKind is the type of an Effect. It determines which fields are set.
type EffectKind uint8

// The I/O operations that the broker's state machine can request from its driver (the real
// server or the simulator). Writes and syncs run one at a time, in the order in which they
// were issued. Creates, recycles and removes do the same in a second, independent queue.
// All other operations run immediately.
const (
	FxSend   EffectKind = iota + 1 // Queue Data on Conn. The driver takes ownership of Data.
	FxClose                        // Close Conn after its queued data is sent.
	FxCreate                       // Create journal file File with N zero bytes, sync it and its directory, then report EvCreated.
	// FxRecycle reuses the obsolete journal file Effect.From as Effect.File, writes Data at
	// its start, and then reports EvCreated. The file must never exist under both names,
	// nor under the new name without Data.
	FxRecycle
	// FxWrite writes Data at Offset of File. A failure is fatal, unless the effect has a Token. The write then
	// only lengthens the file with zeros, and reports EvExtended.
	FxWrite
	FxSync   // Make the writes to File durable, then report EvSynced.
	FxRemove // Delete File.
	FxRead   // Read N bytes at Offset of File, then report EvRead.
	FxReply  // Respond to Request with Reply.
	// FxTell sends Data to the peer Node at address Text or, if the peer is not there, at
	// one of Others. The driver may drop the frame, and must drop it rather than block for
	// long. Data is valid until Effects.Reset.
	FxTell
	FxLog     // Log the message Text with Attrs at severity Level.
	FxExit    // Exit now with a non-zero status, without further writes or acknowledgements. Text is the reason.
	FxStopped // The graceful stop is complete.
	// FxUpgrade is an FxSend after which the driver adds the layers in Upgrade to Conn, sends
	// an OK frame inside each, and reports EvUpgraded. Those frames do not count in EvSent.
	// It occurs only if Config.Limits offers TLS or compression.
	FxUpgrade
	// The remaining effects occur only on a connection that has an Access.
	FxAuthenticate // The client on Conn sent the secret in Data. Answer with an Access.
	FxDenied       // The client on Conn was refused the command in Text.
)

// Level is the severity of a log line.
type Level uint8

// Levels of FxLog.
const (
	Info Level = iota
	Warn
	Error
)

// Effect is one I/O request of the broker's state machine, such as a write or a send.
type Effect struct {
	Kind    EffectKind
	Shared  bool // For FxSend, other connections may send the same Data, so the driver should keep it instead of a copy. Nobody modifies it. For FxWrite, Data must not become Effects.Spare.
	Upgrade nsq.Upgrade
	Conn    ConnID
	Token   uint64
	File    uint64 // Sequence number of the journal file.
	From    uint64 // For FxRecycle, the sequence number of the file to reuse.
	Offset  int64
	N       int64
	Data    []byte
	Level   Level
	Leads   uint32 // For an FxLog that announces leadership, the data group that this node now leads; otherwise 0.
	Text    string
	Attrs   []Attr
	Others  []string
	Request RequestID
	Reply   *Reply
	Node    uint64
}

// Effects collects the I/O requests of one or more calls of Step. It is meant to be reused.
type Effects struct {
	List   []Effect
	Points []Point // Fault trigger points that the broker passed, in order. They need no action.
	Spans  []Span  // Latency measurements. They are informational and need no action.

	Frames []byte // Buffer that holds the data of all frames for other nodes.
	Spare  []byte // Buffer of a completed disk write, returned for reuse.

	smallSteps int
}

// Room returns an empty buffer with capacity for size bytes, for use in a disk write. It
// reuses fx.Spare if possible.
func (fx *Effects) Room(size int64) []byte {
	if int64(cap(fx.Spare)) < size {
		return make([]byte, 0, size)
	}
	room := fx.Spare[:0]
	fx.Spare = nil
	return room
}

// Reset empties the lists and keeps their memory.
func (fx *Effects) Reset() {
	if fx.smallSteps++; len(fx.Frames) > maxRetainedFrameBytes {
		fx.smallSteps = 0
	}
	fx.List, fx.Points, fx.Spans, fx.Frames = fx.List[:0], fx.Points[:0], fx.Spans[:0], fx.Frames[:0]
	if cap(fx.Frames) > maxRetainedFrameBytes && fx.smallSteps > retainedSteps {
		fx.Frames = nil
	}
}

// Reset keeps a Frames buffer above maxRetainedFrameBytes for retainedSteps after it was last needed.
const maxRetainedFrameBytes, retainedSteps = 1 << 20, 256

// Add appends one I/O request.
func (fx *Effects) Add(e Effect) { fx.List = append(fx.List, e) }

// Reply adds a response to a request that has only a code and a text; see the type Reply.
func (fx *Effects) Reply(id RequestID, code, text string) {
	fx.Add(Effect{Kind: FxReply, Request: id, Reply: &Reply{Code: code, Text: text}})
}

// RequestKind is the operation that a Request asks for.
type RequestKind uint8

// The operations of the HTTP interface. The server has already parsed the call and checked
// its syntax; the state machine checks names and limits.
const (
	ReqPublish       RequestKind = iota + 1 // Publish Bodies atomically to Topic, deferred by DeferMS.
	ReqCreateTopic                          // Create Topic.
	ReqCreateChannel                        // Create Channel on Topic.
	ReqDelete                               // Delete Topic, or only Channel if it is set, and the messages that nothing else needs.
	ReqEmpty                                // Discard the waiting messages of Topic, or of Channel if it is set.
	ReqPause                                // Pause Channel (it delivers nothing) or, if that is empty, Topic (its channels get no new messages).
	ReqResume                               // Undo ReqPause.
	ReqStats                                // Return statistics, filtered by Topic and Channel if they are set.
	ReqRead                                 // Read up to Count committed messages of Topic from Offset. Any node can respond.
	ReqTransfer                             // Transfer leadership of Group (0 for the metadata, or AllGroups) to Node.
	ReqDrain                                // Move all leadership off Node so that it can be stopped. With Undo, let it lead again.
	ReqReplace                              // Replace Node with the joining node NewNode at Address. If NewNode is 0, only remove Node. With Undo, cancel its replacement.
	ReqUpgrade                              // Start to raise the cluster's feature level. It is done when Stats.Level has risen.
	ReqAdd                                  // Add the joining node Node, whose peer address is Address.
	ReqRemove                               // Remove Node. Unlike ReqReplace, it succeeds if Node has already been removed.
)

// AllGroups as Request.Group means every group.
const AllGroups = 1<<32 - 1

// Request is a call that does not arrive on an NSQ connection, such as an HTTP call.
type Request struct {
	ID        RequestID
	Kind      RequestKind
	Topic     string
	Channel   string
	Bodies    [][]byte
	DeferMS   int64
	Offset    uint64 // Offset of the first message to read.
	Count     int    // Maximum number of messages to read.
	Group     uint32
	Node      uint64
	NewNode   uint64
	Address   string
	Undo      bool
	Brief     bool  // For ReqStats, omit Topics and Producers, whose cost grows with the load.
	Range     Range // The group and messages that a backup request reads. ReqBarrier and ReqCheckpoint use only Range.Group.
	History   HistoryRequest
	LongDelay bool // DeferMS may exceed Limits.MaxDeferMS.
	Lossy     bool // ReqCopy returns zeros for an unreadable body instead of failing.

	Partitions int            // For ReqCreateTopic, the number of partitions; 0 accepts an existing topic with any number. For ReqGrow, the new number.
	Reorder    bool           // ReqGrow may change the order of keys on an ordered channel.
	Partition  *int           // Number of one partition of Topic; nil if the request names none.
	Extension  *nsq.Extension // For ReqPublish, the key, headers and idempotency key; nil if there are none.

	Setting string // Name of the setting for ReqGet, ReqSet and ReqUnset.
	Value   []byte // JSON value for ReqSet.
	Backup  uint64 // Identifies the backup that a request belongs to; see Checkpoint.Backup.

	Trace   []nsq.Header // For ReqPublish, the request's traceparent, and its tracestate if it has one.
	Batch   []Request    // For ReqBatch; not empty.
	Pull    *Pull
	Answers []LeaseAnswer // For ReqAnswer; not empty.
}

// Reply is the response to a Request.
type Reply struct {
	Code  string // Empty on success; otherwise an NSQ HTTP error code such as TOPIC_NOT_FOUND.
	Text  string // Human-readable explanation of Code.
	Stats *Stats
	Read  []StoredMessage // Result of ReqRead, in offset order, without messages that every channel has finished.

	Loop   []string   // With the code DEAD_LETTER_LOOP, the topics that Text names.
	Stored Receipt    // Result of ReqPublish.
	Sought SeekCounts // Result of ReqSeek and ReqPreviewSeek.

	Checkpoint *Checkpoint
	Copies     *Copies
	Page       *Page
	Access     *AccessStatus
	Value      []byte // JSON response to a request for a setting.

	Results []Reply // One for each item of a ReqBatch or ReqAnswer.
	Pulled  []PulledMessage
}

// StoredMessage is one message returned by ReqRead.
type StoredMessage struct {
	ID      string
	Offset  uint64
	Log     int64 // Time of the publish on the group's replicated clock (log time), in ns.
	Body    []byte
	Key     []byte // nil if the message has no key.
	Headers []nsq.Header
}

// QuorumState is a node's view of the health of one Raft group.
type QuorumState uint8

// The quorum states. Package quorum has the table of their transitions.
const (
	Healthy  QuorumState = iota // The group has a leader, and every voter keeps up.
	Degraded                    // The group has a leader and a majority, but a voter lags or is unreachable.
	ReadOnly                    // The group has no majority. Publishes are refused; committed messages can be read.
	Electing                    // No leader is known, but not yet for long enough to become ReadOnly.
)

// String returns the state's name as /stats and the logs give it.
func (q QuorumState) String() string {
	switch q {
	case Healthy:
		return "healthy"
	case Degraded:
		return "degraded"
	case ReadOnly:
		return "read-only"
	default:
		return "electing"
	}
}

// Role is a node's Raft role in a group.
type Role uint8

// The roles.
const (
	Follower Role = iota
	Candidate
	Leader
	LearnerRole
)

// String returns the role's name as /stats gives it.
func (r Role) String() string {
	switch r {
	case Candidate:
		return "candidate"
	case Leader:
		return "leader"
	case LearnerRole:
		return "learner"
	default:
		return "follower"
	}
}

// GroupStats is a node's view of one Raft group.
type GroupStats struct {
	Group   uint32 // Group 0 holds the metadata.
	Role    Role
	State   QuorumState
	Term    uint64
	Lead    uint64 // ID of the leader; 0 if none is known.
	First   uint64 // Index of the first entry in memory.
	Commit  uint64
	Applied uint64
	Last    uint64
	Peers   []PeerStats // Progress of the other nodes. Set only on the leader.
}

// PeerStats is the replication progress of another node in a group.
type PeerStats struct {
	Node    uint64
	Match   uint64 // Highest index up to which the peer's log is durable.
	Active  bool   // A frame from the peer arrived within the last election timeout.
	Learner bool
}

// Stats is one consistent snapshot of the node.
type Stats struct {
	JournalBytes int64  // Size of the journal's files.
	NeededBytes  int64  // Approximate part of JournalBytes that stored messages take.
	Health       string // "OK", or the reason why publishes are refused or soon may be.
	StartWall    int64  // Start time of the node, in ns since the Unix epoch.
	Node         uint64
	Cluster      []Member          // Members of the cluster according to the metadata.
	Releases     []Release         // Software of each member, in the order of Cluster.
	Level        uint8             // The cluster's feature level.
	Number       uint8             // The cluster's number; see Config.ClusterNumber.
	Draining     []uint64          // IDs of the drained nodes, which should not lead.
	Joining      []Joining         // Members that do not vote in every group yet.
	Pending      map[uint64]uint64 // Upper bound on the messages that each member still has to copy, by ID.
	Leaving      []uint64          // IDs of the removed or replaced nodes that a group still needs. One whose successor is still joining is in Cluster too.
	Removed      []uint64          // IDs of the nodes whose removal is complete.
	Groups       []GroupStats      // Indexed by group ID.
	Quarantine   string            // Why the node is permanently excluded from Raft and how to replace it; empty if it is not.
	Topics       []TopicStats
	Producers    []ClientStats

	DiskFull bool // The node cannot create its next journal file.
	Refusals Refusals
	Lag      string // Says which group the node is too far behind in to confirm publishes; empty if there is none.
}

// Joining is the progress of a node that is being added.
type Joining struct {
	Node      uint64
	Reachable bool   // The node was heard from recently.
	Voting    int    // Number of groups in which the node votes.
	Pending   uint64 // Upper bound on the number of messages that the node still has to copy.
	Replaces  uint64 // ID of the member that is removed once the node has joined; 0 if none, and below feature level 3.
}

// TopicStats holds the counters of one topic. Depth counts the messages that no channel has
// received: all stored messages if the topic has no channel, or else those published since
// the topic was paused.
type TopicStats struct {
	Name         string
	ID           uint32 // Differs from that of any earlier topic with this name.
	Group        uint32 // Raft group that holds the topic's first partition.
	Paused       bool
	Leads        bool // This node leads Group. Only the leader knows the channels' InFlight and Deferred.
	Channels     []ChannelStats
	Depth        int64
	MessageCount int64 // Messages published since the topic was created, across restarts.
	MessageBytes int64
	StoredBytes  int64 // Approximate size of the stored messages, finished or not.
	Expired      int64 // Messages that expired while the topic had no channel.
	Keys         KeyStats

	Removals tally.Removals // Messages that were removed before a channel had received them, or with their channel.
	Unstored tally.Unstored // Publishes to the whole topic that this node has refused, or answered as duplicates.

	PartitionCount int              // Number of partitions over which publishes are spread.
	Partitions     []PartitionStats // By number; empty if there is only one. The counters above are their sums.
}

// ChannelStats holds the counters of one channel. As in NSQ, Depth excludes messages that
// are in flight or deferred.
type ChannelStats struct {
	Name          string
	Paused        bool
	Depth         int64
	InFlight      int64
	Abandoned     int64 // Messages in flight whose consumer has disconnected.
	Deferred      int64
	MessageCount  int64 // Messages received since the channel was created or emptied.
	RequeueCount  int64
	TimeoutCount  int64
	FinishedBelow int64 // Ack floor: every offset below this one is finished.
	Clients       []ClientStats
	Relayed       int64 // The part of InFlight that was sent through the relay.
	PolicyStats
	HistoryStats
	Owner *Owner // Set only for one partition of an ordered channel.

	Latency *Latencies // Times from publish to FIN at this leader; nil if there are none. See Config.LatencyWindow.
}
