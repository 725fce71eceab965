package command

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"pestle/internal/testport"
)

// inTurn responds with each answer once, and then repeats the last. An answer is a status, a space
// and a body.
func inTurn(answers ...string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var status int
		_, _ = fmt.Sscan(answers[0], &status)
		w.WriteHeader(status)
		fmt.Fprint(w, answers[0][4:])
		answers = answers[min(1, len(answers)-1):]
	})
}

func TestProbesSucceedOnlyOnAYes(t *testing.T) {
	t.Parallel()
	const behind, yes = `503 {"message":"MAJORITY_AT_RISK","detail":"node 3 has not caught up"}`, "200 OK\n"
	for _, test := range []struct {
		args    string
		answers []string
		code    int
		output  string
	}{
		{"can-stop", []string{yes}, 0, "the node can be stopped"},
		{"can-stop 2", []string{behind, yes}, 1, "node 2 cannot be stopped now: node 3 has not caught up"},
		{"can-stop --json", []string{behind}, 1, `{"command":"can-stop","ok":false,`},
		{"can-stop --wait 1h", []string{behind, `401 {"message":"UNAUTHORIZED"}`, "200 <html>", yes}, 0, "waiting: node 3 has not caught up"},
		{"can-stop --wait 1ms", []string{behind}, 1, "has not caught up"},
		{"can-stop --wait 1h", []string{`409 {"message":"NO_SPARE_NODE","detail":"all are needed"}`, yes}, 1, "all are needed"},
		{"can-stop", []string{"200 <html>"}, 2, "not what a broker sends"},
		{"can-stop --wait -1s", []string{yes}, 64, "--wait"},
		{"ready", []string{"503 not caught up\n"}, 1, "the node is not ready: not caught up"},
		{"ready --wait 1h --json", []string{"503 not caught up\n", yes}, 0, `"ok":true`},
	} {
		code, out, errors := runCluster(t, inTurn(test.answers...), strings.Fields(test.args)...)
		if code != test.code || !strings.Contains(out+errors, test.output) {
			t.Errorf("%s after %q: exit code %d with %q, want %d with %q", test.args, test.answers, code, out+errors, test.code, test.output)
		}
	}
}

func TestProbesDoNotSuggestAnotherNode(t *testing.T) {
	t.Parallel()
	code, _, errors := runCluster(t, inTurn("200 OK\n"), "ready", "--http", testport.Address(t))
	if code != 2 || !strings.Contains(errors, "the node is not ready: cannot reach the node: ") {
		t.Errorf("exit code %d with %q", code, errors)
	}
}
