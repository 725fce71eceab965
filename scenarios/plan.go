//det:ring0

package scenarios

import (
	"pestle/faults"
	"pestle/systems/target"
	"pestle/workload"
)

// Plan is a fully expanded run: every workload choice and fault, as data. Its
// canonical JSON (sorted keys, integers only) names it by hash. Times are
// nanoseconds.
type Plan struct {
	Schema   int    `json:"schema"`   // PlanSchema
	Scenario string `json:"scenario"` // name of the scenario
	Seed     uint64 `json:"seed"`
	// Features names what the seed has of them, for people: what they mean is in
	// the rest of the plan.
	Features []string `json:"features,omitempty"`

	Target   Target         `json:"target"`
	Network  *Network       `json:"network,omitempty"` // sim; nil, and in other worlds: the world's own
	Workload Workload       `json:"workload"`
	Phases   Phases         `json:"phases"`
	Faults   []faults.Fault `json:"faults"` // by Ref

	Properties []string `json:"properties"` // required slugs
	Claims     []string `json:"claims"`     // required reachability claims
}

// SeedOf is the seed of everything that a world of real processes draws for a fault.
func (p Plan) SeedOf(f faults.Fault) uint64 { return p.Seed ^ uint64(f.Ref)<<32 }

// PlanSchema is the version of the plan's format.
const PlanSchema = 1

// Target is the system under test.
type Target = target.Target

// Knobs are sizes of the broker.
type Knobs = target.Knobs

// Network is what the links of the run are like without any fault. Each packet
// takes Latency, and on average Spread more, one way.
type Network struct {
	Latency   int64 `json:"latency"`
	Spread    int64 `json:"spread"`    // mean of an exponential distribution
	Asymmetry int64 `json:"asymmetry"` // permille: chance of each directed link to be slower for the whole run,
	SlowerBy  int64 `json:"slower_by"` // by up to so much
}

// Workload is what the clients do.
type Workload struct {
	Topic      string `json:"topic"`
	AtMostOnce bool   `json:"at_most_once"` // producers never retry
	Tries      int    `json:"tries"`        // sends of one id at most; 1 when at most once
	Backoff    int64  `json:"backoff"`      // before the second send; doubles with each further one
	Timeout    int64  `json:"timeout"`      // of one send; after it the send is unknown
	MsgTimeout int64  `json:"msg_timeout"`  // lease the consumers ask for
	// ConsumeAfterChaos keeps the channel and its consumers from being there
	// before the drain, so that nothing is in flight, or on its way from the
	// topic to a channel, while faults are active. There is one channel then.
	ConsumeAfterChaos bool       `json:"consume_after_chaos"`
	LateChannels      bool       `json:"late_channels,omitempty"` // a channel is made when its first consumer starts; else all are before the first message
	Client            string     `json:"client,omitempty"`        // "": Pestle's own; or one of the target's kind
	Producers         []Producer `json:"producers"`
	Consumers         []Consumer `json:"consumers"`
	Deeds             []Deed     `json:"deeds,omitempty"`   // one at the start of chaos, and one after each quiet window
	Tenants           int        `json:"tenants,omitempty"` // sim: other users, each with topics of its own

	Neighbours target.Neighbours `json:"neighbours,omitzero"` // not in sim
}

// Deed is something that an operator does to the topic, or to a channel of it.
type Deed struct {
	Do      string `json:"do"`
	Channel string `json:"channel,omitempty"` // "": the topic; or EveryChannel; of Drain and Serve, a broker
	Then    *Deed  `json:"then,omitempty"`    // what is done at the end of a pause, before it is over, and after that; nil: nothing
}

// EveryChannel is all channels of the topic: one is deleted after the other, and then
// they are made again.
const EveryChannel = "*"

// Undone is what ends a pause, or lets a broker lead again.
func (d Deed) Undone() Deed {
	if d.Do == Drain {
		return Deed{Do: Serve, Channel: d.Channel}
	}
	return Deed{Do: Unpause, Channel: d.Channel}
}

// Gone lists what is deleted, of what is made again: "" is the topic.
func (d Deed) Gone(again []string) []string {
	if d.Channel == EveryChannel {
		return again
	}
	return []string{d.Channel}
}

// What an operator does.
const (
	Pause   = "pause"   // it delivers nothing, until …
	Unpause = "unpause" // … this, which follows before the next quiet window, or after chaos
	Empty   = "empty"   // what waits is thrown away
	Renew   = "renew"   // it is deleted and made again, a topic with its channels
	Drain   = "drain"   // the broker is not to lead, until …
	Serve   = "serve"   // … this, which follows as Unpause does
)

// Producer is what the plan says of one producer process.
type Producer = workload.ProducerPlan

// Consumer is what the plan says of one consumer process.
type Consumer = workload.ConsumerPlan

// Phases is the timetable.
type Phases struct {
	WarmUpAcks   int64   `json:"warm_up_acks"`   // acks before chaos may start
	WarmUpWithin int64   `json:"warm_up_within"` // else the run is inconclusive
	Chaos        int64   `json:"chaos"`          // length
	Quiet        []Quiet `json:"quiet"`          // windows without faults, since the start of chaos
	Recovery     int64   `json:"recovery"`       // liveness bound inside a quiet window
	DrainWithin  int64   `json:"drain_within"`   // the backlog must be gone by then
	// Silence is how long producers start nothing at the end of each quiet window,
	// but for one message in the middle, and how long the target is left alone after
	// the drain.
	Silence int64 `json:"silence,omitempty"`
}

// Quiet is one quiet window, since the start of chaos.
type Quiet = faults.Window
