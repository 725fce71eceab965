//det:ring0

package scenarios

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/systems/target"
	"pestle/workload"
)

// This file handles the literal names with which an application reaches its topics.

// OutputChannel is the channel on which the harness reads an application's output topic.
const OutputChannel = "pestle"

const maxLiteralName = 249 // Kafka's limit, and just below AMQP's

const declaredByKey, declaredByService = "application.declared_by", "service"

func declaredByKeyOf() form.Key {
	return form.Key{
		Path: declaredByKey, Shape: form.Choice, Choices: []string{"pestle", declaredByService}, Default: "pestle",
		About: "Who creates the topics and queues first. With service, Pestle starts the application, waits 30s, and creates only what is missing. Choose that if the service declares a NATS stream or a RabbitMQ queue with its own settings.",
	}
}

func nameKeys() []form.Key {
	text := func(name, about string) form.Key {
		return form.Key{Path: "application." + name, Shape: form.Text, Hi: maxLiteralName, About: about}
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
func literalNames(v form.Values, a *Application) (list []target.Names) {
	add := func(prefix, topic, channel string) {
		given := func(key string) string {
			if !v.Has(prefix + key) {
				return ""
			}
			return v.Text(prefix + key)
		}
		n := target.Names{
			Group: given("group"), Queue: given("queue"), QueueType: given("queue_type"), ExchangeType: given("exchange_type"),
			RoutingKey: given("routing_key"), ContentType: given("content_type"), Subject: given("subject"), Field: given("field"),
		}
		if n != (target.Names{}) {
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
func (s Scenario) checkLiteralNames() error {
	a, in := s.most.Application, s.Target.NamesOf(s.most.Topic)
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
			return s.contradiction(k.Path, "describes Pestle's own producer, which application.send replaces; remove it")
		}
	}
	var members map[string]json.RawMessage
	switch {
	case in.Group != "" && s.hasKey("application.channel"):
		return s.contradiction("application.channel", "is replaced by application.group; remove one of them")
	case in.QueueType != "" && in.Queue == "":
		return s.contradiction("application.queue_type", "applies only with application.queue")
	case strings.ContainsAny(in.Subject, "*> "):
		return s.contradiction("application.subject", "is %q; Pestle publishes to it, so it cannot have a wildcard or a space", in.Subject)
	case in.Field == target.EveryField && json.Unmarshal(a.Input.Body(workload.ID{Producer: 1, Counter: 1}), &members) != nil:
		return s.contradiction("application.input", "must be a JSON object, because application.field is %q", in.Field)
	}
	return nil
}

// checkLiteralName rejects the key at a path, which gives a name of some kind, if nothing has a use for it.
func (s Scenario) checkLiteralName(path, name string) error {
	switch kind, _ := s.Target.Describe(); {
	case len(kind.Names) == 0:
		return s.contradiction(path, "does not apply to %s; use application.channel, or send the inputs with application.send", kind.Name)
	case !slices.Contains(kind.Names, name):
		return s.contradiction(path, "does not apply to %s, which takes: %s", kind.Name, strings.Join(kind.Names, ", "))
	case s.most.Application.Builtin != "" || s.most.Client == target.ByCommand:
		return s.contradiction(path, "cannot be used with application.builtin or workload.client.command, which use Pestle's names; remove it")
	case s.Target.Existing():
		return s.contradiction(path, "cannot be used with an existing cluster, where it could name your real data; give the service {topic} and {channel}")
	}
	return nil
}

// checkOutputNames is checkLiteralNames for the topics with effects.
func (s Scenario) checkOutputNames() error {
	a := s.most.Application
	readers := map[string]string{s.Target.NamesOf(s.most.Topic).Queue: "application.queue, so Pestle would take the service's inputs; name the queue of its outputs"}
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
				return s.contradiction(path, "applies only with %s.topic", at)
			}
		}
		queue := s.Target.NamesOf(e.Output).Queue
		if queue != "" && readers[queue] != "" {
			return s.contradiction(at+".queue", "is also %s", readers[queue])
		}
		readers[queue] = "the queue of the effect " + e.Name + ", so their messages cannot be told apart; remove one of the two"
	}
	return nil
}

// invalidName returns the scenario key of a topic or group whose name the target does not take,
// and a clause that says why.
func (w Workload) invalidName(t Target) (key, why string) {
	names, punctuation, longest := [][2]string{{"workload.topic", w.Topic}}, "._-", maxName
	kind, _ := t.Describe()
	if a := w.Application; a != nil {
		for i, e := range a.effects() {
			if e.Output != "" {
				names = append(names, [2]string{"application." + a.effectKey(i) + ".topic", e.Output})
			}
		}
		channelKey := "application.channel"
		if t.NamesOf(w.Topic).Group != "" {
			channelKey = "application.group"
		}
		names = append(names, [2]string{channelKey, a.Channel})
		if kind.Punctuation != "" && !t.Existing() {
			punctuation, longest = kind.Punctuation, maxLiteralName
		}
	}
	foreign := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune(punctuation, r)
	}
	for _, n := range names {
		if n[1] != "" && len(n[1]) <= longest && !strings.ContainsFunc(n[1], foreign) {
			continue
		}
		marks := strings.Split(punctuation, "")
		why = fmt.Sprintf("is %.64q; write 1 to %d letters, digits, '%s' and '%s'", n[1], longest, strings.Join(marks[:len(marks)-1], "', '"), marks[len(marks)-1])
		if w.Application != nil && slices.Contains(kind.Names, "subject") {
			why += "; write a subject in application.subject or application.effects.subject"
		}
		return n[0], why
	}
	return "", ""
}
