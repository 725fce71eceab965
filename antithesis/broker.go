package antithesis

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"pestle/internal/brokerapi"
	"pestle/internal/direct"
	"pestle/internal/wait"
)

const (
	callWithin  = 2 * time.Second        // timeout for one HTTP request
	askEvery    = 200 * time.Millisecond // pause between rounds of requests to the brokers
	setUpWithin = 2 * time.Minute        // timeout for the brokers to respond during setup
)

var web = direct.Client(callWithin)

// api returns a client for the broker at an HTTP address.
func api(broker string) brokerapi.Client { return brokerapi.Client{Address: broker, Send: web.Do} }

// anyBroker sends a POST request to each broker in turn until one succeeds or setUpWithin
// has passed.
func (g *commandEnv) anyBroker(ctx context.Context, path string, query url.Values) error {
	ctx, cancel := context.WithTimeout(ctx, setUpWithin)
	defer cancel()
	for {
		var last error
		for _, broker := range g.HTTP {
			if last = api(broker).Post(ctx, path, query, nil); last == nil {
				return nil
			}
		}
		if ctx.Err() != nil {
			return last
		}
		wait.Sleep(ctx, askEvery)
	}
}

// setUp is the entry point of the workload's container.
func (g *commandEnv) setUp(ctx context.Context) error {
	if err := g.ready(ctx); err != nil {
		return err
	}
	if err := g.assertions.SetupComplete(map[string]any{"brokers": g.TCP}); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// ready waits until every broker responds to /ping.
func (g *commandEnv) ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, setUpWithin)
	defer cancel()
	for _, broker := range g.HTTP {
		for {
			err := api(broker).Get(ctx, "/ping", nil, nil)
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return fmt.Errorf("wait for the brokers: %w; start them, or correct %s", err, VariableHTTP)
			}
			wait.Sleep(ctx, askEvery)
		}
	}
	return nil
}

// makeTopic creates the topic and its channels before any message is published, so that
// each channel receives every message. It runs before any fault.
func (g *commandEnv) makeTopic(ctx context.Context) error {
	if err := g.anyBroker(ctx, "/topic/create", url.Values{"topic": {topic}}); err != nil {
		return fmt.Errorf("create topic %s: %w", topic, err)
	}
	for _, channel := range channels() {
		if err := g.anyBroker(ctx, "/channel/create", url.Values{"topic": {topic}, "channel": {channel}}); err != nil {
			return fmt.Errorf("create channel %s: %w", channel, err)
		}
	}
	return nil
}
