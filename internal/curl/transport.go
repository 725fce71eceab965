package curl

import (
	"crypto/tls"
	"net/http"
)

// insecureKey is the key of a request's context that turns off the check of the certificate.
type insecureKey struct{}

// Transport makes the requests that Build returns. Each has a new connection. A broken idle one would
// make a refusal look unknown, or make the transport repeat the request without a record.
type Transport struct{}

var (
	verifying = &http.Transport{DisableKeepAlives: true}
	trusting  = &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
)

// RoundTrip implements http.RoundTripper.
func (Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Context().Value(insecureKey{}) != nil {
		return trusting.RoundTrip(r)
	}
	return verifying.RoundTrip(r)
}
