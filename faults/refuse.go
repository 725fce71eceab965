package faults

import "pestle/internal/worlds"

// refuse describes the fault that puts a rejecting firewall in front of the target.
// Existing connections are reset at both ends, and new ones are refused immediately.
// Messages between brokers are lost in both directions.
func refuse() Spec {
	return Spec{
		Kind:     Refuse,
		Noun:     "connection refusal",
		Class:    OfNetwork,
		Does:     "the target's connections are reset, and new connections are refused",
		Imitates: "a firewall rule that rejects packets, or a temporarily closed port",
		Survives: "new sends fail immediately and unanswered sends have an unknown outcome; clients switch to another broker or reconnect later",
		ForIs:    "the time until connections are accepted again",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
		},
		Worlds:  worlds.Names(),
		Roles:   servers(),
		Severs:  true,
		ByProxy: true,
	}
}
