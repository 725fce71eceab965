package core

import (
	"strings"
	"testing"

	"pestle/broker/internal/policy"
	"pestle/broker/step"
)

// call makes an HTTP call at a node and waits for the reply.
func (c *rigs) call(at uint64, q step.Request) *step.Reply {
	c.t.Helper()
	r := c.nodes[at]
	r.request(q)
	id := r.lastReq
	for range 1000 {
		if c.settle(); r.replies[id] != nil {
			return r.replies[id]
		}
		c.pass(10 * step.Millisecond)
	}
	c.t.Fatalf("no reply to %+v", q)
	return nil
}

// must is like call, but fails the test if the call is refused. It returns the reply's JSON.
func (c *rigs) must(at uint64, q step.Request) string {
	c.t.Helper()
	reply := c.call(at, q)
	if reply.Code != "" {
		c.t.Fatalf("request of kind %d for %s/%s: %s %s", q.Kind, q.Topic, q.Channel, reply.Code, reply.Text)
	}
	return string(reply.Value)
}

func (c *rigs) createChannel(topic, channel string) {
	c.t.Helper()
	c.must(c.other(), step.Request{Kind: step.ReqCreateTopic, Topic: topic})
	c.must(c.other(), step.Request{Kind: step.ReqCreateChannel, Topic: topic, Channel: channel})
}

func setPolicy(topic, channel, body string) step.Request {
	return step.Request{Kind: step.ReqSet, Topic: topic, Channel: channel, Setting: policy.Name, Value: []byte(body)}
}

// policyAt returns the policy with which a node would deliver channel ch of topic t.
func (c *rigs) policyAt(node uint64) policy.Policy {
	core := c.nodes[node].core
	t := core.Meta.ByName["t"]
	info, _ := t.Channel("ch")
	return core.delivery.Channel(t.Partition, info.ID).Policy
}

func TestSettingIsSetAndReadOnAnyNode(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("t", "ch")
	get := step.Request{Kind: step.ReqGet, Topic: "t", Channel: "ch", Setting: policy.Name}
	const unset = `{"topic":"t","channel":"ch","policy":null}`
	if got := c.must(2, get); got != unset {
		t.Errorf("before the policy is set: %s", got)
	}
	for node := uint64(1); node <= 3; node++ {
		set := c.must(node, setPolicy("t", "ch", `{"max_attempts": `+strings.Repeat("1", int(node))+`}`))
		if got := c.must(c.other(node), get); got != set || !strings.Contains(got, `"dead_letter_topic":"t.dead"`) {
			t.Errorf("node %d responds with %s, and another node shows %s", node, set, got)
		}
	}
	c.kill(2)
	c.start(2)
	c.pass(3 * second)
	for node := range c.nodes {
		if got := c.policyAt(node).MaxAttempts; got != 111 {
			t.Errorf("node %d has max_attempts %d", node, got)
		}
	}
	remove := get
	remove.Kind = step.ReqUnset
	if got := c.must(3, remove); got != unset || c.policyAt(3) != (policy.Policy{}) {
		t.Errorf("after the removal: %s, %+v", got, c.policyAt(3))
	}
	c.pass(second)
	c.same()
}

func TestInvalidPolicyIsRefused(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	for _, topic := range []string{"a", "b", "c"} {
		c.createChannel(topic, "ch")
	}
	c.must(1, setPolicy("a", "ch", `{"dead_letter_topic": "b"}`))
	c.must(1, setPolicy("b", "ch", `{"dead_letter_topic": "c"}`))
	for want, q := range map[string]step.Request{
		"TOPIC_NOT_FOUND there is no topic x":                                       setPolicy("x", "ch", `{}`),
		"CHANNEL_NOT_FOUND topic a has no channel x":                                setPolicy("a", "x", `{}`),
		`INVALID_POLICY unknown key "attempts"`:                                     setPolicy("a", "ch", `{"attempts": 3}`),
		"DEAD_LETTER_LOOP dead letters would go round in a loop (a to a)":           setPolicy("a", "ch", `{"dead_letter_topic": "a"}`),
		"DEAD_LETTER_LOOP dead letters would go round in a loop (c to a to b to c)": setPolicy("c", "ch", `{"dead_letter_topic": "a"}`),
	} {
		if reply := c.call(1, q); !strings.HasPrefix(reply.Code+" "+reply.Text, want) {
			t.Errorf("got %s %s, want %s", reply.Code, reply.Text, want)
		}
	}
}

func TestConcurrentPoliciesCannotFormALoop(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.createChannel("a", "ch")
	c.createChannel("b", "ch")
	first := c.nodes[c.other(c.leader(0))]
	first.request(setPolicy("a", "ch", `{"dead_letter_topic": "b"}`))
	id := first.lastReq
	first.request(setPolicy("b", "ch", `{"dead_letter_topic": "a"}`))
	c.pass(second)
	if a, b := first.replies[id], first.replies[id+1]; a.Code != "" || b.Code != "DEAD_LETTER_LOOP" {
		t.Errorf("got %+v and %+v", a, b)
	}
}

func TestPolicyNeedsFeatureLevel2(t *testing.T) {
	c := newCluster(t, 1, step.Config{InitialLevel: 1})
	c.createChannel("t", "ch")
	if reply := c.call(1, setPolicy("t", "ch", `{}`)); reply.Code != "FEATURE_LEVEL_TOO_LOW" {
		t.Errorf("got %+v", reply)
	}
}
