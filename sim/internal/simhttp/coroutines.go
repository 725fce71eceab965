package simhttp

import (
	"bytes"
	"context"
	"iter"
	"log/slog"
	"net/http"
	"slices"

	"pestle/broker/core"
	"pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/broker/step"
)

// Servers creates the HTTP servers of one run. The zero value is ready to use.
type Servers struct{ open []*api }

// Open returns the HTTP API of a broker process.
func (s *Servers) Open(c Config) Server {
	a := &api{config: c}
	a.handler = server.NewHandler(server.Config{Core: step.Config{Limits: c.Limits}, Clock: a, Log: slog.New(slog.DiscardHandler)}, a)
	s.open = append(slices.DeleteFunc(s.open, func(a *api) bool { return a.closed }), a)
	return a
}

// Close closes the servers that are still open, which releases their coroutines.
func (s *Servers) Close() {
	for _, a := range s.open {
		a.Close()
	}
	s.open = nil
}

// api implements Server, and the server.Loop and server.Clock of its handler.
type api struct {
	config  Config
	handler http.Handler
	waiting []*call
	running *call // the call whose coroutine is running
	closed  bool
}

// call implements Call and http.ResponseWriter.
type call struct {
	api    *api
	resume func() (*step.Request, bool)
	stop   func()
	cancel context.CancelFunc
	yield  func(*step.Request) bool

	asks     *step.Request
	reply    step.Reply
	header   http.Header
	response Response
}

func (a *api) Begin(r Request) Call {
	ctx, cancel := context.WithCancel(context.Background())
	c := &call{api: a, cancel: cancel, header: http.Header{}, response: Response{Status: http.StatusOK}}
	request, err := http.NewRequestWithContext(ctx, r.Method, "http://broker"+r.Target, bytes.NewReader(r.Body))
	if err != nil {
		c.response = Response{Status: http.StatusBadRequest, Body: []byte(err.Error())} // as net/http's server responds
		return c
	}
	for _, h := range r.Header {
		request.Header.Add(h[0], h[1])
	}
	c.resume, c.stop = iter.Pull(func(yield func(*step.Request) bool) {
		c.yield = yield
		a.handler.ServeHTTP(c, request)
	})
	a.waiting = append(a.waiting, c)
	c.Resume(step.Reply{})
	return c
}

func (a *api) Close() {
	a.closed = true
	for _, c := range a.waiting {
		a.running = c
		c.stop()
	}
	a.waiting, a.running, a.config.Core = nil, nil, nil
}

func (a *api) Submit(r step.Request) (step.Reply, bool) {
	c := a.running
	if !c.yield(&r) {
		return step.Reply{}, false
	}
	return c.reply, true
}

func (a *api) Inspect(read func(*core.Core)) { read(a.config.Core) }

func (a *api) Now() step.Time { return a.config.Now() }

func (c *call) Asks() *step.Request { return c.asks }

func (c *call) Resume(reply step.Reply) {
	a := c.api
	c.reply, a.running = reply, c
	c.asks, _ = c.resume()
	if a.running = nil; c.asks == nil {
		a.waiting = slices.DeleteFunc(a.waiting, func(other *call) bool { return other == c })
	}
}

func (c *call) Abandon() bool {
	if c.asks == nil || c.api.closed {
		return false
	}
	c.cancel()
	c.Resume(step.Reply{Code: string(nsq.CodeNoAnswer)})
	return true
}

func (c *call) Response() Response { return c.response }

func (c *call) Header() http.Header { return c.header }

func (c *call) WriteHeader(status int) { c.response.Status = status }

func (c *call) Write(data []byte) (int, error) {
	c.response.Body = append(c.response.Body, data...)
	return len(data), nil
}
