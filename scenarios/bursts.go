//det:ring0

package scenarios

import (
	"pestle/faults"
	"pestle/history/random"
)

const (
	maxBursts = 10_000 // Upper limit of Workload.Bursts.
	// burstOutage exceeds the 5 s after which a broker gives up a publish.
	burstOutage = 5500 * millisecond
)

func burstsFeature() feature {
	return feature{
		name: "bursts", stream: "bursts", uncounted: true,
		about: "In simulation, background clients send many requests at the same instant: subscriptions to separate channels, requeues, pipelined publishes, and delayed ones that seeks follow. In half of these seeds, a follower is cut off at the end of the chaos phase until the publishes time out. The feature does not count towards few.features.",
		apply: func(r *random.Stream, p *Plan) {
			if Own(p.Target) {
				p.Workload.Bursts = r.Between(60, 100)
			}
		},
	}
}

// addBurstOutage isolates a follower after all other faults, in half of the plans that have
// bursts. The publishes that a burst sends to that broker then time out together.
func (p *Plan) addBurstOutage() {
	if p.Workload.Bursts == 0 || !clustered(p.Target) || random.New(p.Seed, "burst-outage").Permille(500) {
		return
	}
	at := p.Phases.Chaos + faults.Clearance
	p.Faults = appendFaults(p.Faults, []faults.Fault{{
		Kind: faults.Partition, Shape: faults.Isolate, Among: faults.Broker, Target: "follower-1",
		Anchor: faults.Anchor{At: at}, For: burstOutage, Maybe: true,
	}})
	p.Phases.Chaos = at + burstOutage + faults.Settle
}
