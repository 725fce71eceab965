package history

// Notes of the read of a backlog on each replica, in the order in which they occur.
const (
	NoteReplicasKeep  = "replicas-keep"  // from now on, the replicas of Topic, or of its Channel if that is set, keep every message until they are read
	NoteReplicasAsked = "replicas-asked" // the harness begins to read each replica of Topic; Text is MovesLeaders or ""
	NoteReplicaHas    = "replica-has"    // Target's replica of Topic, or of its Channel, stores message ID; it lists a finished message only after NoteReplicasKeep
	NoteReplicaRead   = "replica-read"   // the preceding NoteReplicaHas events list Target's whole replica, of the partition Pos if that is set; if Text is set, it says why that replica was not read
	NoteReplicasDone  = "replicas-done"  // the read has ended; if Text is set, it says why the replicas are unknown
)

// MovesLeaders is the Text of a NoteReplicasAsked if each replica becomes the leader in turn.
const MovesLeaders = "moves leaders"
