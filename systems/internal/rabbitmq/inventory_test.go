package rabbitmq

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

func TestMissingQueue(t *testing.T) {
	for name, c := range map[string]struct {
		list, evidence string
		unknown        bool
	}{
		"the original":         {list: `[{"name":"orders.shared","vhost":"/","state":"down","arguments":{"pestle-original":true}}]`},
		"declared again":       {list: `[{"name":"orders.shared","vhost":"/","arguments":{}}]`, evidence: "declared again"},
		"in another vhost":     {list: `[{"name":"orders.shared","vhost":"b","arguments":{"pestle-original":true}}]`, evidence: "queue orders.shared does not exist"},
		"without arguments":    {list: `[{"name":"orders.shared","vhost":"/"}]`, unknown: true},
		"an unreadable answer": {list: `<html>`, unknown: true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.list) }))
		node := systems.Node{Endpoints: systems.Endpoints{Call: server.Listener.Addr().String()}}
		evidence, err := New(target.Target{Kind: "rabbitmq"}).Missing(t.Context(), node, "orders", "shared")
		server.Close()
		if (err != nil) != c.unknown || (evidence == "") != (c.evidence == "") || !strings.Contains(evidence, c.evidence) {
			t.Errorf("%s: evidence %q, error %v; want %q, an error: %t", name, evidence, err, c.evidence, c.unknown)
		}
	}
}

func TestIncompleteErlangIsNamed(t *testing.T) {
	root := t.TempDir()
	for _, step := range []struct {
		library  string
		complete bool
	}{{"kernel-8.5.3", false}, {"crypto-5.1.2", true}} {
		if err := os.MkdirAll(filepath.Join(root, erlang, "lib", step.library), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := checkErlang(root); (err == nil) != step.complete {
			t.Errorf("after adding %s the error is %v", step.library, err)
		}
	}
}
