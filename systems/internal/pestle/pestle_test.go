package pestle

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/nsq"
	"pestle/systems/target"
)

// answer builds a node's /stats response for the topic "orders".
func answer(t *testing.T, n int, leads bool, term uint64, left int64) *nodeStats {
	t.Helper()
	var s nsq.Stats
	text := fmt.Sprintf(`{"groups":[{"group":0,"role":"follower","term":99},{"group":2,"role":"x","term":%d}],
		"topics":[{"topic_name":"other","group":3,"leads":true,"channels":[{"channel_name":"a","depth":7}]},
		{"topic_name":"orders","group":2,"leads":%t,"depth":0,"channels":[{"channel_name":"a","depth":%d,"in_flight_count":0,"deferred_count":0}]}]}`, term, leads, left)
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		t.Fatal(err)
	}
	return &nodeStats{systems.Node{Name: fmt.Sprintf("broker-%d", n)}, s}
}

func TestFindLeader(t *testing.T) {
	for name, c := range map[string]struct {
		size    int
		answers []*nodeStats
		want    string
	}{
		"the one that says so":                  {3, []*nodeStats{answer(t, 1, false, 4, 9), answer(t, 2, true, 4, 0), answer(t, 3, false, 4, 9)}, "broker-2"},
		"nobody while they elect":               {3, []*nodeStats{answer(t, 1, false, 4, 0), answer(t, 2, false, 4, 0), answer(t, 3, false, 4, 0)}, ""},
		"the later one of two":                  {3, []*nodeStats{answer(t, 1, true, 4, 0), answer(t, 2, false, 5, 0), answer(t, 3, true, 5, 0)}, "broker-3"},
		"nobody once a later term has begun":    {3, []*nodeStats{answer(t, 1, true, 4, 0), answer(t, 2, false, 5, 0), answer(t, 3, false, 5, 0)}, ""},
		"a majority is enough":                  {3, []*nodeStats{answer(t, 1, true, 4, 0), answer(t, 2, false, 4, 0)}, "broker-1"},
		"a minority cannot know":                {3, []*nodeStats{answer(t, 1, true, 4, 0)}, ""},
		"a broker alone leads whatever it says": {1, []*nodeStats{answer(t, 1, false, 0, 0)}, "broker-1"},
		"a broker alone has to answer":          {1, nil, ""},
	} {
		got := summary(c.answers, c.size, "orders")
		if got.Leader != c.want {
			t.Errorf("%s: %q leads, want %q", name, got.Leader, c.want)
		}
		if left, told := got.Left["a"]; told != (c.want != "") || left != 0 {
			t.Errorf("%s: %v are left, want what the leader says", name, got.Left)
		}
	}
}

// A replacement is complete when every group's leader, in the highest known term, lists the
// new broker as a voter.
func TestReplacementNeedsEveryGroup(t *testing.T) {
	const (
		before  = `"peers":[{"node":2},{"node":3}]`
		learns  = `"peers":[{"node":3},{"node":4,"learner":true}]`
		both    = `"peers":[{"node":2},{"node":3},{"node":4}]`
		without = `"peers":[{"node":3}]`
		after   = `"peers":[{"node":3},{"node":4}]`
	)
	leads := func(node, group, term int, peers string) string {
		return fmt.Sprintf(`{"node":%d,"groups":[{"group":%d,"role":"leader","term":%d,%s}]}`, node, group, term, peers)
	}
	follows := func(group, term int) string {
		return fmt.Sprintf(`{"node":3,"groups":[{"group":%d,"role":"follower","term":%d}]}`, group, term)
	}
	for name, c := range map[string]struct {
		said []string
		want bool
	}{
		"nobody answers":                  {nil, false},
		"taken":                           {[]string{leads(1, 0, 5, after)}, true},
		"not begun":                       {[]string{leads(1, 0, 5, before)}, false},
		"a learner":                       {[]string{leads(1, 0, 5, learns)}, false},
		"beside the old one":              {[]string{leads(1, 0, 5, both)}, false},
		"only the old one is out":         {[]string{leads(1, 0, 5, without)}, false},
		"in one group of two":             {[]string{leads(1, 0, 5, after), leads(1, 1, 2, before)}, false},
		"in both":                         {[]string{leads(1, 0, 5, after), leads(3, 1, 2, after)}, true},
		"a group without a leader":        {[]string{leads(1, 0, 5, after), follows(1, 2)}, false},
		"it leads a group itself":         {[]string{leads(1, 0, 5, after), leads(4, 1, 2, `"peers":[{"node":1},{"node":3}]`)}, true},
		"in the words of an old term":     {[]string{leads(1, 0, 5, after), follows(0, 6)}, false},
		"whatever an old term still says": {[]string{leads(3, 0, 6, after), leads(1, 0, 5, before)}, true},
	} {
		var list []brokerapi.ClusterStatus
		for _, text := range c.said {
			var m brokerapi.ClusterStatus
			if err := json.Unmarshal([]byte(text), &m); err != nil {
				t.Fatal(err)
			}
			list = append(list, m)
		}
		if got := replacementDone(list, 2, 4); got != c.want {
			t.Errorf("%s: taken %t, want %t", name, got, c.want)
		}
	}
}

// A broker's command line combines the scenario's target options with the run's addresses
// and paths.
func TestCommand(t *testing.T) {
	one := target.Target{Durability: "fsync"}
	three := one
	three.Nodes = 3
	tuned := one
	tuned.Knobs, tuned.Disk, tuned.Plant, tuned.Flags = &target.Knobs{FileSize: 65536, Cache: 7}, target.DiskLying, "ack-before-fsync", []string{"--max-rdy-count=9"}
	older := one
	older.Program = "/opt/older/pestle"
	logged := one
	logged.Knobs = &target.Knobs{FileSize: 65536, Cache: 7, Log: 4096}
	at := systems.Site{Program: "/pestle", Dir: "/run", Flags: []string{"--of-the-site"}}
	for n := 1; n <= 4; n++ {
		at.Nodes = append(at.Nodes, systems.Node{
			Name: fmt.Sprint("b", n), Number: n, Spare: n == 4,
			Endpoints: systems.Endpoints{TCP: fmt.Sprint("tcp:", n), HTTP: fmt.Sprint("http:", n), Peer: fmt.Sprint("peer:", n)},
		})
	}
	const cluster = " --cluster=1=peer:1,2=peer:2,3=peer:3"
	alone := func(n int) string {
		return fmt.Sprintf("/pestle broker --tcp-address=tcp:%d --http-address=http:%d --data-path=/run/data/b%d --durability=fsync", n, n, n)
	}
	for _, c := range []struct {
		what   string
		of     target.Target
		number int
		want   string
	}{
		{"a broker alone is no cluster", one, 1, alone(1) + " --of-the-site"},
		{"one of three", three, 3, alone(3) + " --node-id=3 --peer-address=peer:3" + cluster + " --of-the-site"},
		{"a spare", three, 4, alone(4) + " --node-id=4 --peer-address=peer:4" + cluster + " --join --of-the-site"},
		{"a broker with all that a plan can ask for", tuned, 1, alone(1) + " --journal-file-size=65536 --cache-bytes=7 --chaos-disk=lying --of-the-site --max-rdy-count=9 --plant=ack-before-fsync"},
		{"a broker of another program", older, 1, strings.Replace(alone(1), "/pestle", older.Program, 1) + " --of-the-site"},
		{"a broker with a short log", logged, 1, alone(1) + " --journal-file-size=65536 --cache-bytes=7 --log-bytes=4096 --of-the-site"},
	} {
		got, err := New(c.of).Command(at.Nodes[c.number-1], at)
		if err != nil || strings.Join(got.Args, " ") != c.want {
			t.Errorf("%s: %v\n got %s\nwant %s", c.what, err, strings.Join(got.Args, " "), c.want)
		}
		if !slices.Contains(got.Env, "PESTLE_IGNORE_ENVIRONMENT=1") {
			t.Errorf("%s takes settings from the user's variables", c.what)
		}
	}
}

// A node has caught up when, in every Raft group, it has applied as much as the most
// advanced node had at the previous poll.
func TestWatermarkFindsCaughtUpNodes(t *testing.T) {
	at := func(name string, applied ...int) *nodeStats {
		var groups []string
		for group, n := range applied {
			groups = append(groups, fmt.Sprintf(`{"group":%d,"applied":%d}`, group, n))
		}
		a := &nodeStats{node: systems.Node{Name: name}}
		if err := json.Unmarshal([]byte(`{"groups":[`+strings.Join(groups, ",")+`]}`), &a.stats); err != nil {
			t.Fatal(err)
		}
		return a
	}
	var m watermark
	m.reached([]*nodeStats{at("a", 5, 10), at("b", 4, 12)}, 3)
	m.reached([]*nodeStats{at("alone, and behind", 1, 1)}, 3)
	got := m.reached([]*nodeStats{at("ahead", 9, 20), at("under load", 5, 12), at("stuck in one group", 9, 11), at("without a group", 9)}, 5)
	if want := "ahead, under load"; strings.Join(got, ", ") != want {
		t.Errorf("level are %q, want %s", got, want)
	}
}

// A node that does not respond counts as lagging, because it may be busy catching up.
func TestUnresponsiveNodeCountsAsLagging(t *testing.T) {
	s := New(target.Target{}).Survey(t.Context(), []systems.Node{{Name: "broker-1", Endpoints: systems.Endpoints{Call: "127.0.0.1:1"}}}, "orders")
	if len(s.Behind) != 1 {
		t.Errorf("behind are %v", s.Behind)
	}
}
