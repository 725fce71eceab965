package workload

import "pestle/history"

// Machine is a Producer or a Consumer.
type Machine interface {
	// Step handles one event and appends the actions to perform to fx. The current time is
	// in nanoseconds, on the clock that the history uses.
	Step(now int64, e Event, fx *Effects)

	// NextDeadline returns when the next EvTimer is due, or false once the machine has
	// stopped.
	NextDeadline() (int64, bool)
}

// Config is a ProducerConfig or a ConsumerConfig.
type Config interface {
	// Resume recovers a restarted client from its state file and its history so far. It
	// returns the client's state machine, and the events that a kill kept out of the
	// history.
	Resume(state []byte, past []history.Event) (Machine, []history.Event, error)

	// ClientConfig returns the settings for the process's protocol client.
	ClientConfig(brokers []Broker) ClientConfig
}

// Resume implements [Config]. It returns a Producer that continues after the highest
// counter in the state file.
func (cfg ProducerConfig) Resume(state []byte, past []history.Event) (Machine, []history.Event, error) {
	number, err := ProducerNumber(cfg.Name)
	if err != nil {
		return nil, nil, err
	}
	lines, err := ParseProducerLines(state)
	if err != nil {
		return nil, nil, err
	}
	sum, err := ReplayProducer(number, cfg.Only, lines)
	if err != nil {
		return nil, nil, err
	}
	lacking, err := MissingFromProducer(cfg, lines, past)
	if err != nil {
		return nil, nil, err
	}
	p, err := NewProducer(cfg, Resume{Incarnation: Incarnations(past) + 1, Highest: sum.Highest})
	return p, lacking, err
}

// Resume implements [Config]. It returns the Consumer for a restarted process.
func (cfg ConsumerConfig) Resume(state []byte, past []history.Event) (Machine, []history.Event, error) {
	lines, err := ParseConsumerLines(state)
	if err != nil {
		return nil, nil, err
	}
	lacking, err := MissingFromConsumer(cfg, lines, past)
	if err != nil {
		return nil, nil, err
	}
	m, err := NewConsumer(cfg, Resume{Incarnation: Incarnations(past) + 1})
	return m, lacking, err
}
