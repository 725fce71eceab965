// Package web calls the HTTP APIs of the nodes under test and decodes their JSON responses.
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
	"pestle/systems/internal/secure"
)

// callTimeout limits one HTTP call, so that a paused or dead node cannot stall the run.
const callTimeout = time.Second

// patientTimeout limits a call whose response is worth a longer wait.
const patientTimeout = 5 * time.Second

var quick, patient = direct.Client(callTimeout), direct.Client(patientTimeout)

// StatusError is an HTTP response with a status other than 200 OK.
type StatusError struct {
	Call, Status, Body string
	Code               int
}

func (e *StatusError) Error() string { return fmt.Sprintf("%s: %s: %.200s", e.Call, e.Status, e.Body) }

// Unwrap returns systems.ErrRefused for a status below 500: the request itself is wrong, so
// retrying on another node cannot help.
func (e *StatusError) Unwrap() error {
	if e.Code < http.StatusInternalServerError {
		return systems.ErrRefused
	}
	return nil
}

// Get sends a GET request to a node and decodes the JSON response into out, unless out is
// nil. It returns a StatusError if the status is not 200 OK.
func Get(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	return call(ctx, quick, http.MethodGet, n, path, query, out)
}

// GetPatiently is Get for a caller that must not mistake a busy node for an absent one.
func GetPatiently(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	return call(ctx, patient, http.MethodGet, n, path, query, out)
}

// Post sends a POST request to a node and discards the response body.
func Post(ctx context.Context, n systems.Node, path string, query map[string]string) error {
	return call(ctx, quick, http.MethodPost, n, path, query, nil)
}

func call(ctx context.Context, client *http.Client, method string, n systems.Node, path string, query map[string]string, out any) error {
	const maxAnswer = 16 << 20
	values := url.Values{}
	for key, value := range query {
		values.Set(key, value)
	}
	address, err := url.Parse("http://" + n.Call) // n.Call may start with "user:password@"
	if err != nil {
		return err
	}
	address.Path, address.RawQuery = path, values.Encode()
	call := method + " " + address.Redacted()
	request, err := http.NewRequestWithContext(ctx, method, address.String(), http.NoBody)
	if err != nil {
		return fmt.Errorf("%s: %w", call, err)
	}
	answer, err := secure.Do(client, request, n.Certificates)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("%s: read the response: %w", call, err)
	}
	if answer.StatusCode != http.StatusOK {
		return &StatusError{Call: call, Status: answer.Status, Code: answer.StatusCode, Body: string(body)}
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s: decode the response: %w", call, err)
	}
	return nil
}
