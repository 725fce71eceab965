package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
)

// The access file of a cluster that stores access rules. The file lets the scripts work without
// a token, except on /access, which refuses anonymous clients.
const (
	openAccessFile = "open.list"
	operatorToken  = "operator"
)

var asOperator = bearer(operatorToken)

// allowAccessRules gives an access file to the nodes of the cluster in dir.
func allowAccessRules(dir string) error {
	text := fmt.Sprintf("anonymous admin:*\ntoken operator sha256=%s admin:*\n", tokenHash(operatorToken))
	return writeFile(filepath.Join(dir, openAccessFile), []byte(text))
}

func (c *cluster) level() int { return get[struct{ Level int }](c, 1, "/cluster").Level }

// useLevel3 uses each feature of level 3 that stores something, apart from replacements.
func useLevel3(c *cluster, prefix string) {
	on := func(topic string) script { return script{c, prefix + "-" + topic} }
	on("grown").growth()
	on("forgetful").evictedKey()
	on("pulled").answersOverHTTP()
	on("chosen").chosenRedrive()
	on("replayed").replay()
	on("aged").ageLimit()
	on("access").accessRules()
}

// growth leaves an idempotency key from before two changes of the partition count.
func (s script) growth() {
	s.do("/topic/create?partitions=2", "")
	s.create("held", "open")
	s.do("/channel/pause?channel=held", "")
	s.do("/topic/deduplication", `{"window": "23000d", "max_keys": 5432}`)
	s.do("/pub?key="+usedKey, "before the growth", "Idempotency-Key", usedKey)
	s.do("/topic/grow?partitions=3", "")
	s.do("/topic/grow?partitions=5", "")
	s.do("/pub?key=after", "after the growth", "Idempotency-Key", "after")
	s.publish(1, "partition=4")
}

func (s script) evictedKey() {
	s.create("reader")
	s.do("/topic/deduplication", `{"window": "24000d", "max_keys": 2}`)
	for _, key := range []string{usedKey, "second", "third"} {
		s.do("/pub?key="+key, key, "Idempotency-Key", key)
	}
}

func (s script) answersOverHTTP() {
	s.create("worker")
	s.do("/channel/policy?channel=worker", `{"max_attempts": 5, "backoff": "1ms"}`)
	s.do("/publish", `[{"key": "k", "body": "finished"}, {"key": "k", "body": "rejected", "headers": {"origin": "batch"}},
		{"key": "k", "body": "postponed"}, {"key": "k", "body_base64": "/wD+"}]`,
		"traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")
	for _, action := range []string{`"finish"`, `"reject", "reason": "not an order"`, `"postpone", "delay": "` + decades.String() + `"`, `"retry"`} {
		var pulled struct{ Messages []struct{ Receipt string } }
		s.await("a message of "+s.topic, func() bool {
			s.fail(json.Unmarshal(s.do("/channel/pull?channel=worker", ""), &pulled))
			return len(pulled.Messages) > 0
		})
		for _, m := range pulled.Messages {
			s.do("/channel/answer?channel=worker", fmt.Sprintf(`[{"receipt": %q, "action": %s}]`, m.Receipt, action))
		}
	}
}

// chosenRedrive leaves a redrive of two out of three dead letters, which waits for its paused
// topic.
func (s script) chosenRedrive() {
	s.create("worker")
	s.do("/channel/policy?channel=worker", `{"max_attempts": 1}`)
	s.publish(3, "")
	s.answer("worker", requeue, requeue, requeue)
	var dead []peeked
	s.await("the dead letters of "+s.topic, func() bool {
		dead = s.peek(1, queue{s.topic, "worker"}, "dead")
		return len(dead) == 3
	})
	if s.do("/topic/pause", ""); s.err == nil {
		s.do("/channel/redrive?channel=worker", fmt.Sprintf(`{"rate": 321, "ids": [%q, %q]}`, dead[0].ID, dead[2].ID))
	}
}

// replay seeks backwards past another channel's message, and keeps a delayed one. The topic has
// room for the publishes of readCluster only because replayed messages do not count.
func (s script) replay() {
	s.create("rewound", "skipping")
	s.do("/topic/retention", `{"max_age": "20000d", "max_length": 6, "when_full": "refuse", "keep_unfinished": false}`)
	s.publish(1, "delay="+decades.String())
	s.publish(4, "")
	s.do("/channel/publish?channel=skipping", "only for skipping")
	s.answer("rewound", finish, finish, finish, finish)
	s.do("/channel/seek?channel=skipping&to=5", "")
	s.do("/channel/seek?channel=rewound&to=1", "")
}

func (s script) ageLimit() {
	s.create("slow")
	s.publish(1, "")
	s.do("/topic/retention", `{"max_age": "1s", "keep_unfinished": false}`)
	s.awaitExpiry()
	s.call(1, "DELETE /topic/retention?topic="+s.topic, "")
}

// accessRules stores a token, a certificate, and a token that it then revokes. Each token is
// equal to its name.
func (s script) accessRules() {
	for _, name := range []string{s.topic + "-kept", s.topic + "-revoked"} {
		s.post("/access", fmt.Sprintf(`{"name": %q, "sha256": %q, "expires": "2099-01-31T09:00:00Z",
			"allow": ["publish:orders", "subscribe,read:orders/bill*"]}`, name, tokenHash(name)), asOperator...)
	}
	s.post("/access", `{"kind": "certificate", "name": "`+s.topic+`", "allow": ["metrics"]}`, asOperator...)
	s.call(1, "DELETE /access?name="+s.topic+"-revoked", "", asOperator...)
}

// beginReplacement begins to replace a member with a node that never starts.
func (c *cluster) beginReplacement(old, absent int) {
	c.reserveAddress(absent)
	c.post(fmt.Sprintf("/cluster/replace?node=%d&new=%d&address=%s", old, absent, c.peers[absent]), "")
	delete(c.peers, absent)
	c.settle()
}

// replace replaces a member with a new node, which it starts with the given flags and drains.
func (c *cluster) replace(old, successor int, flags string) {
	c.reserveAddress(successor)
	c.start(flags+" --join", successor)
	c.post(fmt.Sprintf("/cluster/replace?node=%d&new=%d&address=%s", old, successor, c.peers[successor]), "")
	c.await(fmt.Sprint("the replacement of node ", old), func() bool {
		return slices.Contains(get[struct{ Removed []int }](c, 1, "/cluster").Removed, old)
	})
	c.discard(old)
	c.post(fmt.Sprint("/cluster/drain?node=", successor), "")
	c.settle()
}

// addLevel3 records what one node shows of the data that only level 3 has. It changes nothing.
func (f Facts) addLevel3(c *cluster, id int) {
	node := fmt.Sprint("node ", id, " ")
	f[node+"cluster"] = toJSON(get[struct {
		Number  int `json:"cluster_number"`
		Joining []struct{ Node, Replaces int }
	}](c, id, "/cluster"))
	type removals struct {
		Topics []struct {
			Name          string `json:"topic_name"`
			Removed       map[string]int
			Deduplication struct{ Keys int }
			Channels      []struct {
				Name    string `json:"channel_name"`
				Removed map[string]int
			}
		}
	}
	for _, t := range get[removals](c, id, "/stats?format=json").Topics {
		f[node+t.Name+" removed"] = toJSON(t.Removed)
		f[node+t.Name+" idempotency keys"] = strconv.Itoa(t.Deduplication.Keys)
		c.fail(f.addValues(node+t.Name+" ", c.call(id, "GET /topic/deduplication?topic="+t.Name, "")))
		for _, channel := range t.Channels {
			f[node+queue{t.Name, channel.Name}.String()+" removed"] = toJSON(channel.Removed)
		}
	}
	if !c.hasAccessRules() {
		return
	}
	for _, token := range []string{"early-access-kept", "early-access-revoked", "late-access-kept", "late-access-revoked"} {
		status, _ := c.try(id, "GET /whoami", "", bearer(token)...)
		f[node+token] = strconv.Itoa(status)
	}
	var rules struct{ Entries []map[string]any }
	c.fail(json.Unmarshal(c.call(id, "GET /access", "", asOperator...), &rules))
	f[node+"rules"] = strconv.Itoa(len(rules.Entries))
	for _, rule := range rules.Entries {
		f.addValue(fmt.Sprint(node, rule["name"], " rule "), rule)
	}
}

func (c *cluster) hasAccessRules() bool { return exists(filepath.Join(c.dir, openAccessFile)) }

// addOrigins records which topics a client has created by using them: only those accept a
// second creation with more partitions.
func (f Facts) addOrigins(c *cluster) {
	for _, topic := range []string{"early-unread", "early-timers", "late-unread", "late-timers"} {
		status, _ := c.try(1, "POST /topic/create?partitions=2&topic="+topic, "")
		f[topic+" created again"] = strconv.Itoa(status)
	}
}
