package sim

import (
	"slices"

	"pestle/broker/journal"
	"pestle/broker/step"
	"pestle/run/generator"
	"pestle/sim/internal/network"
	"pestle/sim/invariant"
)

// inspector implements generator.Inspector.
type inspector struct {
	*world
	disturbedAt int64 // when HasSettled last saw an active fault
}

func (x *inspector) named(broker string) *broker { return x.brokerOf(x.process(broker)) }

func (x *inspector) CurrentBroker() string {
	if slices.ContainsFunc(x.brokers, func(b *broker) bool { return !b.diskReliable() }) {
		return ""
	}
	for _, b := range x.brokers {
		if b.ready && b.core.TakesPart() && groupsOf(b.core) == x.groups() && !b.lags() {
			return b.name
		}
	}
	return ""
}

func (x *inspector) FirstMissing(broker, topic string, bodies [][]byte) int {
	b := x.named(broker)
	stored := b.core.Sums(topic, b.peek)
	return slices.IndexFunc(bodies, func(body []byte) bool { return !slices.Contains(stored, journal.Sum(body)) })
}

func (x *inspector) Lookup(broker, topic string) (exists, hasChannel bool) {
	t := x.named(broker).core.Meta.ByName[topic]
	return t != nil, t != nil && len(t.Channels) > 0
}

func (x *inspector) IsReplaced(broker string) bool {
	current := x.CurrentBroker()
	if current == "" {
		return false
	}
	m := x.named(current).core.Meta.Member(x.named(broker).number)
	return m != nil && m.Retired
}

func (x *inspector) HasSettled(since int64) bool {
	if len(x.active) > 0 || slices.ContainsFunc(x.brokers, func(b *broker) bool { return b.running && (!b.ready || b.paused) }) {
		x.disturbedAt = x.now()
	}
	return x.now() >= max(since, x.disturbedAt)+x.plan.Phases.Recovery
}

func (x *inspector) Report(broker, what string) {
	if !x.watch.over() {
		x.reportViolation(x.now(), broker, &invariant.Breach{Name: invariant.Tenants, Detail: what})
	}
}

// explainClose tells the tenants whether the broker has a reason to close a connection of theirs.
func (b *broker) explainClose(id network.ConnID, l *link) {
	if !b.tenants.isHost(l.peer) {
		return
	}
	// A retired broker's ephemeral channels are deleted with it. It may apply that before its own retirement.
	retired := slices.ContainsFunc(b.brokers, func(other *broker) bool {
		if other.core == nil {
			return false
		}
		member := other.core.Meta.Member(b.number)
		return member != nil && member.Retired
	})
	b.tenants.generator.SentAway(b.name, generator.Conn(id), retired || b.stopping || !b.core.TakesPart() || slices.Contains(b.fx.Points, step.PointConsumerSentAway))
}
