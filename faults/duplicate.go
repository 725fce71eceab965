package faults

import "pestle/internal/worlds"

// duplicate describes the fault that delivers some packets between the target and its peers
// twice, in both directions. TCP hides this from the application.
func duplicate() Spec {
	return Spec{
		Kind:     Duplicate,
		Noun:     "packet duplication",
		Class:    OfNetwork,
		Does:     "some packets arrive twice, in both directions; TCP hides this from the application",
		Imitates: "a routing loop or a spurious retransmission",
		Survives: "all properties hold, with no visible effect",
		ForIs:    "the duration of the fault",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
			{Name: "rate", Unit: InPermille, Is: "the share of packets that are duplicated", Min: 1, Max: 1000},
		},
		Worlds: worlds.Names(),
		Roles:  everyRole(),
	}
}
