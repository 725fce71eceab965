//go:build linux

package server

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"pestle/faults/agent"
)

// relayTimeout limits a relayed request. It is longer than the delays of a deliberately
// slowed disk, and shorter than the harness's own timeout.
const relayTimeout = 30 * time.Second

// relay makes one HTTP request to the process in the agent's network namespace.
func relay(ctx context.Context, r agent.Relay) (*agent.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(int(r.Port)))
	request, err := http.NewRequestWithContext(ctx, r.Method, "http://"+address+r.Path, strings.NewReader(r.Body))
	if err != nil {
		return nil, fmt.Errorf("relay %s %s: %w", r.Method, r.Path, err)
	}
	// Do not reuse connections: the process may be killed between requests.
	transport := &http.Transport{DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("relay %s %s to %s: %w", r.Method, r.Path, address, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, agent.MaxBody+1))
	if err != nil {
		return nil, fmt.Errorf("relay %s %s: read the response: %w", r.Method, r.Path, err)
	}
	if len(body) > agent.MaxBody {
		return nil, fmt.Errorf("relay %s %s: the response is longer than %d bytes", r.Method, r.Path, agent.MaxBody)
	}
	return &agent.Reply{Status: response.StatusCode, Body: string(body)}, nil
}
