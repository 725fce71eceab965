package command

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pestle/broker/server"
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
		{"can-stop", []string{`404 {"message":"NOT_FOUND"}`, `401 {"message":"UNAUTHORIZED"}`}, 1, "UNAUTHORIZED"},
		{"can-stop --wait -1s", []string{yes}, 64, "--wait"},
		{"ready", []string{"503 not caught up\n"}, 1, "the node is not ready: not caught up"},
		{"ready --wait 1h --json", []string{"503 not caught up\n", yes}, 0, `"ok":true`},
		{"ready", []string{`404 {"message":"NOT_FOUND"}`, yes}, 0, "the node is ready"},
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

func TestCanStopAsksEveryMemberOfAnOlderRelease(t *testing.T) {
	t.Parallel()
	member := func(id, applied uint64) http.Handler {
		group := server.GroupStatus{Role: "follower", State: "healthy", Term: 2, Lead: 1, Commit: applied, Applied: applied}
		if id == 1 {
			group.Role, group.Peers = "leader", []server.PeerStatus{{Node: 2}, {Node: 3}}
		}
		mux := http.NewServeMux()
		mux.Handle("/can-stop", &fakeNode{status: 404, answer: `{"message":"NOT_FOUND"}`})
		status := answering(t, server.ClusterStatus{Node: id, Health: "OK", Members: []server.MemberStatus{{ID: 1}, {ID: 2}, {ID: 3}}, Groups: []server.GroupStatus{group}})
		mux.HandleFunc("/cluster", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, status.answer) })
		return mux
	}
	second, third := httptest.NewServer(member(2, 50)), httptest.NewServer(member(3, 7))
	defer second.Close()
	defer third.Close()
	for node, want := range map[string]string{"3": "node 3 can be stopped", "2": "node 3 has not caught up", "9": "not a member"} {
		code, out, errors := runCluster(t, member(1, 50), "can-stop", node, "--member-http", second.URL+","+third.URL)
		if (code == 0) != (node == "3") || !strings.Contains(out+errors, want) {
			t.Errorf("node %s: exit code %d with %q, want %q", node, code, out+errors, want)
		}
	}
}
