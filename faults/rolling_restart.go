package faults

import "pestle/internal/worlds"

// rollingRestart describes the operator procedure that restarts the brokers one at a time,
// beginning with Fault.Target. It counts as having taken effect when the first broker is
// ready again.
func rollingRestart() Spec {
	return Spec{
		Kind:      RollingRestart,
		Class:     OfOperation,
		Does:      "the brokers are stopped gracefully and restarted, one at a time; each restart waits until all brokers have caught up",
		Imitates:  "a configuration change, or patching every machine",
		Survives:  "no acknowledged message is lost, and each broker comes back and catches up",
		ForIs:     "the time between each broker's exit and its restart",
		MaxFor:    10 * minute,
		Worlds:    worlds.Names(),
		Roles:     brokersOnly(),
		InProject: true,
		Params: []Param{
			{Name: "count", Is: "the number of brokers to restart; the default is all", Min: 1, Max: maxPerOperation, Optional: true},
			drainFirst(),
			{Name: "then", Unit: NoNumber, Is: "the next step: with then: finalize, the cluster's feature level is raised after the restarts", Optional: true},
		},
	}
}
