package run

import (
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/services/trials"
	"pestle/systems/target"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
	minute      = 60 * second
)

// Timeouts and intervals that the plan does not set, in ns. Timeouts exclude time in which
// the host machine was stalled. They are generous because one call to a container engine
// can take seconds on a busy machine.
const (
	readyWithin = 2 * minute  // timeout for a started process to become ready, and for a new broker to join
	stopWithin  = 20 * second // timeout for a process to exit after a stop request
	// actWithin is the timeout for the host to carry out a command, such as injecting a
	// fault. Hosts also have their own timeouts, which give more specific errors.
	actWithin    = 75 * second
	createWithin = 60 * second // timeout for creating the topic and its channels
	fillEach     = 50_000      // added to createWithin for each message that background clients publish before the run

	minRestart      = 100 * millisecond // shortest delay before restarting a process that exited unexpectedly
	maxRestart      = 500 * millisecond // longest such delay
	maxFailedStarts = 5                 // consecutive failed starts after which a broker is abandoned

	tickEvery   = 200 * millisecond // an idle harness writes a heartbeat line to the history at this interval
	surveyEvery = 50 * millisecond  // interval between polls of the backlog during the drain

	// silenceOverrun is how long idle producers stay idle after a fault-free window, so
	// that the next faults find the brokers idle.
	silenceOverrun = second

	// Some faults kill a process again while it restarts. These are the bounds on the time
	// from its start to that kill.
	minCut = millisecond
	maxCut = 60 * millisecond

	// maxFaultStretch limits how long a fault that has had no effect yet is kept active: at
	// most this multiple of its planned duration.
	maxFaultStretch = 3
)

const never = int64(1<<63 - 1)

// EventKind identifies a host's observation and determines which fields of an Event are
// set.
type EventKind uint8

// The kinds of events. Processes are named as in the plan.
const (
	Woke     EventKind = iota // time has passed; no other field is set
	Ready                     // Process is ready; if Text is set, the broker responds but has excluded itself from the cluster for that reason
	Exited                    // Process has exited; the field End says how, and Text has its exit status and log tail
	Touched                   // fault Ref took effect on Process, or on its link to Peer
	Imposed                   // fault Ref was injected; Text is the evidence
	Missed                    // fault Ref could not be injected because its target had just exited
	Lifted                    // fault Ref was healed; Text is the evidence
	Created                   // the topic and channels exist, or Text is the error; the field For is the setup time of background clients
	Surveyed                  // a status poll of the target returned Survey
	Joined                    // Process has joined the cluster, and the broker it replaces has left
	Operated                  // the last admin operation (Effect.Deed) has completed
	Asked                     // the workload requested a fault-free period; the field For is its length
	Stood                     // the host machine was stalled; the field For is the duration

	Accepted     // the cluster has accepted the requested change, such as adding a broker
	Reconfigured // the requested cluster change is complete or, if Text is set, unsupported for that reason
	Declined     // the system refused the requested cluster change or task, for a reason that it documents
	Progressed   // one call of the task in progress has succeeded

	Overdue // the starting broker Process is certain to have missed its deadline, so the run waits only a little longer

	EffectsSettled // the application under test has finished its work; Slow is set if a long lease could still add an effect

	Broken   // the run has failed, because a broker did not come back or an administrative call did not succeed
	Owed     // a message is late after an episode, and only a busy machine may excuse that
	Unserved // the run has failed, because a client was not served in the outage that is in progress
	Stranded // the run has failed, because a message was not delivered after an episode

	// Calling says that the broker Process is about to make the file operation Text. The host holds
	// it there until the faults at a file point that this step imposes are in force.
	Calling

	ReplicasRead // the replicas of the workload's topic are Replicas, or Text says why they are unknown

	Down      // the run has failed, because the brokers have served no client within their deadline
	NotDown   // the latest Down no longer holds, although the brokers may have had no client to serve
	LossFound // the topic lacks an acknowledged message; Text is for the note of each channel that is not awaited

	Received    // the target of fault Ref has received Bytes from the other brokers; see faults.Fault.MetersRepair
	LeaderMoved // the system has answered the effect MoveLeader, in whatever way

	MemoryLimited  // the setup limits the memory that holds the backlog, and the host accepts the effect SetMemory
	MemoryFilled   // a broker has reached that limit, or it is out of reach
	MemoryRestored // the host has carried out RestoreMemory
)

// Event is an observation that a host passes to Machine.Step.
type Event struct {
	Kind    EventKind
	Process string
	Peer    string
	Ref     int
	At      int64 // in a report that a fault took effect: the last time it was known to have had none, or 0
	For     int64
	End     End
	Text    string
	Survey  history.Survey
	Slow    bool // the status poll timed out or took long, so Survey may be incomplete or out of date

	MetMessages bool // with Touched: the fault has failed a call on a file that holds messages

	Replicas []Replica
	Bytes    int64
}

// End describes how a process exited.
type End uint8

// The ways in which a process can exit.
const (
	Killed   End = iota // killed by SIGKILL
	InOrder             // shut down gracefully
	ByItself            // exited on its own with a non-zero code
	Crashed             // panicked, hit a fatal error or died of another signal
)

// EffectKind identifies a command for the host and determines which fields of an Effect are
// set.
type EffectKind uint8

// The kinds of commands for the host. The events after "->" are the host's response.
const (
	Write   EffectKind = iota + 1 // append Line to the harness's history
	Start                         // start or restart Process -> Ready or Exited
	Stop                          // ask Process to shut down gracefully -> Exited
	Kill                          // kill Process -> Exited
	Hush                          // make the producer Process idle until the time Until, except for one message halfway
	Drain                         // make the producer Process send its last message
	Impose                        // inject Fault -> Touched, then Imposed or Missed; also Exited if the fault ends its target
	Lift                          // heal Fault, or replace the container that it has stopped -> Lifted
	Create                        // create the workload's topic, then its Channels in order -> Created
	Operate                       // perform the admin operation Deed, then recreate Channels ("" is the topic) -> Operated
	Look                          // poll the target's status -> Surveyed
	Replace                       // replace Peer with Process in the cluster -> Joined
	Grant                         // answer the workload's requests for a fault-free period: no fault starts before Until
	Done                          // the run is over; Text is the error if the harness failed

	// Reconfigure asks the cluster for a change, such as adding a broker. Process is the
	// member concerned and Peer the new broker; either may be "". The host responds with
	// the events Accepted and then Reconfigured.
	Reconfigure

	// Administer starts Task for Fault, and ends any earlier task. The host responds with
	// Accepted and Progressed for each call, and then with Reconfigured or Declined.
	Administer
	// Abandon ends the task or cluster change in progress. The host does not respond. If
	// Process is set, that broker has lost its data, and Waited applies only to a call that asks
	// the other brokers which topics exist.
	Abandon

	// AwaitEffects says that the application under test has been sent its last input. The host
	// responds with EffectsSettled.
	AwaitEffects
	// Instruct passes Command to a producer, or to the tracer of the application under test. Any
	// response is a note in the history.
	Instruct

	Hold         // make the consumer Process leave its further deliveries unanswered, or the producer start no messages
	Release      // make the consumer Process answer those deliveries, or the producer return to its usual pace
	ReadReplicas // read each replica of the workload's topic and its Channels -> ReplicasRead
	Rush         // make the producer Process send up to Count extra messages, one right after another
	RushLong     // like Rush, with several messages at once that need many packets
	Flood        // make the producer Process send up to Count extra messages at full speed, some of them large
	SeekLoss     // read the workload's topic to its end, without a line in the history -> LossFound, or no response
	Postpone     // make the producer Process keep back the retries of some sends that get no answer
	Resume       // make it send those again now
	Probe        // make it have one message open at a time, until the brokers acknowledge again
	MoveLeader   // ask the system once to make Process the leader of the workload's topic -> LeaderMoved
	SetMemory    // bring the limits on the brokers' memory to the stage Memory -> MemoryFilled or MemoryRestored
)

// Effect is a command that the machine gives to its host.
type Effect struct {
	Kind     EffectKind
	Process  string
	Peer     string
	Fault    faults.Fault
	Channels []string
	Deed     scenarios.Deed
	Line     history.Event // history line to write; a zero T means now
	Change   target.Change
	Program  string // when starting a broker, Pestle's binary or another system's version; "" means the default
	Task     Task
	Command  *trials.Command
	Waited   int64 // for Abandon, the time without faults in which the call failed to succeed; 0 if the call is not judged
	Replicas bool  // for Look, also report the brokers whose replicas of the topic lag
	Traced   bool  // for Start, a fault needs the broker's file operations
	Down     bool  // the brokers have missed their deadline to serve again, so the host should not wait long for them
	Memory   MemoryStage
	Until    int64
	Count    int
	Text     string
}

// Effects collects effects in the order in which the host must execute them.
type Effects struct{ List []Effect }

// Reset empties the list but keeps its capacity.
func (fx *Effects) Reset() { fx.List = fx.List[:0] }
