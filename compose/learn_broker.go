package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/services"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
	"pestle/workload"
)

// This file publishes and reads messages for pestle init --example.

const brokerWithin = 4 * time.Minute // for a broker to be ready

// lessonBroker is the target of a plan, which may have no nodes.
type lessonBroker struct {
	plan   scenarios.Plan
	nodes  []systems.Node
	system systems.System
}

// openBroker waits until the plan's brokers are ready, and creates the topic of a message unless the
// services come first.
func (h *projectHost) openBroker(ctx context.Context) (*lessonBroker, error) {
	b := &lessonBroker{plan: h.layout.Plan}
	for n := 1; n <= len(b.plan.Target.Running); n++ {
		b.nodes = append(b.nodes, systems.Node{Name: scenarios.BrokerName(n), Number: n, Endpoints: h.Address(n), Auth: b.plan.Target.Auth})
	}
	if len(b.nodes) == 0 {
		return b, nil
	}
	system, err := catalog.Open(b.plan.Target)
	if err != nil {
		return nil, err
	}
	b.system = system
	h.options.Progress("waiting for " + b.plan.Target.Running[0].Service)
	return b, h.whenBrokerServes(ctx, func(ctx context.Context) error {
		if ready, _ := system.Ready(ctx, b.nodes[0]); !ready {
			return fmt.Errorf("the broker %s is not ready", b.plan.Target.Running[0].Service)
		}
		if b.plan.Target.Adopted {
			return nil
		}
		return b.createInput(ctx)
	})
}

// whenBrokerServes repeats a request until it succeeds, or the project has failed.
func (h *projectHost) whenBrokerServes(ctx context.Context, request wait.Check) error {
	return wait.Ready(ctx, wait.Limits{Within: brokerWithin, MinPause: checkEvery, MaxPause: 4 * checkEvery}, func(ctx context.Context) error {
		if err := h.Failure(); err != nil {
			return wait.Final(err)
		}
		return request(ctx)
	})
}

// createInput creates the topic of the example's message, as a run does. It prefers the topic in which
// the services already store the message's subject.
func (b *lessonBroker) createInput(ctx context.Context) error {
	w := &b.plan.Workload
	if b.plan.Demands().OwnInputs {
		return nil
	}
	names := b.plan.Target.NamesOf(w.Topic)
	if own := b.topicWithSubject(ctx, names.Subject); own != "" {
		names.Topic = own
		w.Topic = own
		b.plan.Target.Names = []target.Names{names}
	}
	system, err := catalog.Open(b.plan.Target)
	if err != nil {
		return wait.Final(err)
	}
	return b.create(ctx, system, w.Topic, b.plan.Demands().Channel)
}

// topicWithSubject returns the services' own topic for a subject, or "".
func (b *lessonBroker) topicWithSubject(ctx context.Context, subject string) string {
	router, routes := b.system.(interface {
		TopicWithSubject(context.Context, systems.Node, string) string
	})
	if !routes || subject == "" {
		return ""
	}
	return router.TopicWithSubject(ctx, b.nodes[0], subject)
}

func (b *lessonBroker) create(ctx context.Context, system systems.System, topic, channel string) error {
	err := system.Create(ctx, b.nodes[0], topic, "")
	if err == nil {
		err = system.Create(ctx, b.nodes[0], topic, channel)
	}
	if errors.Is(err, systems.ErrRefused) {
		return wait.Final(err)
	}
	return err
}

func (b *lessonBroker) clientConfig() workload.ClientConfig {
	config := workload.ClientConfig{Name: scenarios.Harness, MsgTimeout: int64(time.Minute)}
	for _, n := range b.nodes {
		config.Brokers = append(config.Brokers, workload.Broker{Name: n.Name, Address: n.TCP})
	}
	return config
}

// Publish implements learn.World.
func (b *lessonBroker) Publish(ctx context.Context, number uint64, body string) error {
	const within = 10 * time.Second
	system, err := catalog.Open(b.plan.Target)
	if err != nil {
		return err
	}
	config := b.clientConfig()
	config.Topic = b.plan.Workload.Topic
	config.Channels = []string{b.plan.Demands().Channel}
	outcomes := make(chan workload.Event, 2) // a late outcome can follow the first
	client, err := system.Connect("", config, func(e workload.Event) {
		if e.Kind == workload.EvAck || e.Kind == workload.EvFail || e.Kind == workload.EvUnknown {
			outcomes <- e
		}
	})
	if err != nil {
		return err
	}
	defer client.Stop()
	send := workload.Send{ID: workload.ID{Producer: 1, Counter: number}, Try: 1, Body: []byte(body)}
	client.Carry(workload.Effect{Kind: workload.FxSend, Topic: config.Topic, Sends: []workload.Send{send}, Deadline: stream.Now() + int64(within)})
	select {
	case e := <-outcomes:
		if e.Kind != workload.EvAck {
			return fmt.Errorf("publish to %s: %s", config.Topic, e.Text)
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

var notInAnyName = regexp.MustCompile(`[^\w-]`)

// Subscribe implements learn.World. A system that routes messages to its topics gets the name as the
// route of a new topic.
func (b *lessonBroker) Subscribe(ctx context.Context, name string) (services.Names, func() []string, error) {
	names := services.Names{Topic: name, Channel: services.OutputChannel}
	t := b.plan.Target
	kind, _ := t.Describe()
	own := "pestle-" + notInAnyName.ReplaceAllString(name, "-")
	switch {
	case slices.Contains(kind.Names, "subject"):
		names.Topic = cmp.Or(b.topicWithSubject(ctx, name), own)
		names.Subject = name
	case slices.Contains(kind.Names, "queue"):
		names.Topic = own
		names.Queue = name
	}
	if names.Topic == b.plan.Workload.Topic {
		return names, nil, fmt.Errorf("%s also holds the inputs", names.Topic)
	}
	if names.Topic != name {
		t.Names = append(slices.Clone(t.Names), target.Names(names))
	}
	system, err := catalog.Open(t)
	if err == nil {
		err = b.create(ctx, system, names.Topic, names.Channel)
	}
	if err != nil {
		return names, nil, err
	}
	config := b.clientConfig()
	config.Topic = names.Topic
	config.Channel = names.Channel
	config.InFlight = 100 // no message is finished
	config.Committed = true
	var mu sync.Mutex
	var bodies []string
	_, err = system.Connect("", config, func(e workload.Event) { // the client ends with the harness
		mu.Lock()
		defer mu.Unlock()
		bodies = append(bodies, string(e.Delivery.Body))
	})
	return names, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(bodies)
	}, err
}
