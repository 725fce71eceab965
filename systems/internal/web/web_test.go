package web

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"pestle/systems"
)

func TestCallsIgnoreHTTPProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer proxy.Close()
	broker := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer broker.Close()
	t.Setenv("HTTP_PROXY", proxy.URL)
	t.Setenv("NO_PROXY", "none.test")
	// Go never proxies a loopback address. 0.0.0.0 is not one, and reaches the same listener.
	address := fmt.Sprintf("0.0.0.0:%d", broker.Listener.Addr().(*net.TCPAddr).Port)
	if err := Get(t.Context(), systems.Node{Endpoints: systems.Endpoints{Call: address}}, "/ping", nil, nil); err != nil {
		t.Error(err)
	}
}
