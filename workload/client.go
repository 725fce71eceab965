package workload

// Client is a process's side of a system's protocol. It carries out the effects
// that reach the target, and reports an Event for each thing that comes of them
// to the function that it was made with.
type Client interface {
	// Carry begins with an effect, and never waits for the target.
	Carry(e Effect)

	// Stop asks for no more deliveries. Those that came can still be answered;
	// then EvStop is reported.
	Stop()
}

// Limited is a Client that carries out only some effects. A driver asks it about every
// effect of a step before it writes the step's history, so that the history never
// records something that the client then does not do.
type Limited interface {
	// Check returns an error that wraps errors.ErrUnsupported if the client cannot
	// carry the effect out.
	Check(e Effect) error
}

// ClientConfig is what a process wants of the target. Times are nanoseconds.
type ClientConfig struct {
	Name      string   // of the process
	Brokers   []Broker // at least one; a producer begins with the first
	Reconnect int64    // least pause before a connection is made again; 0: the client's own

	// Of a producer.
	Channels []string // of its topic, for systems in which a message is sent to each
	Largest  int64    // message that the target takes; 0: what NSQ does
	Mute     bool     // heartbeats are turned off

	MsgTimeout int64 // lease of a delivery: consumers ask for it or, where it is a message's own, producers

	// Of a consumer; a producer has no Channel.
	Topic, Channel string
	InFlight       int      // deliveries without an answer that each broker may have sent
	Consumed       []string // positions that its state file has, in order: what it was handed in earlier lives
	Once           bool     // a message is finished before it is handed over, where the target can: it never comes twice
}

// Broker is one node of the system under test.
type Broker struct {
	Name    string // what events call it
	Address string // host:port; not needed in simulation
	Known   string // host:port by which the cluster itself calls it, where that is another
}

// ClientConfig returns what the producer wants of the target.
func (cfg ProducerConfig) ClientConfig(brokers []Broker) ClientConfig {
	return ClientConfig{Name: cfg.Name, Brokers: brokers,
		Channels: cfg.Channels, MsgTimeout: cfg.MsgTimeout, Largest: cfg.Largest, Mute: cfg.Mute}
}

// ClientConfig returns what the consumer wants of the target.
func (cfg ConsumerConfig) ClientConfig(brokers []Broker) ClientConfig {
	return ClientConfig{Name: cfg.Name, Brokers: brokers, Reconnect: cfg.Reconnect,
		Topic: cfg.Topic, Channel: cfg.Channel, InFlight: cfg.InFlight, MsgTimeout: cfg.MsgTimeout, Once: cfg.Once}
}
