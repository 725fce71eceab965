package overload

import (
	"slices"
	"strings"
	"testing"

	"pestle/scenarios"
	"pestle/sim/invariant"
)

// wantBreach checks a part of a violation's text. An empty text stands for no violation.
func wantBreach(t *testing.T, got *invariant.Breach, text string) {
	t.Helper()
	switch {
	case got == nil && text == "":
	case got == nil || text == "" || !strings.Contains(got.Detail, text):
		t.Errorf("got the violation %+v, want one with %q", got, text)
	}
}

// healthy returns three nodes with two groups, both of which node 1 leads.
func healthy(applied uint64) (nodes []Node) {
	for id := uint64(1); id <= 3; id++ {
		r := Replica{Term: 1, Applied: applied, Leads: id == 1, Stands: id == 1}
		nodes = append(nodes, Node{ID: id, Replicas: []Replica{r, r}})
	}
	return nodes
}

func TestStability(t *testing.T) {
	nothing := func([]Node) {}
	lags := func(i int) func([]Node) { return func(n []Node) { n[i].Replicas[1].Applied = 0 } }
	stands := func(n []Node) { n[1].Replicas[0] = Replica{Term: 2, Applied: n[1].Replicas[0].Applied, Stands: true} }
	unready := func(n []Node) { n[2].Unready = "it is slow" }
	for _, x := range []struct {
		name   string
		before func([]Node) // applies for the first second
		at     int64
		change func([]Node)
		want   string
	}{
		{"nothing happens", nothing, second, nothing, ""},
		{"an election", nothing, second, stands, "broker-2 started term 2 of group 0"},
		{"an election while the leader lags", lags(0), second, stands, ""},
		{"an election while another node lags", lags(2), second, stands, "started term 2"},
		{"an election long after the leader lagged", lags(0), 4 * second, stands, "started term 2"},
		{"a return to the preferred leader", nothing, second, func(n []Node) { stands(n); n[1].Replicas[0].Returns = true }, ""},
		{"an unready node", nothing, second, unready, "broker-3 is unready"},
		{"an unready node that lags", lags(2), second, unready, ""},
		{"an unready node that lacks messages", func(n []Node) { n[2].Replicas[0].Partial = true }, second, unready, ""},
		{"an unready node that lags with a majority", func(n []Node) { lags(1)(n); lags(2)(n) }, second, unready, "broker-3 is unready"},
		{"all nodes are unready", func(n []Node) {
			for i := range n {
				n[i].Replicas[0].Partial = true
			}
		}, second, func(n []Node) {
			for i := range n {
				n[i].Unready = "it is slow"
			}
		}, "all brokers are unready"},
	} {
		t.Run(x.name, func(t *testing.T) {
			var s Stability
			for now := int64(0); now < x.at; now += 100 * millisecond {
				nodes := healthy(uint64(now) + 1)
				if now < second {
					x.before(nodes)
				}
				wantBreach(t, s.Observe(now, nodes), "")
			}
			nodes := healthy(uint64(x.at))
			x.change(nodes)
			wantBreach(t, s.Observe(x.at, nodes), x.want)
		})
	}
}

// Topic a comes in at node 2 and is led by node 1. Topic b comes in at its leader, node 2.
func TestUsageCountsOneCopyForEachMember(t *testing.T) {
	for bottleneck, want := range map[string][2]int64{
		scenarios.BottleneckLink: {110, 110},
		scenarios.BottleneckIn:   {110, 110},
		scenarios.BottleneckOut:  {200, 120},
		scenarios.BottleneckDisk: {110, 110},
	} {
		u := Usage{Bottleneck: bottleneck, Members: []uint64{1, 2, 3}}
		u.Store("a", 2, 1, 100)
		u.Store("b", 2, 2, 10)
		if got := [2]int64{u.Fullest("a"), u.Fullest("b")}; got != want {
			t.Errorf("%s: the fullest ones carried %v, want %v", bottleneck, got, want)
		}
	}
}

func TestATopicMayBeHeldBackOnlyByAFullBottleneckOnItsWay(t *testing.T) {
	u := Usage{Bottleneck: scenarios.BottleneckLink, Members: []uint64{1, 2, 3}}
	u.Store("full", 1, 1, 600)
	u.Store("beside", 1, 1, 1)
	u.Store("elsewhere", 2, 2, 590)
	wantBreach(t, u.Check("full", 2000, 1000), "")
	wantBreach(t, u.Check("beside", 2000, 1000), "")
	wantBreach(t, u.Check("elsewhere", 2000, 1000), "more than 59%")
	wantBreach(t, u.Check("elsewhere", 600, 1000), "")
	wantBreach(t, u.Check("starved", 2000, 1000), "more than 0%")
}

func taking(latency int64) []Publish {
	return slices.Repeat([]Publish{{Sent: second, Answered: second + latency}}, 5)
}

func TestCheckServed(t *testing.T) {
	within := ServedWithin(1000, 10_000)
	wantBreach(t, CheckServed("t", taking(2900*millisecond), within), "")
	wantBreach(t, CheckServed("t", taking(2901*millisecond), within), "5 of its 5 publishes took more than 2900 ms")
	wantBreach(t, CheckServed("t", append(taking(1), Publish{Sent: second}), within), "1 of its 6 publishes took")
	wantBreach(t, CheckServed("t", append(taking(1), Publish{Sent: 1, Answered: 2, Failure: "busy"}), within), "1 of its 6 publishes failed")
}

func TestCheckRecovered(t *testing.T) {
	before := taking(10 * millisecond)
	wantBreach(t, CheckRecovered("t", before, taking(30*millisecond)), "")
	wantBreach(t, CheckRecovered("t", before, taking(31*millisecond)), "median latency is 31 ms")
	wantBreach(t, CheckRecovered("t", before, append(taking(1), Publish{Sent: 1, Answered: 2, Failure: "busy"})), "failed")
	wantBreach(t, CheckRecovered("t", before, append(taking(1), Publish{Sent: second})), "took more than")
}

func TestResetExcusesOnlyTheElectionsSoonAfterIt(t *testing.T) {
	for at, want := range map[int64]string{second: "", 3 * second: "started term 2"} {
		var s Stability
		s.Observe(0, healthy(1))
		s.Reset(0)
		nodes := healthy(1)
		nodes[1].Replicas[0] = Replica{Term: 2, Applied: 1, Stands: true}
		wantBreach(t, s.Observe(at, nodes), want)
	}
}
