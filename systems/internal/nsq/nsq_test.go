package nsq

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// Survey reports a topic's backlog only if every nsqd responds.
func TestSurvey(t *testing.T) {
	var nodes []systems.Node
	for depth := 1; depth <= 2; depth++ {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"topics":[{"topic_name":"orders","depth":%d,"channels":[{"channel_name":"shared","depth":10}]}]}`, depth)
		}))
		defer server.Close()
		nodes = append(nodes, systems.Node{Name: fmt.Sprintf("broker-%d", depth), Endpoints: systems.Endpoints{Call: strings.TrimPrefix(server.URL, "http://")}})
	}
	s := System{Target: target.Target{Kind: "nsq", Nodes: 2}}
	if found := s.Survey(t.Context(), nodes, "orders"); found.Left["shared"] != 23 || found.Leader != "" {
		t.Errorf("both say %+v, want 23 left and no leader", found)
	}
	if found := s.Survey(t.Context(), nodes[:1], "orders"); found.Left != nil {
		t.Errorf("one alone says %+v, want nothing", found)
	}
}
