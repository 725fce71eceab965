package antithesis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"pestle/internal/direct"
)

const (
	callWithin  = 2 * time.Second        // timeout for one HTTP request
	askEvery    = 200 * time.Millisecond // pause between rounds of requests to the brokers
	setUpWithin = 2 * time.Minute        // timeout for the brokers to respond during setup
	maxAnswer   = 16 << 20               // size limit of a response body, in bytes
)

var web = direct.Client(callWithin)

// errRefused means that a broker responded with an HTTP status other than 200.
var errRefused = errors.New("request refused")

// call sends one HTTP request to a broker. If out is not nil, it decodes the JSON response
// into it.
func call(ctx context.Context, method, broker, path string, query url.Values, out any) error {
	address := url.URL{Scheme: "http", Host: broker, Path: path, RawQuery: query.Encode()}
	request, err := http.NewRequestWithContext(ctx, method, address.String(), http.NoBody)
	if err != nil {
		return err
	}
	answer, err := web.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("%s %s: read the response: %w", method, address.Redacted(), err)
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %w: %s: %.200s", method, address.Redacted(), errRefused, answer.Status, body)
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s %s: decode the response: %w", method, address.Redacted(), err)
	}
	return nil
}

// anyBroker sends a POST request to each broker in turn until one succeeds or setUpWithin
// has passed.
func (g *commandEnv) anyBroker(ctx context.Context, path string, query url.Values) error {
	ctx, cancel := context.WithTimeout(ctx, setUpWithin)
	defer cancel()
	for {
		var last error
		for _, broker := range g.HTTP {
			if last = call(ctx, http.MethodPost, broker, path, query, nil); last == nil {
				return nil
			}
		}
		if ctx.Err() != nil {
			return last
		}
		pause(ctx, askEvery)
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
			err := call(ctx, http.MethodGet, broker, "/ping", nil, nil)
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return fmt.Errorf("wait for the brokers: %w; start them, or correct %s", err, VariableHTTP)
			}
			pause(ctx, askEvery)
		}
	}
	return nil
}

// makeTopic creates the topic and its channels before any message is published, so that
// each channel receives every message. It runs before any fault, and signals that setup is
// complete if that has not been signalled yet.
func (g *commandEnv) makeTopic(ctx context.Context) error {
	if err := g.anyBroker(ctx, "/topic/create", url.Values{"topic": {topic}}); err != nil {
		return fmt.Errorf("create topic %s: %w", topic, err)
	}
	for _, channel := range channels() {
		if err := g.anyBroker(ctx, "/channel/create", url.Values{"topic": {topic}, "channel": {channel}}); err != nil {
			return fmt.Errorf("create channel %s: %w", channel, err)
		}
	}
	return g.assertions.SetupComplete(map[string]any{"topic": topic, "channels": channels()})
}
