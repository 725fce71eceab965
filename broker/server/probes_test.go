package server

import (
	"strings"
	"testing"
)

func TestProbesOfACluster(t *testing.T) {
	t.Parallel()
	nodes := spawnThree(t)
	want := func(path string, status int, text string) {
		t.Helper()
		if got, answer := nodes[0].ask("GET", path, ""); got != status || !strings.Contains(answer, text) {
			t.Errorf("GET /%s: %d %q, want %d with %q", path, got, answer, status, text)
		}
	}
	nodes[0].waitFor(t, "can-stop", "OK\n")
	want("can-stop?node=9", 404, "UNKNOWN_NODE")
	want("can-stop?node=x", 400, "INVALID_ARG_NODE")

	nodes[2].kill()
	want("can-stop", 503, "MAJORITY_AT_RISK")
	nodes[0].waitFor(t, "can-stop?node=3", "OK\n")
	nodes[0].waitFor(t, "readyz", "OK\n")

	nodes[1].kill()
	nodes[0].waitFor(t, "readyz", "this node cannot reach a majority of group 0\n")
	want("livez", 200, "OK")
	want("metrics", 200, `pestle_refusing_publishes{reason="no_majority"} 1`)
}
