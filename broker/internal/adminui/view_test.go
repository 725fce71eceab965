package adminui_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/adminui"
	"pestle/internal/direct"
)

// shown is a part of the response to GET api/view.
type shown struct {
	Exact  bool
	Totals struct {
		Depth, Deferred, Requeued, Consumers, Published int
		InFlight                                        int `json:"in_flight"`
	}
	Nodes   []struct{ State string }
	Rows    []struct{ Name string }
	Matches int
}

func (s shown) String() string { return fmt.Sprintf("exact=%v %+v %v", s.Exact, s.Totals, s.Nodes) }

func viewOf(t *testing.T, ui http.Handler, query string) (s shown) {
	t.Helper()
	status, answer := serve(ui, loopback, "GET", "http://localhost/api/view?"+query, "")
	if status != http.StatusOK {
		t.Fatalf("%d %s", status, answer)
	}
	must(t, json.Unmarshal([]byte(answer), &s))
	return s
}

// report is what one node says about group 1 or 2, each of which has one partition of a topic.
type report struct {
	role                  string
	term, depth, inFlight int
}

// fakeCluster starts three nodes with fixed reports. Each has one consumer and one requeue.
func fakeCluster(t *testing.T, reports [3][2]report, thirdServes bool) (nodes []*fake) {
	members := make([]object, 3)
	for i, own := range reports {
		groups, partitions := []object{{"group": 0, "role": "follower", "term": 1}}, []object{}
		for j, r := range own {
			groups = append(groups, object{"group": j + 1, "role": r.role, "term": r.term, "lead": i + 1})
			partitions = append(partitions, object{"group": j + 1, "message_count": 10, "channels": []object{{"channel_name": "c", "depth": r.depth, "in_flight_count": r.inFlight}}})
		}
		topic := object{"topic_name": "orders", "group": 1, "partitions": partitions, "channels": []object{{"channel_name": "c", "depth": 99, "client_count": 1, "requeue_count": 1}}}
		nodes = append(nodes, newFake(t, func(path string) any {
			return object{
				"/cluster": object{"node": i + 1, "health": "OK", "members": members, "groups": groups},
				"/stats":   object{"node": i + 1, "health": "OK", "groups": groups, "topics": []object{topic}},
			}[path]
		}))
		members[i] = object{"id": i + 1, "http_address": nodes[i].address(), "serving": i < 2 || thirdServes}
	}
	for _, n := range nodes {
		n.Start()
	}
	return nodes
}

func TestFiguresComeFromTheLeaders(t *testing.T) {
	follower, leader := report{"follower", 2, 10, 0}, report{"leader", 2, 7, 3}
	for _, c := range []struct {
		name                     string
		reports                  [3][2]report
		thirdSilent, thirdServes bool
		want                     string
	}{
		{"two leaders", [3][2]report{{follower, follower}, {leader, follower}, {follower, leader}}, false, true,
			"exact=true {Depth:14 Deferred:0 Requeued:3 Consumers:3 Published:20 InFlight:6} [{up} {up} {up}]"},
		{"a leader that was replaced", [3][2]report{{{"leader", 1, 1, 9}, follower}, {leader, follower}, {follower, leader}}, false, true,
			"exact=true {Depth:14 Deferred:0 Requeued:3 Consumers:3 Published:20 InFlight:6} [{up} {up} {up}]"},
		{"a leader that is down", [3][2]report{{follower, follower}, {leader, follower}, {follower, leader}}, true, false,
			"exact=false {Depth:17 Deferred:0 Requeued:2 Consumers:2 Published:20 InFlight:3} [{up} {up} {down}]"},
		{"a follower that only its cluster reaches", [3][2]report{{follower, leader}, {leader, follower}, {follower, follower}}, true, true,
			"exact=true {Depth:14 Deferred:0 Requeued:2 Consumers:2 Published:20 InFlight:6} [{up} {up} {unreachable}]"},
	} {
		nodes := fakeCluster(t, c.reports, c.thirdServes)
		nodes[2].silent.Store(c.thirdSilent)
		for name, ui := range map[string]http.Handler{
			"one seed":  uiFor(adminui.Config{}, nodes[0].address()),
			"all seeds": uiFor(adminui.Config{}, nodes[0].address(), nodes[1].address(), nodes[2].address()),
			"node 2":    uiFor(adminui.Config{Local: nodes[1].Config.Handler}),
		} {
			if got := viewOf(t, ui, "").String(); got != c.want {
				t.Errorf("%s, %s:\n got %s\nwant %s", c.name, name, got, c.want)
			}
		}
	}
}

func TestOtherNodesStandInForTheOnlySeed(t *testing.T) {
	follower, leader := report{"follower", 2, 10, 0}, report{"leader", 2, 7, 3}
	nodes := fakeCluster(t, [3][2]report{{leader, leader}, {follower, follower}, {follower, follower}}, true)
	ui := uiFor(adminui.Config{}, nodes[2].address())
	viewOf(t, ui, "")
	nodes[2].silent.Store(true)
	if got := viewOf(t, ui, ""); !got.Exact || len(got.Nodes) != 3 || got.Nodes[2].State == "up" {
		t.Errorf("got %s", got)
	}
}

// Nodes that restart while a member is down do not know its HTTP address.
func TestSeedThatIsDownCountsOnceAfterTheOthersRestart(t *testing.T) {
	var nodes []*fake
	for id := range 3 {
		nodes = append(nodes, newFake(t, func(path string) any {
			members := make([]object, len(nodes))
			for i, n := range nodes {
				members[i] = object{"id": i + 1}
				if !n.silent.Load() {
					members[i]["http_address"], members[i]["serving"] = n.address(), true
				}
			}
			own := object{"node": id + 1, "health": "OK", "members": members}
			return object{"/cluster": own, "/stats": own}[path]
		}))
	}
	for _, n := range nodes {
		n.Start()
	}
	ui := uiFor(adminui.Config{}, nodes[0].address())
	viewOf(t, ui, "")
	nodes[0].silent.Store(true)
	if got := fmt.Sprint(viewOf(t, ui, "").Nodes); got != "[{down} {up} {up}]" {
		t.Errorf("the nodes are %s", got)
	}
	if status, answer := serve(ui, loopback, "POST", "http://localhost/api/broker/topic/empty?topic=t", ""); status != http.StatusOK {
		t.Errorf("a change that the cluster has made ends with %d %s", status, answer)
	}
}

func TestDenialsFollowTheGrants(t *testing.T) {
	node := startBroker(t, "anonymous read:* admin:orders/audit")
	node.post("/topic/create?topic=orders", "")
	node.post("/channel/create?topic=orders&channel=audit", "")
	node.post("/channel/create?topic=orders&channel=billing", "")
	for token, want := range map[string]string{adminToken: "[]", readerToken: "[billing cluster publish topic]"} {
		_, answer := serve(uiFor(adminui.Config{}, node.address()), loopback, "GET", "http://localhost/api/view?topic=orders", "", "Authorization", "Bearer "+token)
		var view struct {
			Denials map[string]string
			Topic   struct {
				Channels []struct{ Name, Denial string }
			}
		}
		must(t, json.Unmarshal([]byte(answer), &view))
		denied := slices.Collect(maps.Keys(view.Denials))
		for _, ch := range view.Topic.Channels {
			if ch.Denial != "" {
				denied = append(denied, ch.Name)
			}
		}
		slices.Sort(denied)
		if got := fmt.Sprint(denied); got != want {
			t.Errorf("got the denials %s, want %s: %s", got, want, answer)
		}
	}
}

// fakeNSQD has the topics t0, t1 and so on. Topic number n has a channel with depth n.
func fakeNSQD(t *testing.T, count int) *fake {
	var topics []object
	for n := range count {
		topics = append(topics, object{"topic_name": fmt.Sprint("t", n), "paused": n == 7, "channels": []object{{"channel_name": fmt.Sprint("c", n), "depth": n}}})
	}
	return startFake(t, func(path string) any { return object{"/stats": object{"health": "OK", "topics": topics}}[path] })
}

func TestTopicsAreFilteredSortedAndPaged(t *testing.T) {
	ui := uiFor(adminui.Config{}, fakeNSQD(t, 120).address())
	for query, want := range map[string]string{
		"":                      "120 50 t0",
		"sort=depth":            "120 50 t119",
		"sort=depth&offset=100": "120 20 t19",
		"offset=-1":             "120 50 t0",
		"offset=120":            "120 50 t0",
		"q=C11":                 "11 11 t11",
		"only=paused":           "1 1 t7",
		"only=backlog":          "119 50 t1",
	} {
		s := viewOf(t, ui, query)
		if got := fmt.Sprint(s.Matches, len(s.Rows), " ", s.Rows[0].Name); got != want {
			t.Errorf("%q: got %s, want %s", query, got, want)
		}
	}
}

// A fleet of one Pestle broker and one nsqd, used through nsqadmin's API.
func TestAMixedFleet(t *testing.T) {
	pestle, nsqd := startBroker(t, ""), fakeNSQD(t, 3)
	lookupd := startLookupd(t, pestle.HTTPAddr(), nsqd.Listener.Addr())
	var notifications journal
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var c adminui.Change
		_ = json.NewDecoder(r.Body).Decode(&c)
		fmt.Fprintln(&notifications, c.Action, c.Topic, c.Channel, c.User)
	}))
	defer endpoint.Close()
	ui := adminui.New(adminui.Config{
		Lookupds: []string{lookupd.address()}, Client: direct.Client(0), Timeout: patience, BasePath: "/queues", UserHeader: "X-User",
		Notify: adminui.Notifier(t.Context(), endpoint.URL, patience, slog.New(slog.DiscardHandler)),
	})
	want := func(request, body string, status int, parts ...string) {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		if got, answer := serve(ui, loopback, method, "http://localhost/queues"+path, body, "X-User", "ops", "Authorization", "Bearer secret"); got != status || !containsAll(answer, parts) {
			t.Errorf("%s: got %d %s, want %d and %q", request, got, answer, status, parts)
		}
	}
	want("POST /api/topics", `{"topic": "t2", "channel": "c2"}`, 200)
	pestle.post("/mpub?topic=t2", "a\nb\nc\n")
	want("GET /api/topics", "", 200, `["t0","t1","t2"]`)
	want("GET /api/topics?inactive=true", "", 200, `{"old":["stale"]}`)
	want("GET /api/topics/t2/c2", "", 200, `"depth":5`, `"depth":3`, `"depth":2`)
	want("GET /api/topics/t2/none", "", 404, "CHANNEL_NOT_FOUND")
	want("GET /api/nodes", "", 200, `"broadcast_address":"127.0.0.1"`, `{"topic":"t1"}`)
	want("GET /api/nodes/"+pestle.address(), "", 200, `"total_messages":3`)
	want("GET /api/counter", "", 200, `"t2:c2:*":{"channel_name":"c2","message_count":3`)
	want("GET /topics/t2/c%23ephemeral", "", 302, "/queues/#/topics/t2/c%23ephemeral")
	want("POST /api/topics/t2", `{"action": "delete"}`, 400, "INVALID_ACTION")
	want("POST /api/topics/t1", `{"action": "pause"}`, 200) // only the nsqd has this topic
	want("POST /api/topics/t2/c2", `{"action": "pause"}`, 200)
	pestle.await("/stats?format=json", `"paused":true`)

	want("DELETE /api/nodes/"+pestle.address(), `{"topic": "t2"}`, 200)
	want("DELETE /api/nodes/"+nsqd.address(), `{"topic": "t2"}`, 200)
	if _, topics := pestle.call("GET", "/topics", ""); !strings.Contains(topics, "t2") || nsqd.changes.count("/topic/delete?topic=t2") != 1 {
		t.Errorf("a tombstone must delete the topic only on the nsqd; Pestle has %s, and the nsqd got:\n%s", topics, &nsqd.changes)
	}
	if lookupd.changes.count("/topic/tombstone", url.QueryEscape(pestle.address())) != 1 || lookupd.changes.count("secret") > 0 {
		t.Errorf("the directory got:\n%s", &lookupd.changes)
	}

	nsqd.silent.Store(true)
	want("POST /api/broker/channel/empty?topic=t2&channel=c2", "", 502, "PARTIAL_FAILURE", "only on "+pestle.address(), nsqd.address()+" did not confirm")
	if !eventually(func() bool { return notifications.count("empty_channel t2 c2 ops") == 1 }) || notifications.count() != 7 {
		t.Errorf("the notifications are:\n%s", &notifications)
	}
}
