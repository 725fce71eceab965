//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"

	"pestle/history/random"
	"pestle/internal/worlds"
)

// The presets of side topics, which are values of Workload.SideTopics. Each is also the
// name of the scenario feature that adds it.
const (
	SidePoison      = "poison-messages"
	SideMassRequeue = "mass-requeue"
	SideRedrive     = "redrive"
	SideRebalance   = "rebalance"
	SideReplay      = "replay"
	SideExpiry      = "expiry"
)

// drawnTopics is the feature that adds side topics without a preset. Their kinds are "drawn-1"
// and so on, up to mostDrawnTopics.
const drawnTopics, mostDrawnTopics = "drawn-topics", 2

func drawnKinds() (kinds []string) {
	for i := range mostDrawnTopics {
		kinds = append(kinds, "drawn-"+strconv.Itoa(i+1))
	}
	return kinds
}

// IsDrawnTopic reports whether a value of Workload.SideTopics stands for a topic whose settings,
// clients and requests are all drawn at random. The others are presets.
func IsDrawnTopic(kind string) bool { return slices.Contains(drawnKinds(), kind) }

// SideTopics returns the kinds of side topics that are presets.
func SideTopics() []string {
	return []string{SidePoison, SideMassRequeue, SideRedrive, SideRebalance, SideReplay, SideExpiry}
}

// SideTopicsIn returns the kinds of side topics that the plan runs in the given world. The
// process world does not run the presets that the feature side-topics chose at random.
func (p Plan) SideTopicsIn(world string) []string {
	return slices.DeleteFunc(slices.Clone(p.Workload.SideTopics), func(kind string) bool {
		named := IsDrawnTopic(kind) || slices.Contains(p.Features, kind)
		return !worlds.Has(world, worlds.DrawnSideTopics) && (!worlds.Has(world, worlds.NamedSideTopics) || !named)
	})
}

// sideTopicFeatures returns the features that add side topics.
func sideTopicFeatures() []feature {
	one := func(kind, about string) feature {
		return feature{name: kind, stream: kind, about: about + " It applies in simulation and with --world process.", apply: func(r *random.Stream, p *Plan) { addSideTopics(r, p, kind) }}
	}
	return []feature{
		one(SidePoison, "A side topic has a channel with a retry policy. Its consumers fail some messages a few times and others always, so that they become dead letters."),
		one(SideMassRequeue, "A side topic gets bursts of up to 300 messages, all of which fail once or twice and wait in backoff together."),
		one(SideRedrive, "A side topic is used as with poison-messages, and an operator moves its dead letters back every few seconds."),
		one(SideRebalance, "A side topic has 2 to 6 partitions, messages with keys, and an ordered channel whose three consumers come and go."),
		one(SideReplay, "A side topic retains finished messages for a few seconds, and an operator moves a channel back to the earliest one. Delayed messages are cancelled or deleted."),
		one(SideExpiry, "A side topic has a TTL, and a consumer that is sometimes away. Delayed messages are cancelled or deleted."),
		{name: "side-topics", stream: "side-topics", about: "One or two of the features poison-messages, mass-requeue, redrive, rebalance, replay and expiry, chosen at random. It applies only in simulation.", apply: func(r *random.Stream, p *Plan) {
			kinds := SideTopics()
			shuffle(r, kinds)
			addSideTopics(r, p, kinds[:r.Between(1, 2)]...)
		}},
		{name: drawnTopics, stream: drawnTopics, uncounted: true, about: "Two or four side topics draw their partitions, limits, channels, policies, producers, consumers and operator's requests independently from the whole API. Some clusters start at feature level 2. It applies in simulation and with --world process, and does not count towards few.features.", apply: func(r *random.Stream, p *Plan) {
			addSideTopics(r, p, drawnKinds()[:r.Between(1, mostDrawnTopics)]...)
			if Own(p.Target) && p.Target.Level == 0 && len(p.Target.Running) == 0 && r.Permille(120) {
				p.Target.Level = 2
			}
		}},
	}
}

// addSideTopics adds side topics, and spreads the topics over a random number of Raft groups.
func addSideTopics(r *random.Stream, p *Plan, kinds ...string) {
	if !Own(p.Target) {
		return
	}
	knobs(p).Groups = r.Between(1, maxGroups)
	for _, kind := range kinds {
		if !slices.Contains(p.Workload.SideTopics, kind) {
			p.Workload.SideTopics = append(p.Workload.SideTopics, kind)
		}
	}
}

func checkSideTopics(kinds []string) error {
	known := append(SideTopics(), drawnKinds()...)
	for i, kind := range kinds {
		if !slices.Contains(known, kind) || slices.Contains(kinds[:i], kind) {
			return fmt.Errorf("side_topics has the unknown or repeated kind %q; list each of %v at most once", kind, known)
		}
	}
	return nil
}
