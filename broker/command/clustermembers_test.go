package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"pestle/broker/server"
	"pestle/internal/cli"
)

// scriptedNode responds to requests with the given fakeNodes in turn, and repeats the last.
type scriptedNode struct {
	script []*fakeNode
	next   int
}

func (n *scriptedNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.script[min(n.next, len(n.script)-1)].ServeHTTP(w, r)
	n.next++
}

func TestClusterAddAndRemoveWaitForTheChange(t *testing.T) {
	t.Parallel()
	status := func(set func(*server.ClusterStatus)) *fakeNode {
		st := threeNodes()
		set(&st)
		return answering(t, st)
	}
	ok := func() *fakeNode { return &fakeNode{status: 200, answer: "OK"} }
	settled := status(func(*server.ClusterStatus) {})
	copying := status(func(st *server.ClusterStatus) {
		st.Joining = []server.JoiningStatus{{Node: 4, Reachable: true, Voting: 1, Pending: 7}}
	})
	silent := status(func(st *server.ClusterStatus) { st.Joining = []server.JoiningStatus{{Node: 4}} })
	leaving := status(func(st *server.ClusterStatus) { st.Leaving = []uint64{3} })
	removedItself := status(func(st *server.ClusterStatus) { st.Removed, st.Quarantine = []uint64{3}, "removed" })
	const add = "add 4 --address d:1"
	for _, test := range []struct {
		name, args    string
		script        []*fakeNode
		code          int
		out, progress string
		status        string // in the JSON result
	}{
		{"add", add, []*fakeNode{ok(), copying, settled}, cli.ExitPass,
			"node 4 is a voter in every group\nthe cluster has 3 nodes and tolerates 1 failure\n", "votes in 1 of 3 groups, and has up to 7 messages left to copy", "done"},
		{"add during an election", add, []*fakeNode{{status: 503, answer: `{"message":"READ_ONLY_DEGRADED"}`}, ok(), settled}, cli.ExitPass, "is a voter", "", "done"},
		{"the new node is not running", add + " --timeout 1ms", []*fakeNode{ok(), silent}, cli.ExitInconclusive, "", "start it with --join", "pending"},
		{"another node is still joining", add, []*fakeNode{ok(), status(func(st *server.ClusterStatus) {
			st.Members, st.Joining = append(st.Members, server.MemberStatus{ID: 5}, server.MemberStatus{ID: 6}), []server.JoiningStatus{{Node: 5}, {Node: 6}}
		})}, cli.ExitPass, "the cluster has 3 nodes and tolerates 1 failure, not counting 2 nodes still joining", "", "done"},
		{"no wait", add + " --no-wait", []*fakeNode{ok(), silent}, cli.ExitPass, "the cluster will add node 4", "", "accepted"},
		{"remove", "remove 3", []*fakeNode{ok(), leaving, removedItself}, cli.ExitPass, "node 3 is removed", "node 3 is leaving", "done"},
		{"refused", "remove 3", []*fakeNode{{status: 409, answer: `{"message":"MAJORITY_AT_RISK","detail":"why"}`}}, cli.ExitViolation, "", "MAJORITY_AT_RISK: why", "failed"},
	} {
		t.Run(test.name, func(t *testing.T) {
			args := strings.Fields(test.args)
			code, out, progress := runCluster(t, &scriptedNode{script: test.script}, args...)
			if code != test.code || !strings.Contains(out, test.out) || !strings.Contains(progress, test.progress) {
				t.Errorf("code %d, output %q, standard error %q", code, out, progress)
			}
			if want := map[string]string{"add": "POST /cluster/add?address=d%3A1&node=4", "remove": "POST /cluster/remove?node=3"}[args[0]]; test.script[0].asked != want {
				t.Errorf("the request is %q, want %q", test.script[0].asked, want)
			}
			code, out, _ = runCluster(t, &scriptedNode{script: test.script}, append(args, "--json")...)
			var result changeResult
			if err := json.Unmarshal([]byte(out), &result); err != nil || code != test.code || result.Status != test.status || result.Command != args[0] || fmt.Sprint(result.Node) != args[1] {
				t.Errorf("with --json: code %d, output %q", code, out)
			}
		})
	}
}

// The cluster records the address that a node announces, which may be the IP address of the
// host name in the command.
func TestClusterAddIsRepeatedWithAHostName(t *testing.T) {
	st := threeNodes()
	st.Members[len(st.Members)-1].Address = "127.0.0.1:4160"
	for address, want := range map[string]int{"localhost:4160": cli.ExitPass, "localhost:4161": cli.ExitViolation, "127.0.0.2:4160": cli.ExitViolation} {
		script := []*fakeNode{{status: 409, answer: `{"message":"NODE_ID_USED"}`}, answering(t, st)}
		if code, out, progress := runCluster(t, &scriptedNode{script: script}, "add", "4", "--address", address); code != want {
			t.Errorf("%s: code %d, want %d; output %q, standard error %q", address, code, want, out, progress)
		}
	}
}
