package sender

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"pestle/scenarios"
	"pestle/workload"
)

const (
	quotedBytes = 200     // length up to which an outcome quotes the service
	maxResponse = 1 << 20 // bytes of a response that are read, so that the service can finish writing it
)

// Request addresses one instance. It still has the placeholders of an input.
type Request struct {
	URL     string
	Headers map[string]string
}

// caller sends inputs in HTTP requests.
type caller struct {
	scenarios.SendHTTP
	input    workload.Input
	requests []Request
	// Each try has a new connection. A broken idle one would make a refusal look unknown, or
	// make the transport repeat the request without a record.
	transport http.Transport

	mu      sync.Mutex
	arrived map[workload.ID]int // number of each input's tries that were not refused
}

func newCaller(h scenarios.SendHTTP, in workload.Input, requests []Request) *caller {
	return &caller{SendHTTP: h, input: in, requests: requests, transport: http.Transport{DisableKeepAlives: true}, arrived: map[workload.ID]int{}}
}

// count changes and returns the number of an input's tries that may have arrived.
func (c *caller) count(id workload.ID, change int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.arrived[id] += change
	return c.arrived[id]
}

func (c *caller) send(ctx context.Context, e workload.Effect) error {
	s := e.Sends[0]
	c.count(s.ID, 1)
	a := c.try(ctx, s)
	if a.outcome == refused {
		c.count(s.ID, -1)
	}
	return a.err()
}

// try sends one request, to the next instance that takes a connection.
func (c *caller) try(ctx context.Context, s workload.Send) (a answer) {
	for skipped := range c.requests {
		request, err := c.request(ctx, c.requests[(int(s.ID.Counter)+s.Try+skipped)%len(c.requests)], s)
		if err != nil {
			return answer{refused, err.Error()}
		}
		response, err := c.transport.RoundTrip(request)
		if failure, ok := errors.AsType[*net.OpError](err); ok && failure.Op == "dial" {
			a = answer{refused, err.Error()}
			continue
		}
		if err != nil {
			return answer{unknown, "no response from " + request.URL.Host + ": " + err.Error()}
		}
		body, _ := io.ReadAll(io.LimitReader(response.Body, maxResponse)) // the status alone decides
		response.Body.Close()
		return answer{c.outcomeOf(response.StatusCode, c.count(s.ID, 0) > 1), "HTTP " + response.Status + " " + string(body)}
	}
	return a
}

func (c *caller) request(ctx context.Context, to Request, s workload.Send) (*http.Request, error) {
	fill := func(text string) string {
		in := c.input
		in.Template = text
		return string(in.Body(s.ID))
	}
	if c.Method == http.MethodGet {
		s.Body = nil
	}
	r, err := http.NewRequestWithContext(ctx, c.Method, fill(to.URL), bytes.NewReader(s.Body))
	if err != nil {
		return nil, err
	}
	if json.Valid(s.Body) {
		r.Header.Set("Content-Type", "application/json")
	}
	if password, has := r.URL.User.Password(); has {
		r.SetBasicAuth(r.URL.User.Username(), password)
	}
	for name, value := range to.Headers {
		r.Header.Set(name, variable.ReplaceAllStringFunc(fill(value), func(use string) string {
			text := os.Getenv(strings.Trim(use, "${}"))
			if text == "" {
				err = fmt.Errorf("the header %s has the variable %s, which is not set; set it", name, use)
			}
			return text
		}))
	}
	r.Host = cmp.Or(r.Header.Get("Host"), r.Host)
	return r, err
}

var variable = regexp.MustCompile(`\$\{[^}]*\}`)

// outcomeOf returns what a status means. repeated says whether another try may have arrived.
func (c *caller) outcomeOf(status int, repeated bool) string {
	switch {
	case slices.Contains(c.Unknown, status):
		return unknown
	case slices.Contains(c.Refused, status):
		return refused
	case slices.Contains(c.Accepted, status), status/100 == 2, status == http.StatusConflict && repeated:
		return accepted
	case status/100 == 4:
		return refused
	}
	return unknown
}
