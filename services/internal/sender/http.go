package sender

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"

	"pestle/history/stream"
	"pestle/internal/curl"
	"pestle/services"
	"pestle/workload"
)

const quotedBytes = 200 // length up to which an outcome quotes the service

// Request addresses one instance. It still has the placeholders of an input.
type Request struct {
	URL     string
	Headers map[string]string
}

// caller sends inputs in HTTP requests.
type caller struct {
	services.SendHTTP
	input     workload.Input
	requests  []Request
	transport curl.Transport

	preparation *curl.Preparation
	prepared    sync.Map // the curl.Answers of each input

	mu      sync.Mutex
	arrived map[workload.ID]int // number of each input's tries that were not refused
}

func newCaller(h services.SendHTTP, in workload.Input, requests []Request, before []curl.Request) *caller {
	c := &caller{SendHTTP: h, input: in, requests: requests, arrived: map[workload.ID]int{}}
	c.preparation = curl.NewPreparation(before, c.transport)
	return c
}

// count changes and returns the number of an input's tries that may have arrived.
func (c *caller) count(id workload.ID, change int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.arrived[id] += change
	return c.arrived[id]
}

// send makes one try. Its result is the id that the service has returned, if the plan asks for one.
func (c *caller) send(ctx context.Context, e workload.Effect) ([]string, error) {
	s := e.Sends[0]
	halfway := (stream.Now() + e.Deadline) / 2
	earlier, err := c.prepare(ctx, s.ID)
	if err != nil {
		return nil, answer{refused, err.Error()}.err()
	}
	// The request would run beside that of the next try, which needs no further preparation.
	if len(c.Before) > 0 && e.Deadline != 0 && stream.Now() > halfway {
		return nil, answer{refused, "the requests before the input have taken most of this try's time"}.err()
	}
	c.count(s.ID, 1)
	a, body := c.try(ctx, s, earlier)
	if a.outcome == refused {
		c.count(s.ID, -1)
	}
	if a.outcome != accepted || c.Returns == "" {
		return nil, a.err()
	}
	returned := curl.Fields(body)[c.Returns]
	if returned == "" || len(returned) > quotedBytes {
		return nil, answer{unknown, "no id in the field " + c.Returns + " of " + a.reason}.err()
	}
	return []string{returned}, nil
}

// fill returns the function that replaces the placeholders of an input.
func (c *caller) fill(id workload.ID) func(string) string {
	return func(text string) string {
		in := c.input
		in.Template = text
		return string(in.Body(id))
	}
}

// prepare returns the answers to the requests before an input. All its tries use the same ones.
func (c *caller) prepare(ctx context.Context, id workload.ID) (curl.Answers, error) {
	if known, found := c.prepared.Load(id); found {
		return known.(curl.Answers), nil
	}
	answers, err := c.preparation.Run(ctx, c.fill(id))
	if err == nil && len(c.Before) > 0 {
		c.prepared.Store(id, answers)
	}
	return answers, err
}

// try sends one request, to the next instance that takes a connection.
func (c *caller) try(ctx context.Context, s workload.Send, earlier curl.Answers) (a answer, body []byte) {
	if c.Method == http.MethodGet {
		s.Body = nil
	}
	for skipped := range c.requests {
		to := c.requests[(int(s.ID.Counter)+s.Try+skipped)%len(c.requests)]
		request, err := curl.Request{Method: c.Method, URL: to.URL, Headers: to.Headers, Body: string(s.Body)}.Build(ctx, c.fill(s.ID), earlier)
		if err != nil {
			c.forget(s.ID)
			return answer{refused, err.Error()}, nil
		}
		response, err := c.transport.RoundTrip(request)
		if failure, ok := errors.AsType[*net.OpError](err); ok && failure.Op == "dial" {
			a = answer{refused, err.Error()}
			continue
		}
		if err != nil {
			return answer{unknown, "no response from " + request.URL.Host + ": " + err.Error()}, nil
		}
		body, _ = io.ReadAll(io.LimitReader(response.Body, curl.MaxResponse)) // the status decides, unless an id is missing
		response.Body.Close()
		if response.StatusCode == http.StatusUnauthorized {
			c.forget(s.ID)
		}
		return answer{c.outcomeOf(response.StatusCode, c.count(s.ID, 0) > 1), "HTTP " + response.Status + " " + string(body)}, body
	}
	return a, nil
}

// forget makes the next try of an input repeat all requests before it.
func (c *caller) forget(id workload.ID) {
	c.preparation.Forget()
	c.prepared.Delete(id)
}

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
