package campaign

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/worlds"
	"pestle/run/generator"
	"pestle/scenarios"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// moreMemory returns by how many bytes an idle broker's memory may grow between two
// measurements. The cache and the in-memory log of each group fill up once, and each connection
// adds a little. A broker that acknowledges from memory may also buffer up to two journal files of
// unwritten data.
func moreMemory(plan scenarios.Plan) int64 {
	const usual, connections, perTenant = 64 << 20, 96 << 10, 32 << 10
	if plan.Target.Knobs == nil || plan.Target.Knobs.Log == 0 {
		return usual
	}
	k := plan.Target.Knobs.Widest()
	groups := 1 + max(1, k.Groups) // the metadata has a log too
	more := 3*(k.Cache+k.Log*groups)/2 + connections + perTenant*int64(plan.Workload.Tenants)
	if plan.Target.Durability == "memory" {
		more += 2 * k.FileSize
	}
	return more
}

// moreResident is the extra memory, in bytes, that a broker may use when it runs as a real
// process. It covers partly received input, and uncollected garbage as large as the live
// heap.
const moreResident = 320 << 20

// mostEntries returns the maximum number of entries (topics, channels, clients and peers)
// that an idle broker may hold in all its lookup tables.
func mostEntries(plan scenarios.Plan) int {
	load, nodes := plan.Workload, plan.Target.Size()
	for _, f := range plan.Faults {
		if f.Kind == faults.Add || f.Kind == faults.Replace || f.Then == faults.ThenReplace {
			nodes += max(1, int(f.Count)) // A broker also remembers former peers, so that it can refuse their IDs.
		}
	}
	return 32 + 4*(nodes+len(load.Producers)+len(load.Consumers)) + load.Tenants*generator.TenantMessages
}

// moreStorage returns how many bytes of disk a broker may use beyond its live data. Some
// files are partly used or preallocated, and a file that starts with a large message has
// room for two more of that size.
func moreStorage(plan scenarios.Plan) int64 {
	const files, usual = 8, 16 << 20
	if plan.Target.Knobs == nil || plan.Target.Knobs.FileSize == 0 {
		return files * usual
	}
	largest := int64(0)
	for _, p := range plan.Workload.Producers {
		largest = max(largest, int64(max(p.MaxSize, p.FillSize))*max(1, p.BatchMax))
		if p.EdgePermille > 0 {
			largest = max(largest, cmp.Or(plan.Target.Knobs.Largest, 1<<20))
		}
	}
	return files * (plan.Target.Knobs.Widest().FileSize + 2*largest + int64(plan.Workload.Tenants)*generator.TenantMessages*generator.TenantBody)
}

// Config returns the checker configuration for a plan. It holds the guarantees of the
// system under test, the workload's behaviour, and the properties that cannot be checked in
// the given world.
func Config(plan scenarios.Plan, world string) checker.Config {
	load := plan.Workload
	demands := plan.Demands()
	c := checker.Config{
		AtMostOnce:   load.AtMostOnce,
		Idempotent:   load.Idempotent,
		Keys:         load.Keys,
		OptionalKeys: load.OptionalKeys,
		Compacted:    plan.Target.Compacts(),
		MaxTries:     load.Tries,
		MsgTimeout:   load.MsgTimeout,
		Recovery:     plan.Phases.Recovery,
		Exact:        worlds.IsSimulated(world),
		Memory:       moreMemory(plan),
		Entries:      mostEntries(plan),
		Storage:      moreStorage(plan),
		FaultKinds:   faultKinds(plan.Faults),
		Required:     plan.Properties,
		Claims:       plan.Claims,
		WarmUpFloor:  plan.Phases.WarmUpAcks,
		Ready:        map[string]int{},
		Unpromised:   map[string]string{},
		Hazards:      plan.HazardScope(world),
		Stalls:       plan.Stalls,
	}
	meetsNoBacklog := func(f faults.Fault) bool { return f.Episode > 0 && plan.Episodes[f.Episode-1].Queue == faults.Empty }
	onBrokers := slices.DeleteFunc(slices.Clone(plan.Faults), func(f faults.Fault) bool { return !f.OnBroker() || meetsNoBacklog(f) })
	c.BrokerFaultKinds = faultKinds(onBrokers)
	c.PlansCrash = slices.ContainsFunc(onBrokers, func(f faults.Fault) bool { return f.Kind.Spec().Crashes() })
	c.ProvePromises = demands.ChoosesFaults
	if system, err := catalog.Open(plan.Target); err == nil { // always succeeds for a parsed plan
		promises := system.Promises()
		c.Order, c.Duplication = promises.Order, promises.Duplication
		c.Available = promises.Available && load.Client == "" // third-party clients have long timeouts for a hung broker
		c.AtomicBatches, c.UniquePositions = promises.AtomicBatches, promises.UniquePositions
		c.RevivesConsumers = promises.RevivesConsumers
		c.CommitsFirst = load.AtMostOnce && (promises.CommitsFirst || plan.HasClientProgram())
		maps.Copy(c.Unpromised, promises.Not)
		c.ReplicatedCounts = promises.ReplicatesCounts && load.Client == "" && !plan.HasClientProgram()
		if c.ReplicatedCounts {
			delete(c.Unpromised, checker.AttemptsTruthful)
		}
	}
	if !worlds.IsSimulated(world) {
		c.Memory += moreResident
	}
	if !worlds.Has(world, worlds.BrokerState) && load.Neighbours == (target.Neighbours{}) {
		// The harness cannot inspect the internal state of a broker in a container, so it
		// does not require the invariants to be checked. Violations that the brokers report
		// themselves still count.
		c.Required = slices.DeleteFunc(slices.Clone(c.Required), func(slug string) bool { return slug == checker.Invariants })
	}
	c.HiddenRetries = load.Client != "" || plan.HasClientProgram()
	if load.Client != "" {
		c.Unpromised[checker.FlowControl] = load.Client + " does not report how many messages it has in flight"
	}
	if load.Program != nil {
		c.Unpromised[checker.FlowControl] = "a client program does not report how many messages it has in flight"
		c.Unpromised[checker.Punctual] = "Pestle cannot see how long a message waits inside a client program"
	}
	if plan.Simulation.ReadTime > 0 {
		c.Unpromised[checker.Punctual] = "with slow-reads, a message may wait behind any number of other reads from the disk"
	}
	if demands.OwnInputs {
		for _, slug := range aboutMessages() {
			c.Unpromised[slug] = "the inputs go through application.send, so Pestle does not see the broker's messages"
		}
	}
	if load.ConsumeAfterChaos {
		c.Unpromised[checker.ConsumerProgress] = "the plan starts the consumers only in the drain phase"
	}
	for i, p := range load.Producers {
		c.Producers = append(c.Producers, p.Name)
		if c.MaxSize = max(c.MaxSize, p.MaxSize); i == 0 || p.MinSize < c.MinSize {
			c.MinSize = p.MinSize
		}
	}
	if demands.IsUsers { // its inputs have no range of sizes
		c.MinSize, c.MaxSize = 0, 0
	}
	index := map[string]int{}
	for _, consumer := range load.Consumers {
		i, known := index[consumer.Channel]
		if !known {
			i = len(c.Streams)
			index[consumer.Channel] = i
			c.Streams = append(c.Streams, checker.Stream{
				Topic: load.Topic, Channel: consumer.Channel, Ephemeral: strings.HasSuffix(consumer.Channel, scenarios.Ephemeral),
			})
		}
		c.Streams[i].Consumers = append(c.Streams[i].Consumers, consumer.Name)
		c.Streams[i].Late = consumer.Late > 0
		away := consumer.Reconnect + consumer.BreakFor
		if consumer.LatePermille > 0 { // the consumer may block its only in-flight slot until its RDY count next changes
			away += consumer.ReadyEvery
		}
		c.Streams[i].Away = max(c.Streams[i].Away, away)
		c.Ready[consumer.Name] = consumer.InFlight
	}
	if plan.Files != nil {
		return fileTrialConfig(c, plan)
	}
	return c
}

// aboutMessages lists the properties that judge a broker by what Pestle's producers and consumers
// record.
func aboutMessages() []string {
	return append(checker.Core(),
		checker.AckFinality, checker.Drain, checker.FlowControl, checker.NotEarly, checker.PositionConsistency, checker.AckPositionOrder,
		checker.PollMonotonic, checker.CommitMonotonic, checker.ExclusiveDelivery, checker.WrongDestination, checker.Punctual,
		checker.AttemptsTruthful, checker.Refusals, checker.BoundedMemory, checker.BoundedStorage, checker.ConfirmedFinish, checker.TransactionIsolation)
}

// faultKinds returns the distinct fault kinds that must take effect in the run, in order of
// first appearance. Optional faults (Maybe) are skipped.
func faultKinds(list []faults.Fault) []string {
	var kinds []string
	had := map[faults.Kind]bool{}
	for _, f := range list {
		if f.Maybe {
			continue
		}
		if !had[f.Kind] {
			had[f.Kind] = true
			kinds = append(kinds, string(f.Kind))
		}
	}
	return kinds
}
