package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"pestle/broker/server"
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
		{"add", add, []*fakeNode{ok(), copying, settled}, exitPass,
			"node 4 is a voter in every group\nthe cluster has 3 nodes and tolerates 1 failure\n", "votes in 1 of 3 groups, and has up to 7 messages left to copy", "done"},
		{"add during an election", add, []*fakeNode{{status: 503, answer: `{"message":"READ_ONLY_DEGRADED"}`}, ok(), settled}, exitPass, "is a voter", "", "done"},
		{"the new node is not running", add + " --timeout 1ms", []*fakeNode{ok(), silent}, exitInconclusive, "", "start it with --join", "pending"},
		{"no wait", add + " --no-wait", []*fakeNode{ok(), silent}, exitPass, "the cluster will add node 4", "", "accepted"},
		{"an older release", add, []*fakeNode{{status: 404, answer: `{"message":"NOT_FOUND"}`}}, exitViolation, "", "upgrade the nodes first", "failed"},
		{"remove", "remove 3", []*fakeNode{ok(), leaving, removedItself}, exitPass, "node 3 is removed", "node 3 is leaving", "done"},
		{"refused", "remove 3", []*fakeNode{{status: 409, answer: `{"message":"MAJORITY_AT_RISK","detail":"why"}`}}, exitViolation, "", "MAJORITY_AT_RISK: why", "failed"},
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
