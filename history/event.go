// Package history defines the event log that all parts of Pestle share. It records client
// operations and faults, one Event per line, ordered by one monotonic clock.
//
// The package contains the event type, its line format, and the merging of several
// processes' streams into one order. It never accesses a file or a clock; see
// history/stream for files.
//
// A history line is one JSON object; fields that do not apply are absent. The format is
// specified in docs/reference/file-formats.md.
//
//	{"seq":7,"t":123456789,"src":"producer-1","ev":"attempt","id":"producer-1-42","try":1,"topic":"orders","size":512,"sum":"9f86…"}
//	{"seq":8,"t":123999999,"src":"producer-1","ev":"ack","id":"producer-1-42","try":1,"topic":"orders"}
//	{"seq":3,"t":124111111,"src":"consumer-ordered-1","ev":"consume","id":"producer-1-42","topic":"orders","channel":"ordered","consumer":"consumer-ordered-1","pos":"0000100000000007","attempts":1,"size":512,"sum":"9f86…"}
//	{"seq":1,"t":100,"src":"harness","ev":"phase","what":"chaos"}
//	{"seq":5,"t":130,"src":"harness","ev":"fault","what":"kill","target":"broker-1","edge":"effective","ref":3}
//	{"seq":6,"t":140,"src":"harness","ev":"fault","what":"latency","target":"broker-1","peer":"consumer-ordered-1","edge":"effective","ref":4}
//	{"seq":9,"t":190,"src":"harness","ev":"fault","what":"kill","target":"broker-1","edge":"ended","ref":3}
//
// # Faults
//
// A line with edge "effective" shows that a fault took effect. Its time is that of the
// first operation, packet or clock tick that the fault changed. There is one such line per
// affected process and one per affected link, whose ends are target and peer in either
// order. A network fault without a peer affects all links of its target. An injected fault
// that changed nothing has no such line, so it neither excuses the target nor counts as
// tested.
//
// A line with edge "ended" is written once per ref, when the harness heals the fault: it
// restarts the process, restores the link or repairs the disk. The target's recovery time
// is measured from this line. An instantaneous fault has both lines at the same time.
//
// # The target's own failures
//
// If a broker stops or stays down without an injected fault, the harness writes a note and
// the run continues. "exited" is a graceful exit with a reason. "crashed" is a panic, a
// fatal error or an unexpected signal. "absent" means that a broker was started, or was to
// join a cluster, and was not ready within its bound. The harness writes "restarted"
// whenever it restarts a broker, and "ready" when the broker responds.
//
// # Administration
//
// An admin operation on a topic or channel is recorded after the target confirms it.
// Messages attempted after "created" therefore belong to the channel, and messages
// attempted before "emptied" or "deleted" may be gone. The first channel of a topic also
// gets the messages that the topic has stored.
//
// # Further rules of the format
//
// In an attempt, the value "extra" of the key "what" says that Pestle made the producer exceed its
// rate.
//
// A line without "what" gets its cause from "text" when it is read. A first word in capitals, other
// than EOF, is an error code. A fail is an abort if its text is "aborted", starts with "not
// committed", or contains both "transaction" and "abort".
//
// A channel must receive all messages of a batch or none, even if it was created meanwhile or the
// batch was never acknowledged. If no line has a batch number, messages that one producer attempted
// at the same t, and that were acknowledged at the same t, count as a batch, if they have a sum.
// Where the attempts of two requests alternate, a partial delivery can go unnoticed.
//
// If positions have the form <partition>/<offset>, batches are checked only in a file with
// transactions: one that has a note about a transaction, or a fail with the cause aborted or
// aborted-by-target. Each numbered batch is then a transaction, and must also keep its order within
// a partition.
//
// A consumer of such a log must read forward and skip nothing. It goes back only after an
// "assigned" note or a requeue. A channel without "assigned" notes is checked only between faults,
// and only if each partition has one consumer, every delivery has attempts 1, and no send is
// deferred.
//
// The positions in acks, deliveries and notes are all compared. A position of a topic must never
// hold two messages. Outside a log, a position may be reused after the topic was deleted or a fault
// destroyed stored data. Such a position is compared with at least the last 65,536 others.
//
// Pestle's own clients have two further causes of a failed send:
//
//   - id-in-use: The target answered that it is still storing an earlier try of the message.
//   - not-waited-for: The producer sends the message again on purpose, before it has taken the
//     answer.
//
// Pestle's runs also write these notes, whose keys are in parentheses:
//
//   - postponed (id): Pestle keeps back the message's retry on purpose. That time is no latency.
//   - finish-pending, finish-taken (id, topic, channel, pos, attempts): The system is slow to
//     answer a finish, and has then answered it. Until then, the message may time out and come
//     again.
//   - met-messages (target, ref): A failed write or sync has reached a file that holds messages. It
//     follows a fault event with the text "has met no file that holds messages". Without that text,
//     the fault met one at once.
//   - evicted (target, topic): The broker has deleted the topic to free memory. That explains a
//     loss, and does not excuse it.
//   - fresh-consumers: The drain is over, and all consumers are started again. Without a count of
//     the backlog, messages are lost only if a channel then gets a new message, but no missing one.
//   - slow-status: The drain ended while status queries were slow or unanswered. Only unfinished
//     messages then prove a backlog, and drain cannot pass.
package history

// Kind is the type of an event, stored in the line's "ev" key.
type Kind string

// The kinds of events.
const (
	Attempt Kind = "attempt" // a send started; timestamped before its first byte is written
	Ack     Kind = "ack"     // the target confirmed the send; timestamped after the response was read
	Fail    Kind = "fail"    // the target definitely refused the send, or nothing was sent
	Unknown Kind = "unknown" // the send may or may not have arrived: timeout, or the connection was lost after a byte may have left
	Consume Kind = "consume" // a message was handed to a consumer's handler
	Finish  Kind = "finish"  // the consumer acknowledged the message (FIN, commit)
	Requeue Kind = "requeue" // the consumer requeued the message (REQ)
	Touch   Kind = "touch"   // the consumer reset the message's in-flight timeout (TOUCH)
	Phase   Kind = "phase"   // the run entered a phase; What is one of the Phase… names
	Fault   Kind = "fault"   // a fault took effect or ended; What is the fault kind, Edge says which
	Note    Kind = "note"    // any other fact that the checker needs; What is one of the Note… names
)

// Phases of a run, in order. PhaseQuiet and PhaseQuietEnd alternate inside
// chaos: between them no fault is active and the liveness properties apply.
const (
	PhaseBoot     = "boot"
	PhaseWarmUp   = "warm-up"
	PhaseChaos    = "chaos"
	PhaseQuiet    = "quiet"
	PhaseQuietEnd = "quiet-end"
	PhaseHeal     = "heal"
	PhaseDrain    = "drain"
	PhaseVerify   = "verify"
	PhaseEnd      = "end"
)

// InvariantNeighbours is the invariant name reported when the system under test mishandles
// the background clients that share its brokers with the main workload.
const InvariantNeighbours = "neighbours"

// WatchedResources is the Text of a NoteWatched that records a measurement of a broker's
// descriptors and disk use from outside.
const WatchedResources = "resources"

// AckDuplicate is the Event.What of an Ack for which the target stored nothing, because it
// recognized the idempotency key of an earlier send.
const AckDuplicate = "duplicate"

// AttemptExtra is the Event.What of a first Attempt while the harness makes its producer exceed its rate.
const AttemptExtra = "extra"

// NoteClientStarved is like NoteStarved, for the producer or consumer Target.
const NoteClientStarved = "client-starved"

// NotePostponed is the Event.What of a producer's note that the harness keeps back the retry of message ID.
const NotePostponed = "postponed"

// AbsentButResponds starts the Text of a NoteAbsent if the broker answers requests, although it does
// not call itself ready. Any other broker that runs and does not become ready hangs.
const AbsentButResponds = "it responds, but "

// NoteFinishConfirmed is the Event.What of a consumer's note that the target has confirmed the
// finish of message ID at Pos on Channel, and promises that the finish is durable.
const NoteFinishConfirmed = "finish-confirmed"

// A consumer's notes about a finish that the target is slow to take. It answers the delivery of
// message ID at Pos on Channel with the given Attempts.
const (
	NoteFinishPending = "finish-pending" // the target has not answered the finish yet
	NoteFinishTaken   = "finish-taken"   // the target has answered a pending finish
)

// NoteDeliveryLimit is the Event.What of the note that the channels of Topic may stop delivering a
// message after Attempts deliveries. They must keep the message.
const NoteDeliveryLimit = "delivery-limit"

// Values of Event.Edge, which mark the start and end of a fault. See the package comment.
const (
	EdgeEffective = "effective" // the fault first took effect on one process or link
	EdgeEnded     = "ended"     // the harness healed the fault
)

// Values of Event.What in a Note event. The comments refer to the fields of Event.
const (
	NoteStarted        = "started"         // the client process Src started or restarted; Try counts its starts, from 1
	NoteStopped        = "stopped"         // Src exited gracefully
	NoteConnected      = "connected"       // Src has a working connection to Target (a broker process, or the address of one whose name is not known)
	NoteDisconnected   = "disconnected"    // Src lost its connection to Target
	NoteReady          = "ready"           // the broker Target responds to requests
	NoteRestarted      = "restarted"       // the harness restarted Target
	NoteExited         = "exited"          // Target exited gracefully without an injected fault; Text has the reason and the log tail
	NoteCrashed        = "crashed"         // Target died of a panic, a fatal error or an unexpected signal; Text has the log tail
	NoteAbsent         = "absent"          // Target did not become ready or join within its bound; Text has the log tail
	NoteSlowStop       = "slow-stop"       // the broker Target was no longer needed, did not shut down in time, and was killed
	NoteStarved        = "starved"         // the broker Target waited for a CPU, and had none, for Defer ns just before this line
	NoteCutShort       = "cut-short"       // the run ends before its plan does, and the harness now kills every process without a further line
	NoteSettled        = "settled"         // the background clients finished their initial publishes, which took Defer ns
	NoteMemory         = "memory"          // Target uses Size bytes and has Held entries in its lookup tables while no message is queued or in flight
	NoteStorage        = "storage"         // Target uses Size bytes of disk after it had time to reclaim space
	NoteGaveUp         = "gave-up"         // the producer will not try ID again; its last try was Try
	NoteMistake        = "mistake"         // the producer Src is about to send an invalid publish on purpose
	NoteSentinel       = "sentinel"        // ID is Src's last message of the run; it is acked
	NoteForgot         = "forgot"          // Src deliberately leaves message ID at Pos unanswered, so that it times out
	NoteHungUp         = "hung-up"         // the consumer Src is about to disconnect from Target instead of answering message ID at Pos
	NoteDeaf           = "deaf"            // the consumer Src stops reading from its connections for Defer ns
	NoteHolding        = "holding"         // the consumer Src answers no further delivery until its next NoteAnswering or NoteStarted
	NoteAnswering      = "answering"       // the consumer Src answers its deliveries again
	NoteCredit         = "credit"          // the consumer Src is about to set RDY to Size (possibly 0) on every broker, for at least Defer ns
	NoteAssigned       = "assigned"        // Src is now Channel's only reader of a partition of Topic, starting at Pos; Try is the assignment round
	NoteCommitted      = "committed"       // the target confirmed that Channel has finished all messages before Pos in that partition
	NoteOverrun        = "overrun"         // Src received ID at Pos in excess of its RDY; Text says how many messages it held
	NoteDrained        = "drained"         // the target's statistics show Channel of Topic empty (nothing waiting, in flight or deferred)
	NoteWatched        = "watched"         // the harness monitors the brokers' internal invariants or, if Text is InvariantNeighbours, the service to background clients
	NoteInvariant      = "invariant"       // Target violated an invariant; Text is "name: details"
	NoteReplica        = "replica"         // after the drain, Target's up-to-date copy of what Pos names holds Text; the system promises equal copies at one Pos
	NoteBacklog        = "backlog"         // Channel of Topic was not empty when the drain timed out; Text starts with the number of remaining messages, if known
	NoteFreshConsumers = "fresh-consumers" // after the drain, all consumers are started again, to look for the missing messages
	NoteSlowStatus     = "slow-status"     // the drain timed out while the target's status queries were slow or unanswered
	NoteStored         = "stored"          // message ID was listed as still stored for Channel
	NoteRetention      = "retention"       // Topic may discard messages older than Defer ns, or beyond its newest Size bytes or Held messages; 0 means no such limit
	NoteKept           = "kept"            // message ID was found at Pos when Topic was reread at the end of the run
	NoteReadBack       = "read-back"       // Topic was reread to its end; one NoteKept event lists each of its messages
	NoteUnreadable     = "unreadable"      // Topic could not be reread to its end after the run; Text says why
	NoteRebooted       = "rebooted"        // the new cluster had not formed after Defer ns, so all brokers are killed and started once more; Text says why
	NoteLeftOver       = "left-over"       // the work queue Topic still stores message ID at Pos after the drain, although it reports no backlog; Text says where
	NoteVanished       = "vanished"        // after the drain, every broker says that Topic, or its Channel, no longer exists; Text is the evidence
	NoteLogged         = "logged"          // Text is a line of Target's log that may explain the NoteVanished events that follow
	NoteRequested      = "requested"       // an operation on Topic, or its Channel, may take effect from now on; Text is the note that will confirm it
	NoteCreated        = "created"         // Topic, or its Channel, was created
	NoteEmptied        = "emptied"         // the messages of Topic, or of its Channel, were discarded
	NoteDeleted        = "deleted"         // Topic, or its Channel, was deleted with its messages
	NotePaused         = "paused"          // Topic, or its Channel, delivers nothing until it is resumed
	NoteResumed        = "resumed"         // Topic, or its Channel, was unpaused
	NoteRelieved       = "relieved"        // an operator barred Target from leadership
	NoteServes         = "serves"          // an operator allowed Target to lead again
	NoteLeads          = "leads"           // Target leads group Size, which holds the workload's topic, in a new term; written if any broker delivers
	NoteChanging       = "changing"        // the broker Target is about to join or leave the cluster, which has at least Size voters meanwhile
	NoteAdded          = "added"           // Target has joined the cluster, which now has Size voters
	NoteRemoved        = "removed"         // Target has left the cluster and has stopped; Size voters remain
	NoteTick           = "tick"            // a heartbeat: Src is idle and will write no event with an earlier time
	NoteReplayed       = "replayed"        // the previous line was rebuilt from Src's state file after a kill
	NoteMalformed      = "malformed"       // a consumed body was not a valid envelope or failed its checksum; Text has details
)

// Event is one line of history. Which fields are set depends on Ev.
type Event struct {
	Seq uint64 `json:"seq"` // line number within Src, from 1, without gaps across restarts
	T   int64  `json:"t"`   // CLOCK_MONOTONIC in nanoseconds
	Src string `json:"src"` // the process that wrote the line
	Ev  Kind   `json:"ev"`

	ID       string `json:"id,omitempty"`       // producer-<n>-<counter>, counter from 1
	Try      int    `json:"try,omitempty"`      // which send of this ID it is, from 1
	Topic    string `json:"topic,omitempty"`    //
	Channel  string `json:"channel,omitempty"`  // channel or consumer group
	Consumer string `json:"consumer,omitempty"` // name of the consumer process
	Pos      string `json:"pos,omitempty"`      // the target's position of the message
	Attempts int    `json:"attempts,omitempty"` // deliveries so far, as the target counts them, from 1
	Size     int    `json:"size,omitempty"`     // payload size in bytes
	Sum      string `json:"sum,omitempty"`      // SHA-256 of the message's id, topic, key and payload, in hex
	// Defer is the delivery delay, in ns, of an attempt or requeue event; 0 means none.
	// In a consume event, it is the time since the client asked for the message; 0 means unknown.
	// Some notes use it for other durations; see the Note… constants.
	Defer int64 `json:"defer,omitempty"`
	// Batch numbers the multi-message request (MPUB) that an attempt belongs to, from 1 for
	// each Src. It is 0 if the message was sent alone.
	Batch int `json:"batch,omitempty"`
	// Held is, in a consume event, the number of messages known to be in flight on the
	// connection, including this one; 0 means unknown. In a NoteMemory it is the number of
	// entries in the broker's lookup tables.
	Held int `json:"held,omitempty"`
	// Late is, in the first attempt of a message, the time in ns since the message was due. It leaves
	// out the time for which the harness held the producer back.
	Late int64 `json:"late,omitempty"`
	// Missed is, in such an attempt, the number of further messages that became due during that time,
	// and that the producer never sends.
	Missed int `json:"missed,omitempty"`

	What string `json:"what,omitempty"` // name of the phase, fault kind or note; for fail and unknown, the cause
	// Target is the process or address that a fault or note is about. In a consume, finish
	// or requeue event, it is the broker that delivered the message.
	Target string `json:"target,omitempty"`
	Peer   string `json:"peer,omitempty"` // for a fault on a network link, the end opposite Target
	Edge   string `json:"edge,omitempty"` // for a fault event, EdgeEffective (start) or EdgeEnded
	Ref    int    `json:"ref,omitempty"`  // for a fault event, the fault's number in the plan, from 1
	Text   string `json:"text,omitempty"` // human-readable reason or error
}

// Before orders events of different streams: by time, then source, then
// sequence number. It is a total order over one run's events.
func (e *Event) Before(o *Event) bool {
	if e.T != o.T {
		return e.T < o.T
	}
	if e.Src != o.Src {
		return e.Src < o.Src
	}
	return e.Seq < o.Seq
}
