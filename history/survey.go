package history

// Survey is the result of a status poll of the target, combined from the brokers that
// responded.
type Survey struct {
	Leader   string            // leader of the workload topic's partition; empty if unknown
	Metadata string            // leader of the cluster metadata; empty if unknown
	Channels map[string]string // by channel, the broker that leads its consumers or keeps their offsets; nil if the system has none
	Left     map[string]int64  // unfinished messages by channel or consumer group; nil if no broker reported them
	Apart    map[string]string // brokers that respond but do not participate in the cluster, each with the reason
	Behind   []string          // brokers that lag in replication or do not respond, if the target reports lag
}
