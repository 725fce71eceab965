package faults

import "pestle/internal/worlds"

// loss describes the fault that drops some packets between the target and its peers, in
// both directions. Over TCP, the application sees the delay of a retransmission.
func loss() Spec {
	return Spec{
		Kind:     Loss,
		Noun:     "packet loss",
		Class:    OfNetwork,
		Does:     "some packets are dropped in both directions; TCP retransmits them, so the application sees a delay",
		Imitates: "a bad cable or an overflowing queue",
		Survives: "all properties hold; sends may time out with an unknown outcome",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
			{Name: "rate", Unit: InPermille, Is: "the share of packets that are dropped", Min: 1, Max: 1000},
		},
		Worlds: worlds.Names(),
		Roles:  everyRole(),
	}
}
