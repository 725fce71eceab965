package rabbitmq

import "github.com/rabbitmq/amqp091-go"

// This file applies the settings of classic queues.

// classicArguments returns the arguments with which the settings declare a classic queue. A user's
// program could not declare such a queue again.
func (s *System) classicArguments() amqp091.Table {
	how := amqp091.Table{}
	if s.quorum() || s.Redeclared {
		return how
	}
	for _, name := range classicOptions {
		if p, has := s.Wanted().Find(name); has {
			how[name] = typed(p.Value)
		}
	}
	if s.Twin != nil { // the owner's default may be another type
		how[queueType] = "classic"
	}
	return how
}

// storeConfig returns the line of a node's configuration for the setting "shared_store".
func (s *System) storeConfig() string {
	if s.Settings["shared_store"] != "all" {
		return ""
	}
	return "queue_index_embed_msgs_below = 1\n"
}
