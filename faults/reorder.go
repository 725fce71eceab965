package faults

import "pestle/internal/worlds"

// reorder describes the fault that delays some packets between the target and its peers, in
// both directions, so that later packets overtake them. TCP restores the order, so the
// application sees only a delay.
func reorder() Spec {
	return Spec{
		Kind:     Reorder,
		Noun:     "packet reordering",
		Class:    OfNetwork,
		Does:     "some packets are delayed and overtaken, in both directions; TCP restores the order, so the application sees a delay",
		Imitates: "routes of different lengths, or a network card with several queues",
		Survives: "all properties hold; sends may time out with an unknown outcome",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
			{Name: "rate", Unit: InPermille, Is: "the share of packets that are delayed", Min: 1, Max: 1000},
			{Name: "delay", Unit: InNanoseconds, Is: "the delay of a reordered packet", Min: microsecond, Max: minute},
		},
		Worlds: worlds.Names(),
		Roles:  everyRole(),
	}
}
