package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

func pullOf(count, lease int64) step.Request {
	return step.Request{Kind: step.ReqPull, Topic: "t", Channel: "ch", Pull: &step.Pull{Count: count, Wait: 5 * second, Lease: lease}}
}

// pull pulls over HTTP, and checks the bodies.
func (c *rigs) pull(at uint64, count, lease int64, want string) []step.PulledMessage {
	c.t.Helper()
	reply := c.call(at, pullOf(count, lease))
	if got := pulledBodies(reply); got != want {
		c.t.Fatalf("pulled %q (%s), want %q", got, reply.Text, want)
	}
	return reply.Pulled
}

// pulledBodies returns the bodies in a reply, or its error code.
func pulledBodies(reply *step.Reply) string {
	var bodies []string
	for _, m := range reply.Pulled {
		bodies = append(bodies, string(m.Stored))
	}
	return reply.Code + strings.Join(bodies, " ")
}

// answerPulled answers messages over HTTP, and checks the error codes, separated by commas.
func (c *rigs) answerPulled(at uint64, action step.Action, want string, messages ...step.PulledMessage) {
	c.t.Helper()
	q := step.Request{Kind: step.ReqAnswer, Topic: "t", Channel: "ch"}
	for _, m := range messages {
		q.Answers = append(q.Answers, step.LeaseAnswer{Lease: m.Lease, Answer: step.Answer{Action: action}})
	}
	reply := c.call(at, q)
	var codes []string
	for _, r := range reply.Results {
		codes = append(codes, r.Code)
	}
	if got := reply.Code + strings.Join(codes, ","); got != want {
		c.t.Fatalf("action %d at node %d: got %q, want %q", action, at, got, want)
	}
}

func TestAnyNodeTakesTheAnswerToAPulledMessage(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.fill(3)
	held := slices.Concat(c.pull(1, 1, 60*second, "0"), c.pull(2, 1, 60*second, "1"), c.pull(3, 5, 60*second, "2"))
	c.transfer(c.third)
	c.pass(40 * second) // longer than an idle subscription lasts
	c.answerPulled(2, step.Reject, "NO_DEAD_LETTER_TOPIC", held[0])
	c.answerPulled(2, step.Finish, ",,,LEASE_LOST", append(held, held[0])...)
	c.wantUnfinished(0)
	c.pass(31 * second)
	for id, r := range c.nodes {
		if clients := r.stats("t", "ch").Clients; len(clients) > 0 {
			t.Errorf("node %d still has %+v", id, clients)
		}
	}
}

func TestADuplicatedFrameDoesNotFailAForwardedAnswer(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.fill(1)
	held := c.pull(c.follower, 1, 60*second, "0")
	c.carry = func(_ uint64, frames []step.Effect) []step.Effect {
		frames = slices.Concat(frames, frames)
		slices.Reverse(frames)
		return frames
	}
	c.answerPulled(c.third, step.Finish, "", held...)
	c.wantUnfinished(0)
}

func TestReceiptStandsForOneDelivery(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.fill(1)
	first := c.pull(c.follower, 1, second, "0")
	for range 3 {
		c.pass(800 * step.Millisecond)
		c.answerPulled(c.third, step.Extend, "", first...)
	}
	again := c.pull(c.follower, 1, 60*second, "0")
	c.answerPulled(c.third, step.Finish, "LEASE_LOST", first...)
	c.kill(c.follower)
	c.answerPulled(c.third, step.Finish, "NO_ANSWER", again...)
	c.start(c.follower)
	c.pass(3 * second)
	last := c.pull(c.follower, 1, 60*second, "0")
	again[0].Lease.Serial = last[0].Lease.Serial // serial numbers repeat after a restart
	c.answerPulled(c.third, step.Finish, "LEASE_LOST,", again[0], last[0])
}

func TestWaitingPullsAreServedInOrder(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	r, left := c.nodes[c.follower], pullOf(1, second)
	first := r.lastReq + 1
	for i, q := range []step.Request{left, pullOf(2, second), pullOf(2, second), pullOf(1, second)} {
		q.Pull.Key = uint64(i)
		r.request(q)
	}
	left.Kind = step.ReqCancelPull
	c.do(c.follower, left)
	c.fill(3)
	r.step(step.Event{Kind: step.EvStop, N: 5000})
	for i, want := range []string{"", "0 1", "2", ""} {
		if reply := r.replies[first+step.RequestID(i)]; reply == nil || pulledBodies(reply) != want {
			t.Fatalf("pull %d got %+v, want %q", i, reply, want)
		}
	}
	c.pull(c.follower, 1, second, "EXITING")
	c.pass(500 * step.Millisecond)
	c.answerPulled(c.third, step.Finish, ",", r.replies[first+1].Pulled...) // the stopping node waits for its consumers
	c.wantUnfinished(1)
}

func TestDeletedChannelEndsItsReceipts(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 3)
	c.fill(1)
	held := c.pull(1, 1, 60*second, "0")
	c.do(2, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"})
	c.pull(1, 1, second, "")
	c.answerPulled(3, step.Finish, "LEASE_LOST", held...)
}

func TestHTTPQueuesAtFeatureLevel1(t *testing.T) {
	c := newRelayRigs(t, step.Config{InitialLevel: 1}, 1)
	c.pull(1, 1, second, "FEATURE_LEVEL_TOO_LOW")
	c.answerPulled(1, step.Finish, "FEATURE_LEVEL_TOO_LOW", step.PulledMessage{Lease: step.LeaseID{Node: 2}})
	c.do(1, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{'x'}}, Trace: []nsq.Header{{Name: []byte("traceparent")}}})
}

func FuzzForwardedAnswers(f *testing.F) {
	f.Add([]byte{0, 0}, []byte{byte(step.Reject), 0, 2, 'n', 'o'})
	f.Add([]byte{1, 1, 1, 0}, []byte{byte(step.Postpone), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 0})
	f.Fuzz(func(t *testing.T, item, answer []byte) {
		r := newRig(t, step.Config{})
		r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{'x'}}})
		l := r.request(pullOf(1, second)).Pulled[0].Lease
		valid := codec.AppendUint(codec.AppendUint(codec.AppendUint([]byte("\x00\x00\x01t\x02ch\x01"), l.Life), l.Serial), l.Position)
		for _, body := range [][]byte{item, append(valid, answer...)} {
			for _, kind := range []byte{cluster.Answers, cluster.Answered} {
				_ = r.core.clients.ReceiveAnswers(r.now, 2, kind, body, &step.Effects{}) // any error is allowed
			}
		}
		r.step(step.Event{Kind: step.EvTimer})
		r.pass(2 * second)
		if wrong := r.core.Miscounted(); wrong != "" {
			t.Error(wrong)
		}
	})
}

func TestCancellationAfterTheResponseReturnsOnlyItsMessages(t *testing.T) {
	c := newWideCluster(t, 1)
	c.must(1, publishing(0, "a", "b", "c"))
	for i := range uint64(3) {
		q := pullOf(1, 60*second)
		q.Pull.Key, q.Pull.Caller = 1+i, 11+i
		c.must(1, q)
	}
	for _, x := range []step.Pull{{Key: 1}, {Caller: 13}} {
		c.must(1, step.Request{Kind: step.ReqCancelPull, Topic: "t", Channel: "ch", Pull: &x})
	}
	c.pull(1, 3, second, "a c")
}
