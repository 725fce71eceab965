package adminui_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"pestle/broker/internal/adminui"
)

// fakeNodes starts a cluster whose nodes have the given responses, by path.
func fakeNodes(t *testing.T, responses ...object) (first string) {
	var nodes []*fake
	members, groups := make([]object, len(responses)), []object{{"group": 0, "role": "leader", "term": 1, "lead": 1}}
	for i, own := range responses {
		own["/cluster"] = object{"node": i + 1, "health": "OK", "members": members, "groups": groups}
		if stats, has := own["/stats"].(object); has {
			stats["node"], stats["health"], stats["groups"] = i+1, "OK", groups
		}
		nodes = append(nodes, newFake(t, func(path string) any { return own[path] }))
		members[i] = object{"id": i + 1, "http_address": nodes[i].address(), "serving": true}
	}
	for _, n := range nodes {
		n.Start()
	}
	return nodes[0].address()
}

func TestHistoriesOfNodesAndClustersAreMerged(t *testing.T) {
	history := func(samples ...object) object { return object{"/stats/history": object{"samples": samples}} }
	a := fakeNodes(t,
		history(object{"time": 20, "published": 9, "depth": 9}), // it has restarted, and is behind
		history(object{"time": 10, "published": 5, "depth": 5}, object{"time": 20, "published": 10, "depth": 7, "in_flight": 3}),
		history(object{"time": 20, "published": 10, "depth": 8, "deferred": 2}))
	b := fakeNodes(t, history(object{"time": 20, "published": 100, "depth": 100}))
	_, answer := serve(uiFor(adminui.Config{}, a, b), loopback, "GET", "http://localhost/api/history", "")
	var got struct {
		Samples []struct {
			Time, Published, Depth, Deferred int
			InFlight                         int `json:"in_flight"`
		}
	}
	if must(t, json.Unmarshal([]byte(answer), &got)); fmt.Sprint(got.Samples) != "[{10 5 5 0 0} {20 110 105 2 3}]" {
		t.Error(answer)
	}
}

func TestDeadLettersThatNeedAttention(t *testing.T) {
	channel := func(name, to string, dead, redriven int) object {
		return object{"channel_name": name, "dead_letter_count": dead, "redriven_count": redriven, "policy": object{"dead_letter_topic": to}}
	}
	rest := func(name string, depth, published int) object {
		return object{"topic_name": name, "depth": depth, "message_count": published}
	}
	backlog := func(name string, depth int) object { return rest(name, depth, depth) }
	many := strings.Repeat("a", 50)
	for _, c := range []struct {
		name     string
		channels []object
		dead     object
		oldest   string // the channel of each letter that can be read
		want     string // the topic's number, and then each channel's
	}{
		{"redriven", []object{channel("a", "dead", 9, 4)}, backlog("dead", 5), "aaaaa", "5 5"},
		{"consumed", []object{channel("a", "dead", 9, 0)}, object{"topic_name": "dead", "channels": []object{{"channel_name": "triage"}}}, "", "0 0"},
		{"being consumed", []object{channel("a", "t.dead", 9, 0)}, object{"topic_name": "t.dead", "channels": []object{{"depth": 1, "in_flight_count": 2}}}, "aaa", "3 3"},
		{"shared", []object{channel("a", "dead", 2, 0), channel("b", "dead", 3, 0)}, backlog("dead", 5), "ababb", "5 2 3"},
		{"those of one deleted, and the other recreated", []object{channel("a", "dead", 3, 0), channel("b", "dead", 0, 0)}, backlog("dead", 3), "bbb", "3 0 3"},
		{"the same, and unreadable", []object{channel("a", "dead", 3, 0), channel("b", "dead", 0, 0)}, backlog("dead", 3), "", "≤3 ≤3 ≤3"},
		{"those of a deleted channel", []object{channel("a", "t.dead", 3, 0)}, backlog("t.dead", 3), "bbb", "3 0"},
		{"many", []object{channel("a", "dead", 70, 0)}, backlog("dead", 70), many, "70 70"},
		{"many, and shared", []object{channel("a", "dead", 60, 0), channel("b", "dead", 10, 0)}, backlog("dead", 70), many, "70 60 10"},
		{"many of only one channel", []object{channel("a", "dead", 60, 0), channel("b", "dead", 0, 0)}, backlog("dead", 60), many, "60 60 0"},
		{"the same, and some deleted", []object{channel("a", "dead", 60, 0), channel("b", "dead", 0, 0)}, rest("dead", 55, 60), many, "55 55 0"},
		{"many, shared, and some deleted", []object{channel("a", "dead", 60, 0), channel("b", "dead", 5, 0)}, rest("dead", 60, 65), many, "60 ≤60 ≤5"},
		{"the same, and one recreated", []object{channel("a", "dead", 60, 0), channel("b", "dead", 0, 0)}, rest("dead", 60, 65), many, "≤60 ≤60 ≤60"},
		{"many, but not those that were counted", []object{channel("a", "dead", 0, 0), channel("b", "dead", 60, 0)}, backlog("dead", 60), many, "≤60 ≤60 ≤60"},
		{"no policy any more", []object{channel("a", "", 3, 0)}, backlog("t.dead", 3), "aaa", "3 ≤3"},
		{"the topic is gone", []object{channel("a", "dead", 9, 0)}, backlog("other", 5), "", "0 0"},
	} {
		var letters []object
		for _, from := range c.oldest {
			letters = append(letters, object{"headers": object{"dead-letter-topic": "t", "dead-letter-channel": string(from)}})
		}
		node := fakeNodes(t, object{"/stats": object{"topics": []object{{"topic_name": "t", "channels": c.channels}, c.dead}}, "/log": object{"messages": letters}})
		_, answer := serve(uiFor(adminui.Config{}, node), loopback, "GET", "http://localhost/api/view?topic=t", "")
		type count struct {
			N      int  `json:"dead_waiting"`
			AtMost bool `json:"dead_at_most"`
		}
		var view struct {
			Topic struct {
				count
				Channels []count
			}
		}
		must(t, json.Unmarshal([]byte(answer), &view))
		var got []string
		for _, x := range append([]count{view.Topic.count}, view.Topic.Channels...) {
			got = append(got, map[bool]string{true: "≤"}[x.AtMost]+fmt.Sprint(x.N))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestASharedBacklogCountsOnceInTheTotals(t *testing.T) {
	source := func(name string) object {
		return object{"topic_name": name, "channels": []object{{"channel_name": "a", "policy": object{"dead_letter_topic": "dead"}}}}
	}
	node := fakeNodes(t, object{"/stats": object{"topics": []object{source("s"), source("t"), {"topic_name": "dead", "depth": 60}}}})
	_, answer := serve(uiFor(adminui.Config{}, node), loopback, "GET", "http://localhost/api/view", "")
	var view struct{ Totals object }
	must(t, json.Unmarshal([]byte(answer), &view))
	if view.Totals["dead_waiting"] != 60.0 || view.Totals["dead_at_most"] != true {
		t.Error(view.Totals)
	}
}

func TestADeadLetterTopicThatIsCreatedAgainIsReadAgain(t *testing.T) {
	node := startBroker(t, "")
	ui := uiFor(adminui.Config{}, node.address())
	for _, topic := range []string{"s", "t"} {
		giveUp(node, topic)
		_, answer := serve(ui, loopback, "GET", "http://localhost/api/view?topic="+topic, "")
		if !strings.Contains(answer, `"dead_shares":[{"topic":"graveyard","count":3,"at_most":false`) {
			t.Errorf("%s: %s", topic, answer)
		}
		node.post("/topic/delete?topic=graveyard", "")
	}
}

// giveUp makes three dead letters of the channel "bank" of a topic, in the topic "graveyard".
func giveUp(node *broker, topic string) { giveUpOn(node, topic, "bank", "graveyard") }

func giveUpOn(node *broker, topic, name, deadLetterTopic string) {
	channel := "?topic=" + topic + "&channel=" + name
	node.post("/topic/create?topic="+topic, "")
	node.post("/channel/create"+channel, "")
	node.post("/channel/policy"+channel, toJSON(object{"dead_letter_topic": deadLetterTopic}))
	node.post("/mpub?topic="+topic, "a\nb\nc\n")
	for range 3 {
		_, pulled := node.call("POST", "/channel/pull"+channel+"&wait=20s&lease=15m&max=1", "")
		_, receipt, _ := strings.Cut(pulled, `"receipt":"`)
		receipt, _, _ = strings.Cut(receipt, `"`)
		node.post("/channel/answer"+channel, toJSON([]object{{"receipt": receipt, "action": "reject"}}))
	}
	node.await("/stats"+channel+"&format=json", `"dead_letter_count":3`)
}

func TestDeadLettersOutliveTheirChannelAndPolicy(t *testing.T) {
	const channel = "?topic=t&channel=bank"
	for name, change := range map[string]func(*broker){
		"another policy": func(node *broker) { node.post("/channel/policy"+channel, `{"dead_letter_topic": "other"}`) },
		"no policy":      func(node *broker) { node.call("DELETE", "/channel/policy"+channel, "") },
		"a new channel": func(node *broker) {
			node.post("/channel/delete"+channel, "")
			node.post("/channel/create"+channel, "")
		},
	} {
		node := startBroker(t, "")
		giveUp(node, "t")
		change(node)
		for query, want := range map[string][]string{"": {}, "topic=t": {`"dead_shares":[{"topic":"graveyard","count":3,"at_most":false`}} {
			_, answer := serve(uiFor(adminui.Config{}, node.address()), loopback, "GET", "http://localhost/api/view?"+query, "")
			if !containsAll(answer, append(want, `"dead_waiting":3,"dead_at_most":false`)) {
				t.Errorf("%s, view?%s: %s", name, query, answer)
			}
		}
	}
}

func TestConnectionsOfAllNodesAreListed(t *testing.T) {
	client := func(id string, n int) object {
		return object{"client_id": id, "remote_address": id + ":1", "message_count": n}
	}
	topics := func(clients ...object) []object {
		return []object{{"topic_name": "orders", "channels": []object{{"channel_name": "billing", "clients": clients}}}}
	}
	ui := uiFor(adminui.Config{}, fakeNodes(t,
		object{"/stats": object{"topics": topics(client("both", 1)), "producers": []object{client("both", 1), client("shop", 9)}}},
		object{"/stats": object{"topics": topics(client("worker", 5)), "idle_clients": []object{client("loiterer", 0)}}}))
	for query, want := range map[string]string{
		"":                   "[{both consumer} {worker consumer} {shop producer} {loiterer idle}]",
		"sort=message_count": "[{shop producer} {worker consumer} {both consumer} {loiterer idle}]",
		"only=idle":          "[{loiterer idle}]",
		"q=Orders/bill":      "[{both consumer} {worker consumer}]",
	} {
		_, answer := serve(ui, loopback, "GET", "http://localhost/api/view?connections=true&"+query, "")
		var view struct {
			Connections struct {
				Rows []struct {
					ID   string `json:"client_id"`
					Role string
				}
			}
		}
		if must(t, json.Unmarshal([]byte(answer), &view)); fmt.Sprint(view.Connections.Rows) != want {
			t.Errorf("%q: got %v", query, view.Connections.Rows)
		}
	}
}
