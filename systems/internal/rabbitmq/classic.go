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
	if s.Settings["queue_version"] == "v2" {
		how["x-queue-version"] = 2
	}
	if s.Settings["queue_mode"] == "lazy" {
		how["x-queue-mode"] = "lazy"
	}
	if s.Settings["priority_queues"] == "yes" {
		how["x-max-priority"] = 2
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
