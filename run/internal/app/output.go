package app

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"

	"pestle/scenarios"
	"pestle/systems"
	"pestle/workload"
)

// This file reads the effects and the dead letters that an application publishes to topics.

const (
	outputInFlight = 100
	outputLease    = 5 * time.Second
)

// outputUnreadable reports whether the effects are in a topic whose reader has no connection.
func (a *App) outputUnreadable() bool { return a.spec.Output != "" && len(a.reading.links) == 0 }

// readOutput consumes the application's output topic.
func (a *App) readOutput(ctx context.Context) {
	topic := a.Plan.OutputTopic()
	positioned := !a.System.Promises().PublisherPositions
	a.readTopic(ctx, topic, func(e workload.Event) {
		switch e.Kind {
		case workload.EvDelivery:
			a.reading.ledger.Delivered(topic, e.Delivery, positioned && e.Delivery.Position != "")
		case workload.EvConnected:
			a.reading.links[e.Target] = true
		case workload.EvDisconnected:
			delete(a.reading.links, e.Target)
		}
	})
}

// readDeadLetters consumes the application's dead-letter topic.
func (a *App) readDeadLetters(ctx context.Context) {
	a.readTopic(ctx, a.spec.DeadLetterTopic(), func(e workload.Event) {
		if e.Kind == workload.EvDelivery {
			a.reading.deadLetters = fmt.Appendf(a.reading.deadLetters, "%s\n", e.Delivery.Body)
		}
	})
}

// readTopic consumes a topic with the system's own client, and calls handle on the main loop.
func (a *App) readTopic(ctx context.Context, topic string, handle func(workload.Event)) {
	config := workload.ClientConfig{
		Name: scenarios.Harness, Topic: topic, Channel: scenarios.OutputChannel, InFlight: outputInFlight, MsgTimeout: int64(outputLease),
		Certificates: systems.CertificateDir(a.Plan.Target, a.site.Dir), Committed: true,
	}
	for _, n := range a.site.Nodes {
		config.Brokers = append(config.Brokers, workload.Broker{Name: n.Name, Address: n.TCP})
	}
	var mu sync.Mutex
	var arrived []workload.Event
	wake := make(chan struct{}, 1)
	client, err := a.System.Connect("", config, func(e workload.Event) { // must not block
		mu.Lock()
		defer mu.Unlock()
		e.Delivery.Body = bytes.Clone(e.Delivery.Body)
		arrived = append(arrived, e)
		select {
		case wake <- struct{}{}:
		default:
		}
	})
	if err != nil {
		a.postWhileOpen(ctx, func() { a.Loop.Check(fmt.Errorf("read the application's topic %s: %w", topic, err)) })
		return
	}
	defer client.Stop()
	for {
		select {
		case <-wake:
		case <-ctx.Done():
			return
		}
		mu.Lock()
		events := arrived
		arrived = nil
		mu.Unlock()
		a.postWhileOpen(ctx, func() {
			for _, e := range events {
				handle(e)
			}
		})
		for _, e := range events {
			if e.Kind == workload.EvDelivery {
				client.Carry(workload.Effect{Kind: workload.FxFinish, Token: e.Delivery.Token})
			}
		}
	}
}
