// Package web asks the nodes of systems under test over HTTP, for answers in JSON.
//
//	var about struct{ Version string }
//	err := web.Get(ctx, node, "/info", nil, &about)
package web

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"pestle/internal/direct"
	"pestle/systems"
)

// callWithin bounds one HTTP call: a node that is paused or gone must not hold
// the run up.
const callWithin = time.Second

// client makes the calls.
var client = direct.Client(callWithin)

// StatusError is an answer that is no success.
type StatusError struct {
	Call, Status, Body string
	Code               int
}

func (e *StatusError) Error() string { return fmt.Sprintf("%s: %s: %.200s", e.Call, e.Status, e.Body) }

// Unwrap tells that what is wrong with the call itself no other node does.
func (e *StatusError) Unwrap() error {
	if e.Code < http.StatusInternalServerError {
		return systems.ErrRefused
	}
	return nil
}

// Get asks a node, and decodes the JSON of its answer into out, if wanted. The
// error is a StatusError when the node answered.
func Get(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	return call(ctx, http.MethodGet, n, path, query, out)
}

// Post has a node do something.
func Post(ctx context.Context, n systems.Node, path string, query map[string]string) error {
	return call(ctx, http.MethodPost, n, path, query, nil)
}

func call(ctx context.Context, method string, n systems.Node, path string, query map[string]string, out any) error {
	const maxAnswer = 16 << 20
	values := url.Values{}
	for key, value := range query {
		values.Set(key, value)
	}
	address, err := url.Parse("http://" + n.Call) // which may begin with a user, "name:password@"
	if err != nil {
		return err
	}
	address.Path, address.RawQuery = path, values.Encode()
	call := method + " " + address.Redacted()
	request, err := http.NewRequestWithContext(ctx, method, address.String(), http.NoBody)
	if err != nil {
		return fmt.Errorf("%s: %w", call, err)
	}
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("%s: read the answer: %w", call, err)
	}
	if answer.StatusCode != http.StatusOK {
		return &StatusError{Call: call, Status: answer.Status, Code: answer.StatusCode, Body: string(body)}
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s: decode the answer: %w", call, err)
	}
	return nil
}
