package generatordriver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"syscall"
	"time"

	"pestle/internal/brokerapi"
	"pestle/run/generator"
	"pestle/systems"
)

const (
	// askTimeout exceeds the time for which the generator waits for a response.
	askTimeout = 7 * time.Second
	// pollTimeout limits one poll of the monitor.
	pollTimeout = time.Second
)

// Ask implements generator.World.
func (r *Runner) Ask(broker string, request generator.Request, answered func(generator.Response)) {
	node := r.node(broker)
	go func() {
		response, err := r.exchange(node, request)
		if errors.Is(err, syscall.ECONNREFUSED) {
			response.Status = generator.NotSent
		}
		r.post(func() { answered(response) })
	}()
}

// exchange sends a request and reads its response. It blocks.
func (r *Runner) exchange(n systems.Node, q generator.Request) (generator.Response, error) {
	ctx, cancel := context.WithTimeout(r.ctx, cmp.Or(time.Duration(q.AbandonAfter), askTimeout))
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, q.Method, "http://"+n.Call+q.Target, bytes.NewReader(q.Body))
	if err != nil {
		return generator.Response{Status: generator.NotSent}, err
	}
	request.GetBody = nil // net/http would repeat a request with an idempotency key unnoticed
	for _, h := range q.Header {
		request.Header.Add(h[0], h[1])
	}
	response, err := r.o.Transport.DoPatiently(n, request)
	if err != nil {
		return generator.Response{}, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return generator.Response{}, err
	}
	return generator.Response{Status: response.StatusCode, Body: body}, nil
}

// poll asks all serving brokers for the state of their groups. The callback gets the responses by
// broker name, without those of brokers that did not respond or are quarantined.
func (r *Runner) poll(then func(map[string]brokerapi.Stats)) {
	ctx, cancel := context.WithTimeout(r.ctx, pollTimeout)
	var all sync.WaitGroup
	var mu sync.Mutex
	found := map[string]brokerapi.Stats{}
	for _, name := range r.Brokers() {
		node := r.node(name)
		api := brokerapi.Client{Address: node.Call, Send: func(q *http.Request) (*http.Response, error) { return r.o.Transport.DoPatiently(node, q) }}
		all.Go(func() {
			if s, err := api.Stats(ctx, brokerapi.StatsQuery{Topic: noTopic}); err == nil && s.Quarantine == "" {
				mu.Lock()
				defer mu.Unlock()
				found[name] = s
			}
		})
	}
	go func() {
		defer cancel()
		all.Wait()
		r.post(func() { then(found) })
	}()
}
