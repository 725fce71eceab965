package app

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"pestle/history"
	"pestle/services"
	"pestle/workload"
)

// This file reads the effects and the dead letters that an application publishes to topics.

const (
	outputInFlight = 100
	outputLease    = 5 * time.Second
)

// link is the connection over which a broker serves a topic.
type link struct{ topic, broker string }

// inTopics returns the effects that are messages.
func (a *App) inTopics() []services.Effect {
	return slices.DeleteFunc(slices.Clone(a.effects), func(e services.Effect) bool { return e.Output == "" })
}

// unreadableTopic returns a topic with effects whose reader has no connection, or "".
func (a *App) unreadableTopic() string {
	links := slices.Collect(maps.Keys(a.reading.links))
	for _, e := range a.inTopics() {
		if !slices.ContainsFunc(links, func(l link) bool { return l.topic == e.Output }) {
			return e.Output
		}
	}
	return ""
}

// readOutput consumes the topic of an effect.
func (a *App) readOutput(ctx context.Context, effect services.Effect) {
	positioned := a.Brokers.PositionsIdentify()
	a.readTopic(ctx, effect.Output, func(e workload.Event) {
		switch e.Kind {
		case workload.EvDelivery:
			a.reading.ledger.Delivered(effect.Name, e.Delivery, positioned && e.Delivery.Position != "")
		case workload.EvConnected:
			a.reading.links[link{effect.Output, e.Target}] = true
		case workload.EvDisconnected:
			delete(a.reading.links, link{effect.Output, e.Target})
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
		Name: history.Harness, Topic: topic, Channel: services.OutputChannel, InFlight: outputInFlight, MsgTimeout: int64(outputLease),
		Committed: true,
	}
	var mu sync.Mutex
	var arrived []workload.Event
	wake := make(chan struct{}, 1)
	client, err := a.Brokers.Subscribe(config, func(e workload.Event) { // must not block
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
