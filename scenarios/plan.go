//det:ring0

package scenarios

import (
	"pestle/faults"
	"pestle/systems/target"
	"pestle/workload"
)

// Plan is a fully expanded run: every workload choice and every fault. A plan is identified
// by the hash of its canonical JSON. Times are in nanoseconds.
type Plan struct {
	Schema   int    `json:"schema"`   // Version of the format.
	Scenario string `json:"scenario"` // name of the scenario
	Seed     uint64 `json:"seed"`     // the seed that produced the plan
	// Part names the scenario that the seed drew from a mix. It is for display only.
	Part string `json:"part,omitempty"`
	// Features names the optional behaviours, such as batching, that the seed enabled. It
	// is for display only: their settings are stored in the other fields.
	Features []string `json:"features,omitempty"`
	// Groups names the fault groups that the seed drew, in the order in which they run.
	Groups []string `json:"groups,omitempty"`

	Target Target `json:"target"`
	// Compose is the project that has the brokers and the application, or nil.
	Compose *Compose `json:"compose,omitempty"`
	// PrivilegedDisks permits a container with CAP_SYS_ADMIN, which cuts the power of an installed broker
	// in the docker world. A project has that permission in Compose.
	PrivilegedDisks bool `json:"privileged_disks,omitempty"`
	// Network describes the simulated network. If it is nil, the simulator chooses one.
	// Outside simulation the real network applies.
	Network  *Network       `json:"network,omitempty"`
	Workload Workload       `json:"workload"`
	Phases   Phases         `json:"phases"`
	Faults   []faults.Fault `json:"faults"` // Sorted by their numbers.
	// Episodes names the parts of each episode. The faults refer to them by their number, from 1.
	Episodes []Episode `json:"episodes,omitempty"`
	// Standard is set, in place of Faults, for "faults: standard".
	Standard *Standard `json:"standard,omitempty"`
	// Files is set, in place of Faults, for "faults: files".
	Files *Files `json:"files,omitempty"`

	Simulation Simulation `json:"simulation,omitzero"` // Ignored outside simulation.

	// Omitted lists the parts of the scenario that the plan leaves out because its world
	// cannot provide them. It is for display only.
	Omitted []string `json:"omitted,omitempty"`
	// Omissions lists the known triggers of failures that the plan leaves out, for the verdict.
	Omissions []Omission `json:"omissions,omitempty"`
	// Stalls lists the avoided bugs for which the run extends deadlines. Each also has an entry in Omissions.
	Stalls []faults.Stall `json:"stalls,omitempty"`
	// OpenFiles is each broker's limit on open files, or 0 for the machine's limit.
	OpenFiles int64 `json:"open_files,omitempty"`
	// CheckResources makes the harness measure the brokers' descriptors and disk use.
	CheckResources bool `json:"check_resources,omitempty"`

	Properties []string `json:"properties"` // Names of the properties that must hold.
	Claims     []string `json:"claims"`     // Names of the situations that the run must reach at least once.

	// Secrets has the values to which a sealed plan refers, by name. It is not part of the encoding.
	Secrets map[string]string `json:"-"`
}

// SeedOf returns the seed for the random choices that are made when f is injected into real
// processes or containers.
func (p Plan) SeedOf(f faults.Fault) uint64 { return p.Seed ^ uint64(f.Ref)<<32 }

// PlanSchema is the version of the plan's format.
const PlanSchema = 1

// Target is the system under test.
type Target = target.Target

// Knobs holds the broker's tunable sizes.
type Knobs = target.Knobs

// Network describes the links of a run when no fault is active. The one-way delay of a
// packet is Latency plus a random delay with mean Spread.
type Network struct {
	Latency   int64 `json:"latency"`   // Base delay of a packet.
	Spread    int64 `json:"spread"`    // Mean of the extra delay, which is exponentially distributed.
	Asymmetry int64 `json:"asymmetry"` // Chance, in permille, that a directed link is slower for the whole run.
	SlowerBy  int64 `json:"slower_by"` // Maximum extra delay of such a slower link.
}

// Workload describes what the producers and consumers do.
type Workload struct {
	Topic      string `json:"topic"`        // The topic that the producers publish to.
	AtMostOnce bool   `json:"at_most_once"` // Whether producers never retry.
	Tries      int    `json:"tries"`        // Maximum sends per message; 1 with AtMostOnce, and 1000000 for retries until the recovery bound has passed after the last fault.
	Backoff    int64  `json:"backoff"`      // Delay before the first retry; doubles with each retry, up to a limit.
	Timeout    int64  `json:"timeout"`      // Timeout of one send, after which its outcome is unknown.
	MsgTimeout int64  `json:"msg_timeout"`  // Message timeout that consumers request.
	// DefaultRate says that the scenario sets no rate, so the producers need not reach theirs.
	DefaultRate bool `json:"default_rate,omitempty"`
	// Idempotent makes the client send each message's ID as its idempotency key.
	Idempotent bool `json:"idempotent,omitempty"`
	// Keys is the number of different keys of the messages, or 0 if they have none.
	Keys int `json:"keys,omitempty"`
	// OptionalKeys says that the scenario has not asked for keys, so its client program may ignore them.
	OptionalKeys bool `json:"optional_keys,omitempty"`
	// ConsumeAfterChaos creates the channel and starts its consumers only after all faults
	// have ended. Faults then affect only messages stored in the topic. It allows only one
	// channel.
	ConsumeAfterChaos bool `json:"consume_after_chaos"`
	// LateChannels creates each channel when its first consumer starts, instead of before
	// the first message.
	LateChannels bool `json:"late_channels,omitempty"`
	// Client names the client library to use; see target.Kind.Clients. It is "" for
	// Pestle's own client, and "command" for the user's Program.
	Client  string         `json:"client,omitempty"`
	Program *ClientProgram `json:"program,omitempty"`
	// Application is the user's application under test, or nil.
	Application *Application `json:"application,omitempty"`
	// Discovery says where consumers look up their brokers, "built-in" or "lookupd", or is
	// "" if they are given the address of every broker.
	Discovery string     `json:"discovery,omitempty"`
	Producers []Producer `json:"producers"`
	Consumers []Consumer `json:"consumers"`
	// Deeds are the admin operations: one at the start of chaos, and one after each quiet
	// (fault-free) window.
	Deeds []Deed `json:"deeds,omitempty"`
	// Tenants is the number of extra simulated users that run random operations on their
	// own topics, beside the checked workload. It applies only in simulation.
	Tenants int `json:"tenants,omitempty"`
	// SideTopics lists the kinds of extra topics that use partitions, retry policies and
	// retention; see the function SideTopics. The process world runs only the presets that
	// are also among the plan's features; see Plan.SideTopicsIn.
	SideTopics []string `json:"side_topics,omitempty"`
	// Bursts is the number of simultaneous subscriptions in a burst of requests on a separate
	// topic. The other kinds of burst are multiples of it. It applies only in simulation.
	Bursts int64 `json:"bursts,omitempty"`

	Values     Values            `json:"values,omitzero"`     // Keys that are overwritten and deleted.
	Topics     []SideTopic       `json:"topics,omitempty"`    // Side topics with their own settings and operations, which share the faults.
	Neighbours target.Neighbours `json:"neighbours,omitzero"` // Extra clients that add load on other topics; not available in simulation.
}

// Deed is an admin operation on the topic, a channel or a broker.
type Deed struct {
	Do string `json:"do"` // The operation: pause, empty, renew (delete and create again) or drain.
	// Channel is a channel name, EveryChannel, or "" for the topic. For operations that
	// move leadership (Drain and Serve), it holds a broker name instead.
	Channel string `json:"channel,omitempty"`
	// Then is a further admin operation to run while the queue is still paused, just before
	// it is resumed. It may be nil.
	Then *Deed `json:"then,omitempty"`
}

// EveryChannel is the Deed.Channel that means all channels of the topic. They are deleted one
// by one and then recreated.
const EveryChannel = "*"

// Undone returns the admin operation that reverses d. It lets a drained broker lead again,
// or else unpauses the topic or channel.
func (d Deed) Undone() Deed {
	if d.Do == Drain {
		return Deed{Do: Serve, Channel: d.Channel}
	}
	return Deed{Do: Unpause, Channel: d.Channel}
}

// Gone returns the channels that d deletes. The argument lists the channels that are
// recreated afterwards. In the result, "" means the topic itself.
func (d Deed) Gone(again []string) []string {
	if d.Channel == EveryChannel {
		return again
	}
	return []string{d.Channel}
}

// The admin operations, as values of Deed.Do.
const (
	Pause   = "pause"   // Stop deliveries until Unpause.
	Unpause = "unpause" // Resume deliveries, before the next quiet window or after chaos.
	Empty   = "empty"   // Discard the queued messages.
	Renew   = "renew"   // Delete and recreate a channel, or the topic with its channels.
	Drain   = "drain"   // Keep a broker from being leader, until a Serve operation.
	Serve   = "serve"   // Let the broker be leader again, before the next fault-free window or after chaos.
)

// Producer is the plan of one producer process.
type Producer = workload.ProducerPlan

// Consumer is the plan of one consumer process.
type Consumer = workload.ConsumerPlan

// Phases is the timetable of a run: warm-up, chaos and drain.
type Phases struct {
	WarmUpAcks   int64   `json:"warm_up_acks"`   // Acks required before chaos starts.
	WarmUpWithin int64   `json:"warm_up_within"` // Time limit of the warm-up; exceeding it makes the run inconclusive.
	Chaos        int64   `json:"chaos"`          // Length of the chaos phase.
	Quiet        []Quiet `json:"quiet"`          // Windows without faults, relative to the start of chaos.
	Recovery     int64   `json:"recovery"`       // Time within which progress must resume in a quiet window.
	DrainWithin  int64   `json:"drain_within"`   // Time limit for consuming the backlog after chaos.
	// Silence is the length of an idle period at the end of each fault-free window.
	// Producers send only one message in it, halfway through. The brokers are also left
	// idle for this long after the drain.
	Silence int64 `json:"silence,omitempty"`

	ReadReplicas bool `json:"read_replicas,omitempty"` // A backlog is left and read on each replica before the drain.
}

// Quiet is a window without faults. Its times are relative to the start of chaos.
type Quiet = faults.Window
