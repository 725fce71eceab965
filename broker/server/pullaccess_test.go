package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"pestle/broker/internal/access"
)

const longPull = "POST /channel/pull" + ofChannel + "&wait=20s&lease=15m"

// switchedHook is an AUTH hook that lets everybody subscribe for a second, unless it is set to fail.
type switchedHook struct {
	status   atomic.Int32 // of the failure; 0 for none
	failures atomic.Int32
}

func (h *switchedHook) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if status := h.status.Load(); status != 0 {
		h.failures.Add(1)
		w.WriteHeader(int(status))
		return
	}
	fmt.Fprint(w, `{"ttl": 1, "identity": "bob", "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["subscribe"]}]}`)
}

func startWithHook(t *testing.T, lines ...string) (*guarded, *switchedHook) {
	t.Helper()
	hook := &switchedHook{}
	server := httptest.NewServer(hook)
	t.Cleanup(server.Close)
	return startGuarded(t, func(_ *Config, rules *access.Config) { rules.Hook.Addresses = []string{server.URL} }, lines...), hook
}

func TestPullsAndLeasesOutlastAnOutageOfTheHook(t *testing.T) {
	t.Parallel()
	g, hook := startWithHook(t)
	g.want("root", "POST /pub?topic=t", "held", "200")
	g.want("worker", longPull, "", `"held"`)
	waiting := make(chan string, 1)
	go func() { waiting <- g.as("worker", longPull+"&max=6", "", "User-Agent", "another worker") }()
	g.until("GET /stats?format=json", "", `"ready_count":6`)

	hook.status.Store(http.StatusInternalServerError)
	pollUntil(t, "the hook is asked again, or the pull ends", func() bool { return hook.failures.Load() > 1 || len(waiting) > 0 })
	g.want("root", "POST /pub?topic=t", "later", "200")
	if got := <-waiting; !strings.Contains(got, `"later"`) {
		t.Fatalf("the waiting pull got %s", got)
	}
	g.want("root", "POST /channel/pull"+ofChannel+"&wait=0", "", `200 {"messages":[]}`)

	hook.status.Store(http.StatusForbidden)
	g.pullOne(t, "t") // a refusal after the outage ends the leases
}

func TestAnOutageOfTheHookDoesNotSaveARevokedToken(t *testing.T) {
	t.Parallel()
	g, hook := startWithHook(t, "worker=subscribe:t")
	hook.status.Store(http.StatusInternalServerError)
	g.want("root", "POST /pub?topic=t", "held", "200")
	g.want("worker", longPull, "", `"held"`)
	g.write()
	g.want("root", longPull, "", `"held"`)
}
