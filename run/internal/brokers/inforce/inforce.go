// Package inforce reads the settings of a run back from its brokers, and gives each its origin. It
// changes nothing on a broker.
//
//	settings, err := inforce.Read(ctx, system, plan.Target, nodes, "orders", "single")
//
// # The twin
//
// The twin is the run's own topic, with the settings of the user's topics (docs/reference/twin.md).
//
//   - On Kafka, it copies the partitions, the replication factor, min.insync.replicas,
//     unclean.leader.election.enable, flush.messages and flush.ms. A result only lists
//     retention.ms, retention.bytes and compaction. Topics whose names start with _ are ignored.
//   - On NATS, it copies storage, num_replicas, retention, persist_mode, a duplicate_window under
//     two minutes, and the num_replicas of the durable consumer that has the fewest. A result only
//     lists the limits on age, messages, bytes and deliveries. Key-value buckets, object stores and
//     mirrors are ignored.
//   - On RabbitMQ, it copies the type, durability, number of members, version, mode, priorities and
//     the ha- keys of the policy. A result only lists the limits on age, length and deliveries,
//     x-expires and a single active consumer. Exclusive and auto-delete queues are ignored, as are
//     those of federation.
//   - On RabbitMQ's streams, it copies the number of members. A result only lists the limits on age
//     and length.
//
// A topic's limits drop messages on purpose, so the twin does not get them, not even from a
// broker's default or a policy. On RabbitMQ, a policy may give Pestle's queues a limit or the wrong
// mirrors. Pestle then sets a policy of its own, which needs the tag policymaker. No policy can
// remove a limit of an operator policy, so such a limit is a setup error, unless it is an age of a
// day or more. To see the defaults, Pestle creates and deletes one queue of RabbitMQ, or one stream
// of NATS.
//
// Topics with the same properties are one kind. Consecutive seeds take the kinds in turn, and seed
// 1 takes the most dangerous. Each result names those that it did not test. If RabbitMQ has no
// queue yet, each policy is a kind. The twin is recorded in plan.json, and a replay uses that
// record.
//
// If the user's topics were not seen, and target.settings does not say how they are stored, the
// result has the gap topics-unseen. That happens on a NATS without streams, or if the account may
// not list them. Without RabbitMQ's management API, Pestle asks rabbitmqctl in a project's
// container, and cannot see the queues of an existing cluster.
//
// The twin has these limits:
//
//   - It has at most 64 partitions. A NATS work queue allows one channel and interest retention no
//     late one, so other workloads get the nearest retention that they can use. The result names
//     the difference.
//   - The topics of a test of a service, and of a sweep of file operations, are no twins.
//   - A plan is drawn before the twin is known. So avoid leaves out the triggers of every kind that
//     the topic could be.
package inforce

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/target"
)

// A new topic or policy takes a moment to reach every node, and RabbitMQ's statistics take five seconds.
const (
	readWithin    = 15 * time.Second
	attemptWithin = 10 * time.Second
)

// Read returns the settings that are in force for a topic and one of its channels. Those that no attempt
// could read are unknown. The error is a setup error if a value of the scenario or of the twin is not in force.
func Read(ctx context.Context, system systems.SettingsReader, t target.Target, nodes []systems.Node, topic, channel string) ([]target.InForce, error) {
	wanted := system.Wanted()
	answers := make([]target.Properties, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() {
			_ = wait.Ready(ctx, wait.Limits{Within: readWithin}, func(ctx context.Context) (err error) { // the last answer says what is missing
				ctx, cancel := wait.WithTimeout(ctx, attemptWithin)
				defer cancel()
				answers[i], err = system.ReadSettings(ctx, n, topic, channel)
				return errors.Join(err, checkWanted(wanted, answers[i]))
			})
		})
	}
	all.Wait()
	return combine(t, wanted, nodes, answers)
}

// combine merges the answers of the nodes.
func combine(t target.Target, wanted target.Properties, nodes []systems.Node, answers []target.Properties) (settings []target.InForce, err error) {
	for i, answer := range answers {
		if err == nil {
			err = checkWanted(wanted, answer)
		}
		for _, p := range answer {
			settings = addSetting(settings, target.InForce{Property: withOrigin(p, wanted, t), Matters: t.Matters(p.Name)}, nodes[i].Name)
		}
	}
	for i, s := range settings {
		isOther := func(o target.InForce) bool { return o.Name == s.Name && o.Property != s.Property }
		if !slices.ContainsFunc(settings, isOther) {
			settings[i].Brokers = nil
		}
	}
	return settings, err
}

// addSetting adds a broker to the setting with the same value, or adds the setting after those of its name.
func addSetting(settings []target.InForce, s target.InForce, broker string) []target.InForce {
	at := len(settings)
	for i, other := range settings {
		if other.Property == s.Property {
			settings[i].Brokers = append(other.Brokers, broker)
			return settings
		}
		if other.Name == s.Name {
			at = i + 1
		}
	}
	s.Brokers = []string{broker}
	return slices.Insert(settings, at, s)
}

func matches(wanted, found target.Property) bool {
	return wanted.Value == "" || strings.EqualFold(wanted.Value, found.Value)
}

// withOrigin returns a property that was read, with the origin of the wish that it fulfils. What nobody has
// asked of a topic of Pestle's is the broker's doing.
func withOrigin(found target.Property, wanted target.Properties, t target.Target) target.Property {
	w, isWanted := wanted.Find(found.Name)
	switch {
	case found.Unknown != "":
	case isWanted && matches(w, found):
		w.Value = found.Value
		return w
	case found.Origin == target.FromTopic && found.Source != t.ExistingTopic:
		found.Origin = target.FromBroker
		if !found.Policy {
			found.Source = ""
		}
	}
	return found
}

// checkWanted returns a setup error for the first value of the scenario or of the owner's topics that a node
// contradicts. Nodes may differ in their defaults.
func checkWanted(wanted, answer target.Properties) error {
	for _, w := range wanted {
		found, has := answer.Find(w.Name)
		if !has || found.Unknown != "" || matches(w, found) {
			continue
		}
		cause := fmt.Errorf("%s has %s=%s, but the brokers report %s=%s", w.Source, w.OwnersKey(), w.Value, found.Name, found.Value)
		switch w.Origin {
		case target.FromScenario:
			return setup.Error(setup.Target, cause, "Remove the value from "+w.Source+", or remove what overrides it. A topic that exists keeps its own settings.")
		case target.FromTopic:
			return setup.Error(setup.Target, fmt.Errorf("make a twin: %w", cause), "Check that all brokers are up, and that no policy overrides the settings of a new topic.")
		}
	}
	return nil
}
