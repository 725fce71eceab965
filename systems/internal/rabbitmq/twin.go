package rabbitmq

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
)

// This file reports the properties of the owner's queues, and says which the workload's queues get.

var (
	_ systems.Imitator = (*System)(nil)
	_ systems.Imitator = (*Streams)(nil)
)

// Properties of a queue, and the last one of a stream.
const (
	queueType   = "x-queue-type"
	durable     = "durable"
	groupSize   = "x-quorum-initial-group-size"
	clusterSize = "initial-cluster-size"
)

// classicOptions are the arguments that decide how a classic queue stores and orders its messages.
var classicOptions = []string{"x-queue-version", "x-queue-mode", "x-max-priority"}

// Wanted implements systems.SettingsReader.
func (s *System) Wanted() target.Properties {
	list := target.Properties{
		s.BySetting("queues", queueType, strings.Replace(s.Setting("queues"), "mirrored", "classic", 1)),
		target.Chosen(durable, "true"), target.Chosen(groupSize, strconv.Itoa(s.Copies())), s.deliveryMode(),
	}
	if s.Twin != nil { // the broker chooses, unless the twin says how many
		list = list.Only(func(p target.Property) bool { return p.Name != groupSize })
	}
	for _, o := range [][4]string{{"queue_version", "v2", "x-queue-version", "2"}, {"queue_mode", "lazy", "x-queue-mode", "lazy"}, {"priority_queues", "yes", "x-max-priority", "2"}} {
		if s.Settings[o[0]] == o[1] {
			list = append(list, s.BySetting(o[0], o[2], o[3]))
		}
	}
	list = s.ByPrecedence(list)
	if s.mirrored() && list.Value("ha-mode") == "" {
		list = append(list, s.BySetting("queues", "ha-mode", "all"), target.Chosen("ha-sync-mode", "automatic"), target.Chosen("ha-promote-on-failure", "when-synced"))
	}
	return list.Only(s.applies)
}

// applies reports whether the workload's queues can have a property. A user's program could not declare a
// queue with unusual arguments again.
func (s *System) applies(p target.Property) bool {
	switch {
	case p.Name == groupSize:
		return s.quorum()
	case isMirroring(p.Name):
		return !s.quorum()
	case slices.Contains(classicOptions, p.Name), p.Name == durable && p.Value == "false":
		return !s.quorum() && !s.Redeclared
	}
	return true
}

func (s *System) deliveryMode() target.Property {
	return s.BySetting("messages", "delivery_mode", s.Settings["messages"])
}

// wantedMembers returns the number of members that a quorum queue asks for, or 0 to leave it to the broker.
func (s *System) wantedMembers() int {
	p, _ := s.Wanted().Find(groupSize)
	if p.Origin == target.FromBroker {
		return 0
	}
	members, _ := strconv.Atoi(p.Value) // 0 without the property
	return members
}

// ObserveTopics implements systems.Imitator.
func (s *System) ObserveTopics(ctx context.Context, n systems.Node, topic string) (seen target.Observed, err error) {
	seen, err = s.observeQueues(ctx, n, func(q queueInfo) string {
		if q.Type == "classic" || q.Type == "quorum" {
			return ""
		}
		return "this scenario uses classic and quorum queues; streams have the target rabbitmq-stream"
	})
	if err != nil {
		return seen, err
	}
	if len(seen.Topics) == 0 { // no default or policy makes a queue durable
		seen.Unseen = cmp.Or(seen.Unseen, "the brokers have no queue yet, and the application that declares one decides whether it is durable")
	}
	probe, err := s.probeDefaults(ctx, n, queueOf(topic, "probe"))
	if hasCode(err, amqp091.AccessRefused) {
		seen.Unseen = cmp.Or(seen.Unseen, "the account may not declare a queue that shows the defaults")
		return seen, nil
	} else if err != nil {
		return seen, err
	}
	usual, policy := probe.Type, probe.policy
	seen.Default = probe.defaults()
	policies, _ := listPolicies(ctx, n) // an account that may not list them still sees the one of the probe
	if policy.Name == "" || !slices.ContainsFunc(policies, func(p policyInfo) bool { return p.Name == policy.Name }) {
		policies = append(policies, policy)
	}
	for _, p := range policies {
		if p.covers(usual) {
			seen.New = append(seen.New, queueInfo{Type: usual, policy: p}.kindOfNew())
		}
	}
	return seen, nil
}

// defaults returns what the broker has chosen for a queue that asked for nothing.
func (q queueInfo) defaults() target.Properties {
	list := target.Properties{systems.Reported(queueType, q.Type)}
	if q.Type == "quorum" && len(q.Members) > 0 {
		list = append(list, systems.Reported(groupSize, strconv.Itoa(len(q.Members))))
	}
	return list
}

// observeQueues describes the queues that outlive their connections. whyNot says why one cannot be tested.
func (s *System) observeQueues(ctx context.Context, n systems.Node, whyNot func(queueInfo) string) (seen target.Observed, err error) {
	queues, err := listQueues(ctx, n)
	if why := whyWithheld(err); why != "" {
		queues, err = s.listByCommand(ctx, n)
		if err != nil {
			return target.Observed{Unseen: why}, ctx.Err()
		}
	}
	for _, q := range queues {
		if q.Exclusive || q.AutoDelete || isInternal(q.Name) {
			continue
		}
		kind := target.TopicKind{Topics: []string{q.Name}, Properties: q.properties(), Uncopied: q.limits(), Why: whyNot(q)}
		if q.isListedByCommand && kind.Properties.Value("ha-mode") != "" {
			seen.Unseen = "only the management API shows whether Pestle's queues are mirrored like yours"
		}
		seen.Topics = append(seen.Topics, kind)
	}
	return seen, err
}

// isInternal reports whether RabbitMQ or one of its plugins has named a queue.
func isInternal(queue string) bool {
	return strings.HasPrefix(queue, "amq.") || strings.HasPrefix(queue, "federation: ") || queue == "aliveness-test"
}

// whyWithheld returns a clause if an error of the management API is final, and otherwise "".
func whyWithheld(err error) string {
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return "only the management API shows queues and policies"
	case errors.Is(err, systems.ErrRefused):
		return "the account may not read the queues and their policies"
	}
	return ""
}

// probeDefaults returns the type, members and policy of a queue that asks for nothing. It declares one,
// because only the broker knows its default type and its own dialect of patterns, and deletes it again.
func (s *System) probeDefaults(ctx context.Context, n systems.Node, name string) (probe queueInfo, err error) {
	declare := func(how amqp091.Table) error {
		return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
			_, err := c.QueueDeclare(name, true, false, false, false, how)
			return err
		})
	}
	if err := declare(nil); err != nil {
		return probe, err
	}
	defer func() {
		err = cmp.Or(err, s.withChannel(ctx, n, func(c *amqp091.Channel) error {
			_, err := c.QueueDelete(name, false, false, false)
			return err
		}))
	}()
	q, err := findQueue(ctx, n, name)
	if whyWithheld(err) == "" {
		return q, err
	}
	if err = declare(amqp091.Table{queueType: "quorum"}); hasCode(err, amqp091.PreconditionFailed) {
		return queueInfo{Type: "classic"}, nil
	}
	return queueInfo{Type: "quorum"}, err
}

// ReadSettings implements systems.SettingsReader. A node that confirms a declaration has checked its type
// and its durability, so those are known without the management API.
func (s *System) ReadSettings(ctx context.Context, n systems.Node, topic, channel string) (list target.Properties, err error) {
	q, err := findQueue(ctx, n, s.queueName(topic, channel))
	list = q.properties()
	if err != nil {
		list = s.Wanted().Only(func(p target.Property) bool { return p.Name == queueType || p.Name == durable })
		list = append(list, systems.Unread(cmp.Or(whyWithheld(err), err.Error()), "policy")...)
	}
	if !s.quorum() && s.Size() > 1 {
		list = append(list, systems.Unread("the management API does not show it", "cluster_partition_handling")...)
	}
	if whyWithheld(err) != "" {
		err = nil
	}
	return append(list, s.deliveryMode()), err
}

// Wanted implements systems.SettingsReader.
func (s *Streams) Wanted() target.Properties {
	return s.ByPrecedence(target.Properties{target.Chosen(clusterSize, strconv.Itoa(s.Copies()))})
}

// ObserveTopics implements systems.Imitator.
func (s *Streams) ObserveTopics(ctx context.Context, n systems.Node, _ string) (target.Observed, error) {
	return s.observeQueues(ctx, n, func(q queueInfo) string {
		if q.Type == "stream" {
			return ""
		}
		return "this scenario uses streams; queues have the target rabbitmq"
	})
}

// ReadSettings implements systems.SettingsReader.
func (*Streams) ReadSettings(ctx context.Context, n systems.Node, topic, _ string) (target.Properties, error) {
	c, err := dialStream(ctx, "harness", secure.Node(n))
	if err != nil {
		return systems.Unread(err.Error(), clusterSize), err
	}
	defer c.Close()
	copies, err := c.Copies(ctx, topic)
	if err != nil {
		return systems.Unread(err.Error(), clusterSize), err
	}
	return target.Properties{systems.Reported(clusterSize, strconv.Itoa(len(copies)))}, nil
}
