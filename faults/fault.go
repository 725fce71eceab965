package faults

// Kind identifies a type of fault. Each kind is described in its own file, such as
// power_loss.go for "power-loss".
type Kind string

// The fault kinds. Kinds returns a full description of each.
const (
	Kill  Kind = "kill"  // SIGKILL, followed by a restart
	Stop  Kind = "stop"  // SIGTERM, followed by a restart once the process has exited
	Pause Kind = "pause" // SIGSTOP, followed by SIGCONT

	Redeploy Kind = "redeploy" // like Stop, but the broker starts in a new container

	PowerLoss Kind = "power-loss" // the machine loses power, and the process is restarted later

	OutOfMemory Kind = "out-of-memory" // the kernel's OOM killer kills the process, which is restarted later
	CPUSlow     Kind = "cpu-slow"      // computation in the process takes Factor times as long

	Wipe    Kind = "wipe"    // the broker is killed, loses its data and is restarted later
	Replace Kind = "replace" // the broker is killed permanently, and a new broker replaces it later

	DiskFull       Kind = "disk-full"        // files cannot be created or extended
	DiskSlow       Kind = "disk-slow"        // disk operations take Factor times as long
	DiskStuck      Kind = "disk-stuck"       // disk operations hang
	DiskReadError  Kind = "disk-read-error"  // a share of reads fail
	DiskWriteShort Kind = "disk-write-short" // the next Count writes fail after a partial write
	FsyncError     Kind = "fsync-error"      // the next Count syncs fail
	FileError      Kind = "file-error"       // the file operation of the trigger fails once

	BitRot           Kind = "bit-rot"           // Count stored bits are flipped
	MisdirectedWrite Kind = "misdirected-write" // a share of writes go to the wrong offset
	LostWrite        Kind = "lost-write"        // a share of writes are silently dropped
	FileDamage       Kind = "file-damage"       // the broker is killed, its Files are damaged permanently, and it is restarted later

	Partition Kind = "partition" // the network is partitioned; see Shape
	Cut       Kind = "cut"       // all traffic between the target and Peer is blocked
	Clog      Kind = "clog"      // the link to Peer carries BytesPerSecond at most
	Jam       Kind = "jam"       // traffic to and from a peer is held, then delivered in a burst
	Latency   Kind = "latency"   // packets to and from Peer are delayed by Delay plus up to Jitter
	Loss      Kind = "loss"      // a share of packets to and from a peer are dropped
	Reorder   Kind = "reorder"   // a share of packets to and from a peer are delayed, so that others overtake them
	Duplicate Kind = "duplicate" // a share of packets to and from a peer arrive twice
	Corrupt   Kind = "corrupt"   // a bit is flipped in a share of the packets between brokers
	Refuse    Kind = "refuse"    // connections to Peer are reset, and new connections are refused
	Reset     Kind = "reset"     // the target's connections are reset at both ends
	HalfOpen  Kind = "half-open" // the target's connections are reset at its own end only
	Silence   Kind = "silence"   // all packets to and from the target are silently dropped

	CutConnection Kind = "cut-connection" // packets of the open connections are dropped, while new connections work

	ClockJump   Kind = "clock-jump"   // the wall clock is off by Offset
	ClockDrift  Kind = "clock-drift"  // the clocks run fast or slow
	ClockFreeze Kind = "clock-freeze" // the broker's clocks stop

	Upgrade        Kind = "upgrade"         // the brokers are restarted one at a time with the binary Fault.Program
	RollingRestart Kind = "rolling-restart" // the brokers are restarted one at a time
	Add            Kind = "add"             // Count new brokers are added to the cluster
	Remove         Kind = "remove"          // Count brokers are removed from the cluster

	Topics      Kind = "topics"       // Count side topics are created, deleted or re-created; see Fault.Action
	Reassign    Kind = "reassign"     // a topic's replicas or leaders are moved to other brokers
	SetReplicas Kind = "set-replicas" // the workload's topic gets Count replicas
	Admin       Kind = "admin"        // the system's own administrative action Fault.Action is carried out

	Command Kind = "command" // the user's program Fault.Run is executed
)

// Fault is one planned failure. Times are in nanoseconds. Each kind of fault uses only some
// of the parameter fields, which its Spec lists; the others are zero.
type Fault struct {
	Ref    int    `json:"ref"` // position of the fault in the plan, starting at 1
	Kind   Kind   `json:"kind"`
	Target string `json:"target"` // a process (broker-1, consumer-ordered-1) or a Raft role (leader, follower-1)
	Anchor Anchor `json:"anchor"`
	For    int64  `json:"for"` // duration until the fault is healed; see Spec.ForIs

	// Aim, if positive, makes a due fault wait until a producer sends a message, and start
	// this many ns later. The fault then meets that message's delivery.
	Aim int64 `json:"aim,omitempty"`

	// Maybe marks an optional fault, such as one that the scenario picks at random. The
	// verdict does not require such a fault to take effect.
	Maybe bool `json:"maybe,omitempty"`

	// Away is the maximum number of brokers, including the target, that may be unavailable
	// at once (see Spec.TakesAway). The fault is postponed while it would exceed this
	// limit. Zero means no limit.
	Away int `json:"away,omitempty"`

	// Group names the fault group that this fault belongs to, or is "". Such a fault is
	// never dropped for lack of time, because the run stops the plan's clock for it.
	Group string `json:"group,omitempty"`

	// Episode is the number of the plan's episode that this fault belongs to, from 1, or 0.
	Episode int `json:"episode,omitempty"`
	// Await lists the conditions that a step of an episode waits for, one after another.
	Await []Condition `json:"await,omitempty"`
	// Until lists the conditions after which a fault of an episode ends. For is then an upper bound.
	Until []Condition `json:"until,omitempty"`
	// ForGood says that a killed consumer is not started again. The kill hits the consumer of the
	// target's channel that holds the most messages.
	ForGood bool `json:"for_good,omitempty"`
	// IfUnserved says that the last step of an episode is left out if the brokers serve by then.
	IfUnserved bool `json:"if_unserved,omitempty"`

	// Overlap lets the fault start while its target has other faults, if their kinds allow
	// it (see Stacks).
	Overlap bool `json:"overlap,omitempty"`

	Rate           int64 `json:"rate,omitempty"`             // share of operations or packets affected, in permille
	Count          int64 `json:"count,omitempty"`            // number of operations to fail, bits to flip or brokers to change
	Delay          int64 `json:"delay,omitempty"`            // delay added to each affected packet, in ns
	Jitter         int64 `json:"jitter,omitempty"`           // maximum random extra delay per packet, in ns
	Offset         int64 `json:"offset,omitempty"`           // wall clock offset in ns; may be negative
	Drift          int64 `json:"drift,omitempty"`            // clock rate error in ppm; negative means slow
	Factor         int64 `json:"factor,omitempty"`           // slowdown factor of the CPU or disk
	BytesPerSecond int64 `json:"bytes_per_second,omitempty"` // bandwidth limit in each direction

	Shape Shape    `json:"shape,omitempty"` // topology of a network partition
	Among Role     `json:"among,omitempty"` // restricts a partition or a clog to traffic within this role; "" means all processes
	Side  []string `json:"side,omitempty"`  // processes or Raft roles on one side of a partition; see Shape
	Peer  string   `json:"peer,omitempty"`  // process or Raft role at the other end of the link; "" means all peers, if the kind allows

	Program string `json:"program,omitempty"` // absolute path of the program that an upgrade starts; "" means the harness's own binary
	First   string `json:"first,omitempty"`   // what to do before an upgrade or similar procedure stops a broker: FirstDrain or ""
	Then    string `json:"then,omitempty"`    // what to do after an upgrade or similar procedure: ThenRollback, ThenFinalize, ThenReplace or ""
	Version string `json:"version,omitempty"` // release of a third-party system that an upgrade starts; "" means the newest installed

	Action   string `json:"action,omitempty"` // for Topics, FileDamage and FsyncError, a value such as ActionCreate; for Admin, the name of the system's action
	Argument string `json:"value,omitempty"`  // argument of the system's action
	Names    string `json:"names,omitempty"`  // for Topics: NamesReused, NamesColliding or ""
	Topic    string `json:"topic,omitempty"`  // for Reassign: TopicWorkload, TopicInternal or ""

	Files string `json:"files,omitempty"` // for FileDamage: patterns, separated by |, for the end of a path; "" means every file; for a failed read, write or sync, {messages} means only the files that hold messages
	Model string `json:"model,omitempty"` // for PowerLoss: ModelPOSIX, ModelUntorn, ModelTotal or ""

	Run     []string `json:"run,omitempty"`     // program and arguments of a Command
	Heal    []string `json:"heal,omitempty"`    // program and arguments that end a Command; may be empty
	Timeout int64    `json:"timeout,omitempty"` // time limit of each of those programs, in ns; see CommandTimeout
	Down    bool     `json:"down,omitempty"`    // the Command ends the process of its target
}

// Anchor specifies when a fault is due: at a fixed time, or after an event. At is used only
// if After is nil.
type Anchor struct {
	At    int64  `json:"at"` // time in ns since the start of the chaos phase
	After *Event `json:"after,omitempty"`
}

// Event is the trigger that a fault waits for. Counting begins at the start of the chaos
// phase. Exactly one of Acks, Attempts, Fault and Point is set.
type Event struct {
	Acks     int64  `json:"acks,omitempty"`     // trigger after this many acks, summed over all producers
	Attempts int64  `json:"attempts,omitempty"` // trigger after this many publish attempts
	Fault    int    `json:"fault,omitempty"`    // trigger when the fault with this number takes effect
	Point    string `json:"point,omitempty"`    // trigger when a broker passes this named point in its code (see Points), or before a file operation such as "rename *.log"
	Count    int64  `json:"count,omitempty"`    // number of times that the named point must be passed; 0 if Point is empty
	Process  string `json:"process,omitempty"`  // broker that must pass the named point, or AnyProcess; "" if Point is empty
	Delay    int64  `json:"delay,omitempty"`    // delay between the trigger and the fault, in ns

	// SameRoles resolves roles such as "leader" as they were when the triggering fault
	// started. It applies only to the trigger Fault.
	SameRoles bool `json:"same_roles,omitempty"`
}

// AnyProcess is the value of Event.Process that lets any broker trigger the fault by reaching
// the named point in its code. The passes of all brokers are added up.
const AnyProcess = "any"

// Window is a time interval, in ns since the start of the chaos phase. No fault is active
// during a quiet window.
type Window struct {
	From int64 `json:"from"` // start, in ns since the start of the chaos phase
	To   int64 `json:"to"`   // end, in ns since the start of the chaos phase
}
