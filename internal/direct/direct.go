// Package direct makes HTTP clients that ignore HTTP_PROXY.
//
// Brokers run at private addresses that a company's proxy cannot reach, and Go's default
// transport spares only loopback addresses. A proxy would also hide the network faults and
// the connection errors that the harness has to see.
package direct

import (
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

var transport = Transport(nil)

// Transport returns a new connection pool with the limits of Go's default transport. It uses
// cfg, which may be nil, for HTTPS.
func Transport(cfg *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext:         (&net.Dialer{Timeout: 30 * time.Second}).DialContext,
		TLSClientConfig:     cfg,
		TLSHandshakeTimeout: 10 * time.Second,
		MaxIdleConns:        100,
		IdleConnTimeout:     90 * time.Second,
	}
}

// Client returns an HTTP client with the given request timeout. With a timeout of 0, only
// the request's context limits it. All clients share one connection pool.
func Client(timeout time.Duration) *http.Client {
	return &http.Client{Transport: transport, Timeout: timeout}
}
