package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// withPolicy runs a test for consumers at the leader and at a follower of a channel with a policy.
func withPolicy(t *testing.T, partitions int, policy string, test func(c *relayRigs, at uint64)) {
	atLeaderAndFollower(t, partitions, func(c *relayRigs, at uint64) {
		c.do(at, setPolicy("t", "ch", policy))
		test(c, at)
	})
}

func TestLateFinishOverHTTP(t *testing.T) {
	withPolicy(t, 1, `{"backoff": "2s", "jitter": 0}`, func(c *relayRigs, at uint64) {
		c.fill(4)
		held := c.pull(at, 4, second, "0 1 2 3")
		c.pass(1500 * step.Millisecond)
		c.answerPulled(at, step.Extend, "LEASE_LOST", held[0])
		c.answerPulled(c.third, step.Finish, ",LEASE_LOST", held[0], held[0]) // during its backoff
		again := c.pull(at, 1, second, "1")
		c.pull(c.third, 1, 120*second, "2")
		c.pass(65 * second) // longer than an idle subscription lasts
		c.answerPulled(at, step.Finish, "LEASE_LOST,LEASE_LOST,,", held[1], held[2], held[3], again[0])
		c.wantUnfinished(1)
	})
}

func TestLateFinishThatCrossesTheNextDelivery(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.do(1, setPolicy("t", "ch", `{"backoff": "1s", "jitter": 0}`))
	c.fill(1)
	r, held := c.nodes[c.follower], c.pull(c.follower, 1, second, "0")
	r.request(pullOf(1, second))
	c.pass(1900 * step.Millisecond)
	c.cut = func(from, to uint64) bool { return from == c.lead && to == c.follower }
	c.pass(150 * step.Millisecond)
	c.cut = nil
	c.answerPulled(c.follower, step.Finish, "", held...)
	if reply := r.replies[r.lastReq-1]; reply != nil {
		t.Errorf("another worker got %q", pulledBodies(reply))
	}
	c.wantUnfinished(0)
}

func TestLateFinishWithoutALeaderGetsAResponse(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.fill(1)
	held := c.pull(c.follower, 1, second, "0")
	c.pass(2 * second)
	c.kill(c.lead)
	c.answerPulled(c.follower, step.Finish, "NO_ANSWER", held...)
}

func TestMessageThatCrashesItsWorkerDiesAlone(t *testing.T) {
	for _, test := range []struct{ partitions, attempts, crashes int }{{1, 1, 2}, {1, 2, 2}, {1, 5, 5}, {6, 1, 2}, {6, 3, 3}} {
		withPolicy(t, test.partitions, fmt.Sprintf(`{"max_attempts": %d, "backoff": "100ms", "jitter": 0}`, test.attempts), func(c *relayRigs, at uint64) {
			c.fill(12)
			finished, crashes := 0, 0
			for held := c.call(at, pullOf(50, second)).Pulled; len(held) > 0; held = c.call(at, pullOf(50, second)).Pulled {
				if slices.ContainsFunc(held, func(m step.PulledMessage) bool { return string(m.Stored) == "3" }) {
					crashes++
					c.pass(2 * second)
					continue
				}
				for _, m := range held {
					c.answerPulled(c.third, step.Finish, "", m)
					finished++
				}
			}
			if (policyRig{c.rigs}).wantStored("t.dead", "3"); finished != 11 || crashes != test.crashes {
				t.Errorf("%+v: %d of 11 healthy messages are finished, after %d crashes", test, finished, crashes)
			}
		})
	}
}

func TestExpiredBatchDoesNotSlowOtherWorkers(t *testing.T) {
	withPolicy(t, 1, `{"backoff": "0s"}`, func(c *relayRigs, at uint64) {
		c.fill(4)
		c.pull(at, 4, second, "0 1 2 3")
		c.pull(at, 4, second, "0 1 2 3")
	})
}

func TestSuspectHoldsUpNoOtherWorker(t *testing.T) {
	for _, partitions := range []int{1, 3} {
		withPolicy(t, partitions, `{}`, func(c *relayRigs, at uint64) {
			send := policyRig{c.rigs}.send
			send("long job")
			c.pull(at, 1, 60*second, "long job")
			send("suspect")
			for range 2 {
				c.joinAs("crashes", at, 1).hangUp()
			}
			c.pass(3 * second)
			c.pull(at, 5, 60*second, "suspect")
			send("next")
			c.pull(at, 5, 60*second, "next")
		})
	}
}

func TestSuspectJoinsNoBatch(t *testing.T) {
	withPolicy(t, 1, `{"max_attempts": 1}`, func(c *relayRigs, at uint64) {
		c.fill(3)
		c.pull(at, 2, second, "0 1")
		c.pass(995 * step.Millisecond)
		c.pull(at, 5, second, "2") // the suspects return while this pull waits for more
		c.pull(at, 5, second, "0")
	})
}

func TestTimeoutsShrinkTheWindowOfPulls(t *testing.T) {
	withPolicy(t, 1, `{"backoff": "0s"}`, func(c *relayRigs, at uint64) {
		c.fill(100)
		cl := c.nodes[at].dialAs(nsq.ClientConfig{MsgTimeoutMS: 1000, Capabilities: nsq.AllCapabilities &^ (nsq.CapCauses | nsq.CapOrigin)})
		cl.Subscribe("t", "ch")
		c.pass(200 * step.Millisecond)
		var sizes []int
		for _, ignored := range []int{2, 0, 0, 0, 0, 0, 0} {
			cl.Pull(16, 100)
			c.pass(200 * step.Millisecond)
			held := cl.deliveries()
			for _, n := range held[ignored:] {
				cl.Finish(n.ID)
			}
			sizes = append(sizes, len(held))
			c.pass(2 * second)
		}
		if sizes[1] != 4 || sizes[6] != 16 {
			t.Errorf("the pulls get %v messages", sizes)
		}
	})
}

func TestSkippedMessagesDoNotWidenTheWindow(t *testing.T) {
	withPolicy(t, 1, `{"backoff": "30s"}`, func(c *relayRigs, at uint64) {
		c.fill(300)
		cl := c.nodes[at].dialAs(nsq.ClientConfig{MsgTimeoutMS: 1000, SampleRate: 10})
		cl.Subscribe("t", "ch")
		cl.Ready(4)
		c.pass(2500 * step.Millisecond)
		cl.deliveries()
		c.pass(3 * second)
		if got := len(cl.deliveries()); got != 3 {
			t.Errorf("a consumer that never answers gets %d messages in three timeouts", got)
		}
	})
}

func TestNodeThatDisconnectsAConsumerCausesNoFailure(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 2)
	c.do(1, setPolicy("t", "ch", `{"max_attempts": 1}`))
	c.pass(30 * second) // until the groups have different leaders
	q := publishing(0, "healthy")
	q.Partition = new(0)
	c.do(1, q)
	home := c.other(c.leader(1), c.leader(2))
	otherLeader := c.other(c.topicLeader(), home)
	for attempt := range 3 {
		cl := c.client(home, "worker", 1)
		c.receive(cl, fmt.Sprint("healthy/", attempt+1))
		c.cut = func(from, to uint64) bool { return from == home && to == otherLeader }
		if c.pass(4 * second); !cl.gone {
			t.Fatalf("node %d has kept consumer %d; the leaders are %d and %d", home, attempt, c.leader(1), c.leader(2))
		}
		c.cut = nil
		c.pass(second)
	}
}

func TestStatisticsListEachWorker(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.fill(5)
	pull := func(address string, count int64) []step.PulledMessage {
		q := pullOf(count, 60*second)
		q.Pull.From = step.Worker{Address: address, Host: "host", UserAgent: "curl"}
		return c.call(1, q).Pulled
	}
	want := func(want ...string) {
		t.Helper()
		var got []string
		for _, x := range c.nodes[1].stats("t", "ch").Clients {
			got = append(got, fmt.Sprintf("%s holds %d, finished %d", x.RemoteAddress, x.InFlight, x.FinishCount))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	pull("host:1", 3)
	c.answerPulled(2, step.Finish, "", pull("host:2", 1)...)
	c.answerPulled(2, step.Finish, "", pull("host:3", 1)...)
	want("host:1 holds 3, finished 0", "host:3 holds 0, finished 2")
	c.pass(31 * second)
	want("host:1 holds 3, finished 0")
}

func TestLateFinishOfASuspectEndsItsIsolation(t *testing.T) {
	withPolicy(t, 1, `{"max_attempts": 1}`, func(c *relayRigs, at uint64) {
		c.fill(4)
		held := c.pull(at, 2, second, "0 1")
		busy := c.consumer(at, 1)
		c.pass(2 * second) // both become suspects, which the busy consumer cannot take
		busy.deliveries()
		busy.Ready(2)
		c.pass(second / 5)
		c.answerPulled(at, step.Finish, ",", held...)
		c.pass(second / 5)
		if got := busy.deliveries(); len(got) != 1 {
			t.Errorf("the consumer with free credit got %d messages", len(got))
		}
	})
}
