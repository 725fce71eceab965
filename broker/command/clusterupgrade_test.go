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

// statusAt returns the status of node 1 in a cluster at the given feature level. Each
// member is a pair: the highest level that it supports, and the level that it has prepared
// for.
func statusAt(level int, members ...[2]int) server.ClusterStatus {
	st := server.ClusterStatus{Node: 1, Level: level}
	for i, m := range members {
		st.Members = append(st.Members, server.MemberStatus{ID: uint64(i + 1), SupportedLevel: m[0], PreparedLevel: m[1]})
	}
	return st
}

// upgradingNode is a fake node whose status changes once it gets an upgrade request. If the
// refusal field is set, it rejects the request with that text.
type upgradingNode struct {
	before, after server.ClusterStatus
	refusal       string
	asked         bool
}

func (n *upgradingNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Method+r.URL.Path == "POST/cluster/upgrade" && n.refusal != "":
		w.WriteHeader(http.StatusConflict)
		fmt.Fprintf(w, `{"message":"UPGRADE_BLOCKED","detail":%q}`, n.refusal)
	case r.Method+r.URL.Path == "POST/cluster/upgrade":
		n.asked = true
	case n.asked:
		_ = json.NewEncoder(w).Encode(n.after) // the command would report a broken response
	default:
		_ = json.NewEncoder(w).Encode(n.before)
	}
}

func TestClusterUpgrade(t *testing.T) {
	ready, done := statusAt(1, [2]int{2, 1}, [2]int{2, 1}), statusAt(2, [2]int{2, 2}, [2]int{2, 2})
	for _, test := range []struct {
		name string
		node upgradingNode
		code int
		want string
	}{
		{"raised", upgradingNode{before: ready, after: done}, cli.ExitPass, "now at feature level 2 (was 1)"},
		{"repeated", upgradingNode{before: done}, cli.ExitPass, "already at feature level 2"},
		{"blocked", upgradingNode{before: ready, refusal: "node 2 is not reachable"}, cli.ExitViolation, "node 2 is not reachable"},
		{"stuck", upgradingNode{before: ready, after: statusAt(1, [2]int{2, 2}, [2]int{1, 1})}, cli.ExitViolation, "still waiting for node 2 to record"},
		{"forgotten node", upgradingNode{before: statusAt(3, [2]int{3, 3}, [2]int{4, 3})}, cli.ExitViolation, "node 2 supports level 4"},
		{"not a member", upgradingNode{before: statusAt(1, [2]int{})}, cli.ExitViolation, "is not a member"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			node := test.node
			if code, out, errors := runCluster(t, &node, "upgrade", "--timeout", "1ns"); code != test.code || !strings.Contains(out+errors, test.want) {
				t.Errorf("got code %d, %s%s\nwant code %d and %q", code, out, errors, test.code, test.want)
			}
			code, out, _ := runCluster(t, &test.node, "upgrade", "--timeout", "1ns", "--json")
			var result upgradeResult
			if err := json.Unmarshal([]byte(out), &result); err != nil || code != test.code || result.Done != (code == cli.ExitPass) || result.Done != (result.Error == "") {
				t.Errorf("with --json: code %d, %s%v", code, out, err)
			}
		})
	}
}

func TestLevelSummary(t *testing.T) {
	for want, st := range map[string]server.ClusterStatus{
		"feature level 1; every node supports level 2":           statusAt(1, [2]int{2, 1}, [2]int{2, 1}),
		"feature level 1; the upgrade to level 2 is in progress": statusAt(1, [2]int{2, 2}, [2]int{1, 1}),
		"feature level 2; this node was removed":                 {Node: 3, Level: 2, Removed: []uint64{3}},
		"feature level 2; node 2 is ignored":                     statusAt(2, [2]int{2, 2}, [2]int{1, 1}),
	} {
		if got := levelSummary(&st); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
