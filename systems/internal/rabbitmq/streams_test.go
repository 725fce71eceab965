package rabbitmq

import (
	"testing"

	"pestle/systems"
)

func TestAStreamsLeaderIsKnownByTheAddressThatItAdvertises(t *testing.T) {
	a, b, c := systems.Node{Name: "a"}, systems.Node{Name: "b"}, systems.Node{Name: "c"}
	a.TCP, b.TCP, c.TCP = "a:1", "b:1", "c:1"
	for name, test := range map[string]struct {
		votes []leaderVote
		want  string
	}{
		"the address of the scenario": {[]leaderVote{{a, "a:1", "c:1"}, {b, "b:1", "c:1"}}, "c"},
		"new host names":              {[]leaderVote{{a, "x:1", "y:1"}, {b, "y:1", "y:1"}}, "b"},
		"no majority":                 {[]leaderVote{{a, "x:1", "x:1"}, {b, "y:1", "y:1"}, {node: c}}, ""},
		"no leader":                   {[]leaderVote{{a, "x:1", ""}, {node: b}}, ""},
		"one address for all":         {[]leaderVote{{a, "x:1", "x:1"}, {b, "x:1", "x:1"}}, ""},
	} {
		leader, found := countVotes([]systems.Node{a, b, c}, test.votes)
		if leader.Name != test.want || found != (test.want != "") {
			t.Errorf("%s: the leader is %q (%t), want %q", name, leader.Name, found, test.want)
		}
	}
}
