package campaign

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
	"pestle/sim/tenant"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// moreMemory is by how many bytes a broker may hold more at a quiet point than at
// its first one: what it keeps of its log, and its cache, fill up once, and each
// connection takes a little. Where nothing waits for the disk, what is not written yet
// may fill a file, and more until there is another one.
func moreMemory(plan scenarios.Plan) int64 {
	const usual, connections, perTenant = 64 << 20, 96 << 10, 32 << 10
	if plan.Target.Knobs == nil || plan.Target.Knobs.Log == 0 {
		return usual
	}
	k := plan.Target.Knobs.Widest()
	more := 3*(k.Cache+k.Log*max(1, k.Groups))/2 + connections + perTenant*int64(plan.Workload.Tenants)
	if plan.Target.Durability == "memory" {
		more += 2 * k.FileSize
	}
	return more
}

// moreResident is what a real process may hold beyond that: input that is not whole, and as
// much garbage as it holds in all.
const moreResident = 320 << 20

// mostEntries is how many topics, channels, clients and other brokers a broker may
// remember when nothing waits, in all that it looks them up by.
func mostEntries(plan scenarios.Plan) int {
	load := plan.Workload
	return 32 + 4*(plan.Target.Size()+len(load.Producers)+len(load.Consumers)) + load.Tenants*tenant.MostMessages
}

// moreStorage is by how many bytes the files of a broker may be larger than what is
// needed of them explains: some are begun, being written to or made ahead, and one
// that begins with a large message has room for it twice more.
func moreStorage(plan scenarios.Plan) int64 {
	const files, usual = 8, 16 << 20
	if plan.Target.Knobs == nil || plan.Target.Knobs.FileSize == 0 {
		return files * usual
	}
	largest := int64(0)
	for _, p := range plan.Workload.Producers {
		largest = max(largest, int64(p.MaxSize)*max(1, p.BatchMax))
		if p.EdgePermille > 0 {
			largest = max(largest, cmp.Or(plan.Target.Knobs.Largest, 1<<20))
		}
	}
	return files * (plan.Target.Knobs.Widest().FileSize + 2*largest + int64(plan.Workload.Tenants)*tenant.MostMessages*tenant.LargestBody)
}

// Config is what the checker has to know of a plan: what the target promises,
// what the workload does, and what the world gives no evidence for.
func Config(plan scenarios.Plan, world string) checker.Config {
	load := plan.Workload
	c := checker.Config{
		AtMostOnce:  load.AtMostOnce,
		MaxTries:    load.Tries,
		MsgTimeout:  load.MsgTimeout,
		Recovery:    plan.Phases.Recovery,
		Exact:       world == scenarios.WorldSim,
		Memory:      moreMemory(plan),
		Entries:     mostEntries(plan),
		Storage:     moreStorage(plan),
		FaultKinds:  faultKinds(plan.Faults),
		Required:    plan.Properties,
		Claims:      plan.Claims,
		WarmUpFloor: plan.Phases.WarmUpAcks,
		Ready:       map[string]int{},
		Unpromised:  map[string]string{},
	}
	if system, err := catalog.Open(plan.Target); err == nil { // a plan that was read names one
		promises := system.Promises()
		c.Order = promises.Order
		c.Available = promises.Available && load.Client == "" // other clients wait long for a broker that hangs
		c.AtomicBatches, c.UniquePositions = promises.AtomicBatches, promises.UniquePositions
		maps.Copy(c.Unpromised, promises.Not)
	}
	if world != scenarios.WorldSim {
		c.Memory += moreResident
	}
	if world == WorldDocker && load.Neighbours == (target.Neighbours{}) {
		// Nobody looks into the brokers, but what they show by themselves counts.
		c.Required = slices.DeleteFunc(slices.Clone(c.Required), func(slug string) bool { return slug == checker.Invariants })
	}
	if load.Client != "" {
		c.Unpromised[checker.FlowControl] = load.Client + " does not tell what it holds"
	}
	if load.ConsumeAfterChaos {
		c.Unpromised[checker.ConsumerProgress] = "the plan keeps the consumers away until the drain"
	}
	for i, p := range load.Producers {
		c.Producers = append(c.Producers, p.Name)
		if c.MaxSize = max(c.MaxSize, p.MaxSize); i == 0 || p.MinSize < c.MinSize {
			c.MinSize = p.MinSize
		}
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
		if consumer.LatePermille > 0 { // it may keep the only message that it takes at a time
			away += consumer.ReadyEvery
		}
		c.Streams[i].Away = max(c.Streams[i].Away, away)
		c.Ready[consumer.Name] = consumer.InFlight
	}
	return c
}

// faultKinds lists the kinds of fault that the run has to meet, each once, in
// order of their first appearance: those of the plan, but for faults that only
// may happen.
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
