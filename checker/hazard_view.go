package checker

import (
	"maps"
	"slices"

	"pestle/hazards"
)

// hazardView implements hazards.Run.
type hazardView struct{ log *hazardLog }

func (v hazardView) Now() int64 { return v.log.run.now }

func (v hazardView) Brokers() int { return v.log.run.nodes() }

func (v hazardView) Promises() hazards.Promises {
	cfg := v.log.run.cfg
	retries := cfg.MaxTries != 1 && !cfg.Hazards.SendsNoIDs
	return hazards.Promises{Recovery: cfg.Recovery, Available: cfg.Available, Independent: cfg.Hazards.Independent, Retries: retries}
}

func (v hazardView) Leaders() []int { return slices.Sorted(maps.Values(v.log.leaders.byGroup)) }

func (v hazardView) Backlog() (messages int, firstSent int64) {
	waiting := &v.log.run.waiting
	if waiting.first == nil {
		return 0, 0
	}
	return waiting.length, waiting.first.firstAttempt()
}

// Reaches is true if the producer is connected to the broker, or has a built-in client that finds the
// leader itself.
func (v hazardView) Reaches(producer string, broker int) bool {
	r := v.log.run
	p := r.producerByName[producer]
	findsLeader := !p.namesBrokers && !r.cfg.Hazards.ClientProgram
	isConnected := broker < len(p.brokers) && p.brokers[broker]
	return p.active(networkDown) == 0 && (findsLeader || isConnected)
}

func (v hazardView) IsBusy(process string) (sending, receiving bool) {
	r := v.log.run
	p, by, recently := r.producerByName[process], r.consumerByName[process], r.now-noticeLag
	sending = p != nil && (p.openTries > 0 || p.lastAck.at > recently)
	receiving = by != nil && (by.heldUntil > recently || by.streams[0].lastDeliveredAt > recently)
	return sending, receiving
}

func (v hazardView) Failover() hazards.Failover { return *v.log.failover }

func (v hazardView) Watch(o *hazards.Outage) { v.log.outages.add(o, "") }
