package history

// Survey is what the target says of itself, as far as those know who answered.
type Survey struct {
	Leader   string            // broker that leads the partition of the workload's topic; "": nobody is known to
	Metadata string            // broker that leads the metadata; likewise
	Left     map[string]int64  // by channel or consumer group: messages that are not finished; nil: nobody who knows has answered
	Apart    map[string]string // brokers that answer and take part in nothing, with the reason
	Behind   []string          // brokers that lack something that another one has applied, or do not answer; of a system that tells it
}
