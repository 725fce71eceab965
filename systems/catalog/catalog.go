// Package catalog maps each kind of system under test to its adapter.
package catalog

import (
	"fmt"

	"pestle/systems"
	"pestle/systems/described"
	"pestle/systems/internal/absent"
	"pestle/systems/internal/artemis"
	"pestle/systems/internal/beanstalkd"
	"pestle/systems/internal/existing"
	"pestle/systems/internal/kafka"
	"pestle/systems/internal/nats"
	"pestle/systems/internal/nsq"
	"pestle/systems/internal/pestle"
	"pestle/systems/internal/rabbitmq"
	"pestle/systems/internal/redis"
	"pestle/systems/target"
)

// Open returns the adapter for the target's kind of system.
func Open(t target.Target) (systems.System, error) {
	system, err := open(t)
	if err != nil || t.ExistingTopic == "" {
		return system, err
	}
	host, can := system.(existing.Host)
	if !can {
		return nil, fmt.Errorf("open the system under test: target.existing_topic does not apply to %s", t.Kind)
	}
	return existing.System{Host: host, Topic: t.ExistingTopic}, nil
}

func open(t target.Target) (systems.System, error) {
	if t.Description != nil {
		return described.New(t), nil
	}
	switch t.Kind {
	case target.None:
		return absent.System{}, nil
	case "pestle":
		return pestle.New(t), nil
	case "nsq":
		return nsq.System{Target: t}, nil
	case "kafka":
		return kafka.New(t), nil
	case "nats":
		return nats.New(t), nil
	case "activemq":
		return artemis.System{Target: t}, nil
	case "beanstalkd":
		return beanstalkd.System{Target: t}, nil
	case "rabbitmq":
		return rabbitmq.New(t), nil
	case "rabbitmq-stream":
		return rabbitmq.NewStreams(t), nil
	case "redis":
		return redis.System{Target: t}, nil
	}
	_, err := target.Find(t.Kind)
	return nil, fmt.Errorf("open the system under test: %w", err)
}
