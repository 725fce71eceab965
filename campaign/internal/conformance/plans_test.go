package conformance

import (
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
	"pestle/systems/target"
)

// Plan is one run that injects the faults of several test cases (Rows), one after another.
type Plan struct {
	Name   string
	Stages []Stage
	cast   setup
	rests  int64          // multiplier for the fault-free time after each fault
	beside []faults.Fault // supporting faults that make the effects visible, with their start times set
	chaos  int64
}

// Stage is a test case that has been scheduled in a Plan. Its fault has a start time
// (Fault.Anchor) but no number (Fault.Ref) yet.
type Stage struct{ Row }

const (
	lead      = 2 * second // fault-free baseline period before the first fault
	usualRest = 1800 * millisecond
)

// Plans returns the plans that together run every test case in Table.
func Plans() []Plan {
	var list []Plan
	for _, g := range groups() {
		list = append(list, newPlan(g, 1))
	}
	return list
}

// Again returns a plan that retries the given test cases with twice as much fault-free time
// between them.
func (p Plan) Again(unseen []Stage) Plan {
	g := group{name: p.Name, cast: p.cast}
	for _, s := range unseen {
		g.rows = append(g.rows, s.Row)
	}
	return newPlan(g, 2*p.rests)
}

func newPlan(g group, rests int64) Plan {
	p := Plan{Name: g.name, cast: g.cast, rests: rests}
	at := lead
	for _, row := range g.rows {
		first := int64(0) // earliest offset of a supporting fault; may be negative
		for _, f := range row.Beside {
			first = min(first, f.Anchor.At)
		}
		at -= first
		row.Fault.Anchor.At = at
		for _, f := range row.Beside {
			f.Anchor.At += at
			p.beside = append(p.beside, f)
		}
		p.Stages = append(p.Stages, Stage{row})
		at += row.Fault.For + rests*row.rest()
	}
	p.chaos = at + faults.Margin
	return p
}

func (r Row) rest() int64 {
	if r.Rest > 0 {
		return r.Rest
	}
	return usualRest
}

// With returns the plan with all its faults.
func (p Plan) With() scenarios.Plan {
	list := slices.Clone(p.beside)
	for _, s := range p.Stages {
		list = append(list, s.Fault)
	}
	return p.plan(list)
}

// Without returns the plan without the faults under test, as a negative control. It keeps
// only the supporting faults.
func (p Plan) Without() scenarios.Plan { return p.plan(slices.Clone(p.beside)) }

func (p Plan) plan(list []faults.Fault) scenarios.Plan {
	slices.SortStableFunc(list, func(a, b faults.Fault) int { return int(a.Anchor.At - b.Anchor.At) })
	for i := range list {
		list[i].Ref = i + 1
	}
	out := scenarios.Plan{
		Schema: scenarios.PlanSchema, Scenario: "conformance-" + p.Name, Seed: 1,
		Target: p.cast.target, Workload: p.cast.workload,
		Phases: scenarios.Phases{
			WarmUpAcks: 60, WarmUpWithin: 120 * second, Chaos: p.chaos,
			Quiet: []scenarios.Quiet{}, Recovery: second, DrainWithin: p.cast.drain,
		},
		Faults: list, Properties: p.cast.properties, Claims: []string{},
	}
	return out
}

// setup describes a run: the target, the workload and the properties to check.
type setup struct {
	target     scenarios.Target
	workload   scenarios.Workload
	drain      int64
	properties []string
}

// Process names and workload timings that the test cases refer to.
const (
	one        = "broker-1"
	third      = "broker-3"
	producer   = "producer-1"
	other      = "producer-2"
	ordered    = "consumer-ordered-1"
	shared     = "consumer-shared-1"
	sendEvery  = 25 * millisecond
	heldBackBy = 800 * millisecond // requeue delay of the shared channel's consumer
)

// singleBrokerSetup returns a single broker with active producers and consumers. Small journal files
// make a full disk take effect quickly, and a small cache forces reads from disk.
func singleBrokerSetup() setup {
	return setup{
		target: scenarios.Target{
			Kind: "pestle", Nodes: 1, Durability: "fsync",
			Knobs: &scenarios.Knobs{FileSize: 16 << 10, Cache: 1 << 10},
		},
		workload: scenarios.Workload{
			Topic: "orders", Tries: 4, Backoff: 50 * millisecond, Timeout: 4 * second, MsgTimeout: 8 * second,
			Producers: []scenarios.Producer{sender(producer, 1), sender(other, 2)},
			Consumers: []scenarios.Consumer{
				{Name: ordered, Channel: "ordered", InFlight: 1, Seed: 3},
				{Name: shared, Channel: "shared", InFlight: 20, RequeuePermille: 300, RequeueDelay: heldBackBy, Seed: 4},
			},
		},
		drain:      25 * second,
		properties: []string{checker.NoDataCorruption, checker.NoPhantomMessages, checker.MessageOrdering, checker.NoDataLoss, checker.DeliveryGuarantee},
	}
}

func sender(name string, seed uint64) scenarios.Producer {
	return scenarios.Producer{Name: name, Interval: sendEvery, Pending: 64, MinSize: 200, MaxSize: 300, Seed: seed}
}

// clusterSetup returns a cluster of three brokers.
func clusterSetup() setup {
	c := singleBrokerSetup()
	c.target.Nodes = 3
	c.target.Knobs = nil
	return c
}

// mediaFaultSetup returns the setup for faults that damage stored data. Data loss is
// expected, so only the delivery of corrupt data is a violation.
func mediaFaultSetup() setup {
	c := singleBrokerSetup()
	c.target.Knobs.FileSize = 1 << 20
	c.workload.Tries, c.workload.Timeout = 2, 2*second
	c.drain = 8 * second // a short timeout, because a corrupt message can never be consumed
	c.properties = []string{checker.NoDataCorruption}
	return c
}

// lateConsumerSetup returns a setup in which consumers start only after all faults have
// ended, so that every message is exposed to the disk faults before its delivery.
func lateConsumerSetup() setup {
	c := singleBrokerSetup()
	c.target.Knobs = nil
	c.workload.ConsumeAfterChaos = true
	c.workload.Tries, c.workload.Timeout = 2, second
	c.workload.Consumers = c.workload.Consumers[:1]
	c.drain = 5 * second
	c.properties = []string{checker.NoDataCorruption}
	return c
}

// lyingDiskSetup is like lateConsumerSetup, but on a disk that acknowledges syncs without performing them.
func lyingDiskSetup() setup {
	c := lateConsumerSetup()
	c.target.Disk = target.DiskLying
	return c
}
