//det:ring0

package target

// The ways in which consumers can discover their brokers, as values of the scenario key
// workload.discovery.
const (
	BuiltInDiscovery = "built-in" // They ask the brokers themselves.
	LookupdDiscovery = "lookupd"  // They ask a daemon with which the brokers register.
)
