// Package direct makes HTTP clients that ignore HTTP_PROXY.
//
// Brokers run at private addresses that a company's proxy cannot reach, and Go's default
// transport spares only loopback addresses. A proxy would also hide the network faults and
// the connection errors that the harness has to see.
package direct

import (
	"net"
	"net/http"
	"time"
)

// transport has the limits of Go's default transport.
var transport = &http.Transport{
	DialContext:     (&net.Dialer{Timeout: 30 * time.Second}).DialContext,
	MaxIdleConns:    100,
	IdleConnTimeout: 90 * time.Second,
}

// Client returns an HTTP client with the given request timeout. With a timeout of 0, only
// the request's context limits it. All clients share one connection pool.
func Client(timeout time.Duration) *http.Client {
	return &http.Client{Transport: transport, Timeout: timeout}
}
