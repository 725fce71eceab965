package services

import (
	"encoding/json"
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/workload"
)

// This file handles the literal names with which an application reaches its topics.

// OutputChannel is the channel on which the harness reads an application's output topic.
const OutputChannel = "pestle"

// MaxLiteralName is the length of the longest name of a topic or group. It is Kafka's limit, and just below AMQP's.
const MaxLiteralName = 249

// everyField is the Names.Field that makes each member of a JSON input a field.
const everyField = "*"

// Names has the fields of target.Names, which documents them. Either converts to the other.
type Names struct {
	Topic, Channel                        string
	Group, Queue, QueueType, ExchangeType string
	RoutingKey, ContentType               string
	Subject, Field                        string
}

// NamesOf returns the literal names of a topic, or the zero value.
func (t Target) NamesOf(topic string) Names {
	if i := slices.IndexFunc(t.Names, func(n Names) bool { return n.Topic == topic }); i >= 0 {
		return t.Names[i]
	}
	return Names{}
}

const declaredByKey, declaredByService = "application.declared_by", "service"

func declaredByKeyOf() form.Key {
	return form.Key{
		Path: declaredByKey, Shape: form.Choice, Choices: []string{"pestle", declaredByService}, Default: "pestle",
		About: "Who creates the topics and queues first. With service, Pestle starts the application, waits 30s, and creates only what is missing. Choose that if the service declares a NATS stream or a RabbitMQ queue with its own settings.",
	}
}

func nameKeys() []form.Key {
	text := func(name, about string) form.Key {
		return form.Key{Path: "application." + name, Shape: form.Text, Hi: MaxLiteralName, About: about}
	}
	choice := func(name, about string, choices ...string) form.Key {
		return form.Key{Path: "application." + name, Shape: form.Choice, Choices: choices, Default: choices[0], About: about}
	}
	return []form.Key{
		text("effects.queue", "With RabbitMQ, the literal name of the durable classic queue from which Pestle reads the effects. Set it if the service publishes straight to a queue."),
		choice("effects.exchange_type", "With RabbitMQ, the type of the durable exchange that application.effects.topic names.", "fanout", "direct", "topic"),
		text("effects.routing_key", "With RabbitMQ, the key or pattern with which Pestle binds its queue to that exchange. With a topic exchange, the default matches every message."),
		text("effects.subject", "With NATS, the subject or wildcard to which the service publishes. application.effects.topic is then only the name of the stream."),
		text("group", "The literal name of the service's Kafka or Redis consumer group, NATS durable pull consumer, or NSQ channel. It replaces application.channel. With application.send, it only says where to read the backlog of workload.topic."),
		text("queue", "With RabbitMQ, the literal name of the service's queue. Pestle declares it as durable, and binds it to the exchange workload.topic. With application.send, it only says where to read the backlog."),
		choice("queue_type", "The type with which the service declares application.queue.", "classic", "quorum"),
		choice("exchange_type", "With RabbitMQ, the type of the durable exchange that workload.topic names.", "fanout", "direct", "topic"),
		text("routing_key", "With RabbitMQ, the routing key of the inputs and of the bindings."),
		text("content_type", "With RabbitMQ, the content type of the inputs, such as application/json."),
		text("subject", "With NATS, the subject of the inputs, such as orders.created. workload.topic is then only the name of the stream."),
		text("field", "With Redis, the field of a stream entry that holds the input. The default is message. With \"*\", the input is a JSON object, each member becomes a field, and the further field pestle holds the whole input."),
	}
}

// literalNames returns the names that a scenario gives for its input and output topics.
func literalNames(v form.Values, a *Application) (list []Names) {
	add := func(prefix, topic, channel string) {
		given := func(key string) string {
			if !v.Has(prefix + key) {
				return ""
			}
			return v.Text(prefix + key)
		}
		n := Names{
			Group: given("group"), Queue: given("queue"), QueueType: given("queue_type"), ExchangeType: given("exchange_type"),
			RoutingKey: given("routing_key"), ContentType: given("content_type"), Subject: given("subject"), Field: given("field"),
		}
		if n != (Names{}) {
			n.Topic, n.Channel = topic, channel
			list = append(list, n)
		}
	}
	if a != nil {
		add("application.", v.Text("workload.topic"), a.Channel)
		for i, e := range a.effects() {
			add("application."+a.effectKey(i)+".", e.Output, OutputChannel)
		}
	}
	return list
}

// checkLiteralNames rejects the names that the target or the way of sending has no use for.
func (s scenario) checkLiteralNames() error {
	a, in := s.Application, s.Target.NamesOf(s.Workload.Topic)
	if err := s.checkOutputNames(); err != nil {
		return err
	}
	for _, k := range nameKeys() {
		name := strings.TrimPrefix(k.Path, "application.")
		if strings.HasPrefix(k.Path, effectsKey) || !s.hasKey(k.Path) {
			continue
		}
		if err := s.checkLiteralName(k.Path, name); err != nil {
			return err
		}
		if a.OwnInputs() && name != "group" && name != "queue" {
			return s.Reject(k.Path, "describes Pestle's own producer, which application.send replaces; remove it")
		}
	}
	var members map[string]json.RawMessage
	switch {
	case in.Group != "" && s.hasKey("application.channel"):
		return s.Reject("application.channel", "is replaced by application.group; remove one of them")
	case in.QueueType != "" && in.Queue == "":
		return s.Reject("application.queue_type", "applies only with application.queue")
	case strings.ContainsAny(in.Subject, "*> "):
		return s.Reject("application.subject", "is %q; Pestle publishes to it, so it cannot have a wildcard or a space", in.Subject)
	case in.Field == everyField && json.Unmarshal(a.Input.Body(workload.ID{Producer: 1, Counter: 1}), &members) != nil:
		return s.Reject("application.input", "must be a JSON object, because application.field is %q", in.Field)
	}
	return nil
}

// checkLiteralName rejects the key at a path, which gives a name of some kind, if nothing has a use for it.
func (s scenario) checkLiteralName(path, name string) error {
	switch t := s.Target; {
	case len(t.NameKeys) == 0:
		return s.Reject(path, "does not apply to %s; use application.channel, or send the inputs with application.send", t.Kind)
	case !slices.Contains(t.NameKeys, name):
		return s.Reject(path, "does not apply to %s, which takes: %s", t.Kind, strings.Join(t.NameKeys, ", "))
	case s.Application.Builtin != "" || s.Workload.HasClientProgram:
		return s.Reject(path, "cannot be used with application.builtin or workload.client.command, which use Pestle's names; remove it")
	case s.Target.Existing:
		return s.Reject(path, "cannot be used with an existing cluster, where it could name your real data; give the service {topic} and {channel}")
	}
	return nil
}

// checkOutputNames is checkLiteralNames for the topics with effects.
func (s scenario) checkOutputNames() error {
	a := s.Application
	readers := map[string]string{s.Target.NamesOf(s.Workload.Topic).Queue: "application.queue, so Pestle would take the service's inputs; name the queue of its outputs"}
	for i, e := range a.effects() {
		at := form.Join(applicationKey, a.effectKey(i))
		for _, k := range nameKeys() {
			name, ofOutput := strings.CutPrefix(k.Path, effectsKey+".")
			path := form.Join(at, name)
			if !ofOutput || !s.hasKey(path) {
				continue
			}
			if err := s.checkLiteralName(path, name); err != nil {
				return err
			}
			if e.Output == "" {
				return s.Reject(path, "applies only with %s.topic", at)
			}
		}
		queue := s.Target.NamesOf(e.Output).Queue
		if queue != "" && readers[queue] != "" {
			return s.Reject(at+".queue", "is also %s", readers[queue])
		}
		readers[queue] = "the queue of the effect " + e.Name + ", so their messages cannot be told apart; remove one of the two"
	}
	return nil
}

// brokerNames lists the topics with effects and the application's channel, each after its scenario key.
func (p Plan) brokerNames() (names [][2]string) {
	a := p.Application
	for i, e := range a.effects() {
		if e.Output != "" {
			names = append(names, [2]string{"application." + a.effectKey(i) + ".topic", e.Output})
		}
	}
	channelKey := "application.channel"
	if p.Target.NamesOf(p.Workload.Topic).Group != "" {
		channelKey = "application.group"
	}
	return append(names, [2]string{channelKey, a.Channel})
}
