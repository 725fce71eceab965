// Package history is the vocabulary every part of Pestle shares: what clients
// and faults did, one Event per line, in the order of one monotonic clock.
//
// It owns the event type, its line format and the merging of several
// processes' streams into one order. It never touches a file or a clock: the
// files are in history/stream.
//
// A history line is one JSON object; fields that do not apply are absent. The format
// is specified in docs/file-formats.md.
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
// A line with edge effective says that a fault demonstrably changed something,
// and bears the moment of the first operation, packet or tick of a clock that
// was another than it would have been. There is one for each process that the
// fault touched, and one for each link, with both its ends: target and peer, in
// any order. A fault of the network without a peer is on all links of its
// target. That the harness asked for a fault is no evidence: one that changed
// nothing has no such line, and then it neither excuses the target nor counts as
// tested.
//
// The line with edge ended comes once for each ref, when the harness stops
// hurting: the process was started again, the link is healed, the disk works.
// Whether the target has recovered is what the judgement is about, and begins to
// be counted here. A fault that takes no time has both lines at one moment.
//
// # The target's own failures
//
// A broker that ends or stays away without a fault having asked for it is noted,
// and the run goes on. It exited when it ended itself in an orderly way, with a
// reason; it crashed when it did not: a panic, a fatal error, a signal that
// nobody sent. It is absent when it was started, or was to join a cluster, and
// was not ready within its bound. Whenever the harness starts a broker again
// that had ended, whyever, it notes restarted; when that answers, ready.
//
// # Administration
//
// A note of what was done to a topic, or with a channel to that channel alone, is
// written when the target has confirmed it. So whatever is attempted after
// created belongs to the channel; what was attempted before emptied or deleted
// may be gone. The first channel of a topic also gets what the topic has stored.
package history

// Kind says what happened; it is the line's "ev".
type Kind string

// The kinds of events.
const (
	Attempt Kind = "attempt" // a send was started: stamped before its first byte leaves
	Ack     Kind = "ack"     // the system confirmed the send: stamped after the answer was read
	Fail    Kind = "fail"    // the system refused the send for sure, or nothing was sent
	Unknown Kind = "unknown" // the send may or may not have arrived: timeout, or the connection was lost after a byte may have left
	Consume Kind = "consume" // a message was handed to a consumer's handler
	Finish  Kind = "finish"  // the consumer confirmed it to the system (FIN, commit)
	Requeue Kind = "requeue" // the consumer gave it back (REQ)
	Touch   Kind = "touch"   // the consumer asked for more time with it (TOUCH): its lease begins anew
	Phase   Kind = "phase"   // the run entered a phase; What is one of the Phase… names
	Fault   Kind = "fault"   // a fault took effect or ended; What is the fault kind, Edge says which
	Note    Kind = "note"    // anything else a judgement needs; What is one of the Note… names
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

// InvariantNeighbours is the name, in a NoteInvariant, of what other users of real brokers
// are promised.
const InvariantNeighbours = "neighbours"

// Edges of a fault, see the package's comment.
const (
	EdgeEffective = "effective" // it changed something for the first time, in one process or on one link
	EdgeEnded     = "ended"     // the harness stopped hurting
)

// What a Note line says.
const (
	NoteStarted      = "started"      // Src (a workload process) began an incarnation; Try is its number from 1
	NoteStopped      = "stopped"      // Src ended by itself, in order
	NoteConnected    = "connected"    // Src has a working connection to Target (a broker process, or the address of one whose name is not known)
	NoteDisconnected = "disconnected" // Src lost its connection to Target
	NoteReady        = "ready"        // Target (a broker process) answers
	NoteRestarted    = "restarted"    // the harness started Target again, which had ended
	NoteExited       = "exited"       // Target ended itself in an orderly way, and no fault had asked for it; Text says why, with its last words
	NoteCrashed      = "crashed"      // Target ended by a panic, a fatal error or a signal that nobody sent; Text has its last words
	NoteAbsent       = "absent"       // Target was started, or was to join, and was not ready within its bound; Text has its last words
	NoteStarved      = "starved"      // Target, a broker, waited for a processor rather than ran in the last Defer ns
	NoteSettled      = "settled"      // the neighbours have published what they do before the run, in the last Defer ns
	NoteMemory       = "memory"       // Target holds Size bytes, and Held things that it looks up, at a moment when nothing waits and nothing is in flight
	NoteStorage      = "storage"      // the files of Target take up Size bytes, at a moment when it had time to tidy up
	NoteGaveUp       = "gave-up"      // the producer will not try ID again; its last try was Try
	NoteMistake      = "mistake"      // Src, a producer, is about to publish what has to be refused
	NoteSentinel     = "sentinel"     // ID is Src's last message of the run; it is acked
	NoteForgot       = "forgot"       // Src keeps ID, consumed at Pos, without an answer: its lease has to bring it back
	NoteHungUp       = "hung-up"      // Src, a consumer, is about to end its connection to Target, instead of answering ID, consumed at Pos
	NoteDeaf         = "deaf"         // Src, a consumer, reads nothing that it is sent for the next Defer ns
	NoteCredit       = "credit"       // Src, a consumer, is about to tell each broker that from now on it takes Size messages at a time, which may be none; for the next Defer ns it does not change its mind
	NoteAssigned     = "assigned"     // Src alone reads the partition of Topic that Pos is in, for Channel and from Pos on; Try is the number of the round in which partitions were given out
	NoteCommitted    = "committed"    // the target confirmed that Channel is done with all before Pos in its partition
	NoteOverrun      = "overrun"      // Src was sent ID at Pos although its RDY allowed no more; Text says how many it held
	NoteDrained      = "drained"      // the target's statistics show Channel of Topic empty (nothing waiting, in flight or deferred)
	NoteWatched      = "watched"      // the world looks into the target while it runs and knows what must be true there; or, with the Text InvariantNeighbours, it asks them
	NoteInvariant    = "invariant"    // what Target shows cannot be: Text is the name of what it breaks, a colon and what was seen
	NoteBacklog      = "backlog"      // the drain's time is over and Channel of Topic was not seen empty; Text begins with the number of messages left where that is known
	NoteStored       = "stored"       // ID was seen, one by one, still stored for Channel
	NoteKept         = "kept"         // ID was read back at Pos of Topic, after the drain
	NoteReadBack     = "read-back"    // Topic was read back to its end: it holds nothing but what was kept
	NoteUnreadable   = "unreadable"   // Topic could not be read back to its end; Text says why
	NoteVanished     = "vanished"     // after the drain, every broker says that Topic, or its Channel, no longer exists; Text is the evidence
	NoteLogged       = "logged"       // Text is a line of the log of Target that may explain the vanished notes that follow
	NoteCreated      = "created"      // Topic, or its Channel, was made
	NoteEmptied      = "emptied"      // what Topic, or its Channel, held was thrown away
	NoteDeleted      = "deleted"      // Topic, or its Channel, is gone with what it held
	NotePaused       = "paused"       // Topic, or its Channel, delivers nothing until it is resumed
	NoteResumed      = "resumed"      //
	NoteRelieved     = "relieved"     // an operator keeps Target from leading …
	NoteServes       = "serves"       // … until then
	NoteTick         = "tick"         // nothing happened lately in Src: a watermark
	NoteReplayed     = "replayed"     // the line before was rebuilt from Src's state file after a kill
	NoteMalformed    = "malformed"    // a consumed body was no envelope, or did not match its checksum; Text says what
)

// Event is one line of history. Which fields are set depends on Ev.
type Event struct {
	Seq uint64 `json:"seq"` // counts the lines of Src over all its incarnations, from 1, without gaps
	T   int64  `json:"t"`   // CLOCK_MONOTONIC in nanoseconds
	Src string `json:"src"` // the process that wrote the line
	Ev  Kind   `json:"ev"`

	ID       string `json:"id,omitempty"`       // producer-<n>-<counter>, counter from 1
	Try      int    `json:"try,omitempty"`      // number of the send of ID, from 1
	Topic    string `json:"topic,omitempty"`    //
	Channel  string `json:"channel,omitempty"`  // channel or consumer group
	Consumer string `json:"consumer,omitempty"` // name of the consumer process
	Pos      string `json:"pos,omitempty"`      // the target's position of the message
	Attempts int    `json:"attempts,omitempty"` // deliveries so far, as the target counts them, from 1
	Size     int    `json:"size,omitempty"`     // payload size in bytes
	Sum      string `json:"sum,omitempty"`      // SHA-256 of the envelope's protected part, hex
	Defer    int64  `json:"defer,omitempty"`    // attempt, requeue: the target must not deliver it before so many ns have passed; 0: it may at once; deaf, credit, starved: see there
	Batch    int    `json:"batch,omitempty"`    // attempt: number, from 1, of the request (MPUB) that Src sent it in together with others: one answer is for all; 0: it had a request of its own
	Held     int    `json:"held,omitempty"`     // consume: deliveries on the consumer's connection without an answer when this one came, itself included; no more than its client can prove; 0: not known; memory: what a broker looks up

	What   string `json:"what,omitempty"`   // name of the phase, fault kind or note
	Target string `json:"target,omitempty"` // process or address a fault or note is about; consume, finish, requeue: the broker the delivery came from
	Peer   string `json:"peer,omitempty"`   // fault: the other end of the link that it is on, whose one end is Target
	Edge   string `json:"edge,omitempty"`   // fault: effective or ended
	Ref    int    `json:"ref,omitempty"`    // fault: its number in the plan, from 1
	Text   string `json:"text,omitempty"`   // for people: reason or error; fail, unknown: begins with the error code, in capitals, if the target answered with one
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
