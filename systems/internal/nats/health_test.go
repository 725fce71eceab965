package nats

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"pestle/systems"
)

func TestOnlySideTopicsMayBeUnhealthy(t *testing.T) {
	const side, sideConsumer = "JetStream stream '$G > side-07' is not current", "JetStream consumer '$G > side-12 > a' is not current"
	for _, c := range []struct {
		complaints []string
		ready      bool
	}{
		{[]string{side, sideConsumer}, true},
		{[]string{side, "JetStream stream '$G > orders' is not current"}, false},
		{[]string{"JetStream stream '$G > side-0a1b2c3d-1' is not current"}, false},
		{[]string{"JetStream has not established contact with a meta leader"}, false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var details []any
			for _, complaint := range c.complaints {
				details = append(details, map[string]string{"error": complaint})
			}
			answer := map[string]any{"status": "unavailable", "error": c.complaints[0]}
			if r.URL.Query().Has("details") {
				answer = map[string]any{"status": "error", "errors": details}
			}
			w.WriteHeader(http.StatusServiceUnavailable)
			_ = json.NewEncoder(w).Encode(answer)
		}))
		node := systems.Node{Endpoints: systems.Endpoints{Call: server.URL}}
		if ready, _ := (System{}).Ready(t.Context(), node); ready != c.ready {
			t.Errorf("%q: ready is %v", c.complaints, ready)
		}
		lags, _ := System{}.Lagging(t.Context(), []systems.Node{node}, "side-07")
		if (len(lags) == 1) != (c.complaints[0] == side) {
			t.Errorf("%q: side-07 has the lags %v", c.complaints, lags)
		}
		server.Close()
	}
}
