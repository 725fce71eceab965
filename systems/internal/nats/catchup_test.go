package nats

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// serving starts one fake server for each list of streams, which is given as in /jsz.
func serving(t *testing.T, streams ...string) (nodes []systems.Node) {
	for i, list := range streams {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"now":"2026-01-01T00:01:00Z","meta_cluster":{"leader":"broker-1"},"account_details":[{"stream_detail":[%s]}]}`, list)
		}))
		t.Cleanup(server.Close)
		nodes = append(nodes, systems.Node{Name: fmt.Sprintf("broker-%d", i+1), Endpoints: systems.Endpoints{Call: server.Listener.Addr().String()}})
	}
	return nodes
}

// replicaAt returns a replica of a stream that broker-1 leads and that should have three.
func replicaAt(name string, last int, peers string) string {
	return fmt.Sprintf(`{"name":%q,"config":{"num_replicas":3},"state":{"last_seq":%d},"cluster":{"leader":"broker-1","replicas":[%s]},
		"consumer_detail":[{"name":"all","cluster":{"leader":"broker-1"},"num_pending":2}]}`, name, last, peers)
}

func TestLagging(t *testing.T) {
	const second = `{"name":"broker-2","current":true}`
	for name, c := range map[string]struct{ peer, replica, want string }{
		"a current replica":       {`,{"name":"broker-3","current":true}`, replicaAt("orders", 9, ""), ""},
		"entries in transit":      {`,{"name":"broker-3","active":1000,"lag":2}`, replicaAt("orders", 9, ""), ""},
		"an offline replica":      {`,{"name":"broker-3","offline":true}`, replicaAt("orders", 9, ""), "is offline"},
		"a silent replica":        {`,{"name":"broker-3"}`, replicaAt("orders", 9, ""), "does not respond"},
		"a long Raft backlog":     {`,{"name":"broker-3","active":1000,"lag":900}`, replicaAt("orders", 9, ""), "900 log entries behind"},
		"missing messages":        {`,{"name":"broker-3","current":true}`, replicaAt("orders", 5, ""), "ends at sequence 5, and the leader's at 9"},
		"messages of an old life": {`,{"name":"broker-3","current":true}`, replicaAt("orders", 70, ""), "ends at sequence 70"},
		"a missing stream":        {`,{"name":"broker-3","current":true}`, "", "has no replica"},
		"too few replicas":        {"", "", "has 2 of 3 replicas"},
	} {
		nodes := serving(t, replicaAt("orders", 9, second+c.peer), replicaAt("orders", 9, ""), c.replica)
		lags, err := System{Target: target.Target{Kind: "nats", Nodes: 3}}.Lagging(t.Context(), nodes, "orders")
		if err != nil || len(lags) != min(1, len(c.want)) || len(lags) > 0 && !strings.Contains(lags[0].Detail, c.want) {
			t.Errorf("%s: Lagging returns %v, %v; want %q", name, lags, err, c.want)
		}
	}
}

func TestAFollowerMayTrailOnlyWhileProducersPublish(t *testing.T) {
	const peers = `{"name":"broker-2","current":true},{"name":"broker-3","current":true}`
	for _, c := range []struct {
		published, stored string // the times of the leader's and the follower's last message
		last, lags        int
	}{{"00:00:59", "00:00:58", 495, 0}, {"00:00:59", "00:00:58", 400, 1}, {"00:00:30", "00:00:29", 495, 1}, {"00:00:59", "00:00:50", 495, 1}} {
		leader := strings.Replace(replicaAt("orders", 500, peers), `"last_seq"`, `"last_ts":"2026-01-01T`+c.published+`Z","last_seq"`, 1)
		follower := strings.Replace(replicaAt("orders", c.last, ""), `"last_seq"`, `"last_ts":"2026-01-01T`+c.stored+`Z","last_seq"`, 1)
		nodes := serving(t, leader, replicaAt("orders", 500, ""), follower)
		lags, err := System{Target: target.Target{Kind: "nats", Nodes: 3}}.Lagging(t.Context(), nodes, "orders")
		if err != nil || len(lags) != c.lags {
			t.Errorf("%+v: Lagging returns %v, %v", c, lags, err)
		}
	}
}

// Messages that a stream has yet to copy from its source are part of the backlog. Otherwise
// the checker would report them as lost.
func TestSurveyCountsUncopiedMessages(t *testing.T) {
	s := System{Target: target.Target{Kind: "nats", Nodes: 3, Settings: map[string]string{"source": "limits"}}}
	nodes := serving(t, replicaAt("orders", 4, "")+","+replicaAt("orders-source", 9, ""))
	if left := s.Survey(t.Context(), nodes, "orders").Left["all"]; left != 2+5 {
		t.Errorf("the backlog is %d, want 2 pending and 5 uncopied messages", left)
	}
}
