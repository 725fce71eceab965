package faults

import "pestle/internal/worlds"

// cutConnection describes the fault that drops the packets of connections that are open when it
// begins. A request that its sender has given up, and has repeated on a new connection, can
// still arrive after the fault.
func cutConnection() Spec {
	return Spec{
		Kind:     CutConnection,
		Noun:     "cut of open connections",
		Class:    OfNetwork,
		Does:     "the traffic of the target's open connections is silently dropped, while new connections work",
		Imitates: "a failure of one of several network paths, or a stalled proxy",
		Survives: "a request that arrives after its retry does no harm, and progress resumes after the fault",
		ForIs:    "the time until the connections carry traffic again",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end of the link (by default, every other process)", Optional: true},
			{Name: "count", Is: "how many connections with each peer are cut, chosen at random; the default is all", Min: 1, Max: 1000, Optional: true},
		},
		Worlds:       worlds.With(worlds.Processes),
		Roles:        everyRole(),
		HoldsPackets: true,
		Abandons:     true,
	}
}
