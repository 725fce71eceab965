package pestle

import (
	"context"
	"net"
	"net/http"
	"time"

	"pestle/internal/direct"
	"pestle/systems"
	"pestle/systems/internal/secure"
)

var httpClient, patientClient = direct.Client(time.Second), direct.Client(0)

// WithSocket opens an NSQ connection to a node, with TLS if the node requires it, and calls
// use with it. It does nothing if that fails. The connection closes when use returns or ctx
// is done.
func (System) WithSocket(ctx context.Context, n systems.Node, use func(net.Conn)) {
	withSocket(ctx, n, use)
}

// Do sends an HTTP request to a node, with TLS if the node requires it. It gives up after a
// second.
func (System) Do(n systems.Node, r *http.Request) (*http.Response, error) {
	return secure.API(n).Do(httpClient, r)
}

// DoPatiently is like Do, but waits for as long as the request's context allows.
func (System) DoPatiently(n systems.Node, r *http.Request) (*http.Response, error) {
	return secure.API(n).Do(patientClient, r)
}
