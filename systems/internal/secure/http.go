package secure

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"

	"pestle/internal/direct"
)

// transports holds the pool of HTTPS connections of each Endpoint.
var transports sync.Map

// Do sends a request with client, and adds the endpoint's login. If the endpoint has TLS, it uses
// HTTPS, whatever the scheme of the request's URL is. Monitoring ports often have no TLS, so a
// request with neither credentials nor a body falls back to plaintext.
func (e Endpoint) Do(client *http.Client, request *http.Request) (*http.Response, error) {
	token, err := e.Token()
	if err != nil {
		return nil, err
	}
	password, err := e.Password()
	if err != nil {
		return nil, err
	}
	request = request.Clone(request.Context())
	if password != "" {
		request.SetBasicAuth(e.User, password)
	} else if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	if !e.UsesTLS() || e.PlainHTTP {
		return client.Do(request)
	}
	secured := request.Clone(request.Context())
	secured.URL.Scheme = "https"
	response, err := (&http.Client{Transport: e.transport(), Timeout: client.Timeout}).Do(secured)
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain && request.Header.Get("Authorization") == "" && (request.Body == nil || request.Body == http.NoBody) {
		return client.Do(request)
	}
	return response, err
}

func (e Endpoint) transport() *http.Transport {
	fresh := direct.Transport(nil)
	fresh.DialTLSContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return e.DialWithin(ctx, handshakeTimeout) }
	pool, _ := transports.LoadOrStore(e, fresh)
	return pool.(*http.Transport)
}
