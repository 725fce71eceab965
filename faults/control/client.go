package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"pestle/faults"
	"pestle/faults/disk/powerloss"
)

// Caller sends one HTTP request to a broker's fault-injection port and returns the status
// and body of the response. A nil request means no body. It can connect directly, or relay
// through the agent in the broker's network namespace.
type Caller func(ctx context.Context, method, path string, request []byte) (status int, answer []byte, err error)

// Client calls the fault-injection port of one broker. Calls have no timeout other than
// their context.
type Client struct{ call Caller }

// NewClient returns a client for the fault-injection port at the given host:port.
func NewClient(address string) *Client { return &Client{overHTTP(address)} }

// NewClientOver returns a client that sends its requests through the given function.
func NewClientOver(call Caller) *Client { return &Client{call} }

// Impose injects a disk or clock fault. If it returns nil, the fault is active.
func (c *Client) Impose(ctx context.Context, f faults.Fault, seed uint64) error {
	return c.ask(ctx, http.MethodPost, "/impose", Imposition{f, seed}, &struct{}{})
}

// Lift heals a fault and returns how often it took effect.
func (c *Client) Lift(ctx context.Context, ref int) (bites int64, err error) {
	var answer Lifted
	err = c.ask(ctx, http.MethodPost, "/lift", Lifting{ref}, &answer)
	return answer.Bites, err
}

// PowerLoss rolls the process's files back and blocks its disk forever. The caller must
// then kill the process.
func (c *Client) PowerLoss(ctx context.Context, seed uint64) (powerloss.Loss, error) {
	var answer powerloss.Loss
	err := c.ask(ctx, http.MethodPost, "/power-loss", PowerLoss{seed}, &answer)
	return answer, err
}

// Status returns the process's active faults and the state of its disk and clock.
func (c *Client) Status(ctx context.Context) (Status, error) {
	var answer Status
	err := c.ask(ctx, http.MethodGet, "/status", nil, &answer)
	return answer, err
}

func (c *Client) ask(ctx context.Context, method, path string, request, answer any) error {
	var body []byte
	if request != nil {
		var err error
		if body, err = json.Marshal(request); err != nil {
			return fmt.Errorf("control port: %s %s: %w", method, path, err)
		}
	}
	status, data, err := c.call(ctx, method, path, body)
	if err != nil {
		return fmt.Errorf("control port: %s %s: %w", method, path, err)
	}
	if status != http.StatusOK {
		var refusal Refusal
		if json.Unmarshal(data, &refusal) != nil || refusal.Error == "" {
			refusal.Error = string(data[:min(len(data), 200)])
		}
		return fmt.Errorf("control port: %s %s: status %d: %s", method, path, status, refusal.Error)
	}
	if err := json.Unmarshal(data, answer); err != nil {
		return fmt.Errorf("control port: %s %s: invalid response: %w", method, path, err)
	}
	return nil
}

// transport does not reuse connections, because the broker is frequently killed and
// restarted.
var transport = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// maxAnswer is the maximum size of a response body, in bytes.
const maxAnswer = 1 << 20

func overHTTP(address string) Caller {
	return func(ctx context.Context, method, path string, request []byte) (int, []byte, error) {
		req, err := http.NewRequestWithContext(ctx, method, "http://"+address+path, bytes.NewReader(request))
		if err != nil {
			return 0, nil, err
		}
		resp, err := transport.Do(req)
		if err != nil {
			return 0, nil, fmt.Errorf("%w; start the broker with pestle %s --chaos-address", err, BrokerCommand)
		}
		defer resp.Body.Close()
		data, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
		return resp.StatusCode, data, err
	}
}
