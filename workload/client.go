package workload

// Client speaks one system's protocol on behalf of a producer or consumer. It performs the
// actions that they request, such as a publish or a finish, and reports the results as
// Events to the callback that it was created with.
type Client interface {
	// Carry starts performing a requested action. It never waits for the system under test.
	Carry(e Effect)

	// Stop asks the target to stop delivering. Deliveries already received can still be
	// answered, and then the client reports EvStop.
	Stop()
}

// Limited is implemented by a Client that cannot perform every kind of action. The caller
// checks each action before recording it, so that the history never shows one that the
// client cannot perform.
type Limited interface {
	// Check returns an error that wraps errors.ErrUnsupported if the client does not
	// support e.
	Check(e Effect) error
}

// ClientConfig configures the protocol client of a producer or consumer. Times are in
// nanoseconds.
type ClientConfig struct {
	Name      string   // name of the producer or consumer process
	Brokers   []Broker // at least one; a producer connects to the first one initially
	Reconnect int64    // minimum delay before reconnecting; 0 uses the client's default

	Certificates string // directory with the run's TLS certificates; "" to connect in plaintext

	// The next three fields apply only to producers.
	Channels []string // the topic's channels, for systems where the producer sends a copy to each
	Largest  int64    // the target's message size limit, in bytes; 0 means NSQ's default
	Mute     bool     // disable heartbeats

	Idempotent bool // a producer sends each message's ID as its idempotency key
	NeedsKeys  bool // a producer must not ignore the Key of a Send

	MsgTimeout int64 // message timeout; set by the consumer, or by the producer in systems where each message carries its own

	// The remaining fields apply only to consumers. Channel is empty for a producer, and so may Topic be.
	Topic, Channel string
	InFlight       int      // maximum unanswered deliveries per broker
	Consumed       []string // broker-assigned IDs or offsets of the messages received before the last restart, in order
	Once           bool     // at-most-once: finish each message before processing it, if the target supports that
	Discovery      string   // how to find the brokers, as in the plan; "" connects to all of Brokers
	OneBroker      bool     // subscribe at one broker at a time, if the client supports that
	Committed      bool     // skip the messages of aborted and open transactions, whatever the target's settings
}

// Broker is one node of the system under test.
type Broker struct {
	Name    string // the broker's name in events
	Address string // host:port; not needed in simulation
	Known   string // host:port that the cluster advertises for the broker, if different from Address
}

// ClientConfig returns the settings for the producer's protocol client.
func (cfg ProducerConfig) ClientConfig(brokers []Broker) ClientConfig {
	return ClientConfig{Name: cfg.Name, Brokers: brokers,
		Channels: cfg.Channels, MsgTimeout: cfg.MsgTimeout, Largest: cfg.Largest, Mute: cfg.Mute}
}

// ClientConfig returns the settings for the consumer's protocol client.
func (cfg ConsumerConfig) ClientConfig(brokers []Broker) ClientConfig {
	return ClientConfig{Name: cfg.Name, Brokers: brokers, Reconnect: cfg.Reconnect,
		Topic: cfg.Topic, Channel: cfg.Channel, InFlight: cfg.InFlight, MsgTimeout: cfg.MsgTimeout, Once: cfg.Once}
}
