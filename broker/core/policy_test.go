package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/policy"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// policyRig is a cluster with a channel t/ch that has a policy.
type policyRig struct{ *rigs }

func newPolicyRig(t *testing.T, nodes int, cfg step.Config, body string) policyRig {
	c := policyRig{newCluster(t, nodes, cfg)}
	c.createChannel("t", "ch")
	c.must(1, setPolicy("t", "ch", body))
	return c
}

func (c policyRig) groupOf(topic string) uint32 {
	return c.nodes[c.other()].core.Meta.ByName[topic].Group
}

// lead returns the ID of the node that leads the first partition of topic t.
func (c policyRig) lead() uint64 { return c.leader(c.groupOf("t")) }

func (c policyRig) send(bodies ...string) {
	c.t.Helper()
	q := step.Request{Kind: step.ReqPublish, Topic: "t"}
	for _, body := range bodies {
		q.Bodies = append(q.Bodies, []byte(body))
	}
	c.must(c.other(), q)
}

// run lets time pass in steps of 10 ms, and passes each delivery to handle.
func (c policyRig) run(cl *connection, ns int64, handle func(nsq.Notice)) {
	for end := c.now.Mono + ns; c.now.Mono < end; c.pass(10 * step.Millisecond) {
		for _, n := range cl.deliveries() {
			handle(n)
		}
	}
}

// kills makes the given messages fail until they are dead letters.
func (c policyRig) kills(bodies ...string) {
	c.t.Helper()
	c.send(bodies...)
	cl := c.consumer(c.lead(), 1000)
	c.run(cl, 300*step.Millisecond, func(n nsq.Notice) { cl.Requeue(n.ID, 0) })
	cl.hangUp()
	c.pass(100 * step.Millisecond)
}

// stored returns the messages of all partitions of a topic.
func (c policyRig) stored(topic string) (list []step.StoredMessage) {
	c.t.Helper()
	at := c.other()
	t := c.nodes[at].core.Meta.ByName[topic]
	for number := 0; t != nil && number < t.Width(); number++ {
		for from := uint64(0); ; {
			read := c.call(at, step.Request{Kind: step.ReqRead, Topic: topic, Partition: &number, Offset: from, Count: maxRead}).Read
			if len(read) == 0 {
				break
			}
			list, from = append(list, read...), read[len(read)-1].Offset+1
		}
	}
	return list
}

func (c policyRig) wantStored(topic string, want ...string) {
	c.t.Helper()
	var got []string
	for _, m := range c.stored(topic) {
		got = append(got, string(m.Body))
	}
	slices.Sort(got)
	if want = slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
		c.t.Errorf("topic %s has %q, want %q", topic, got, want)
	}
}

// check compares the nodes' states, and their counters with a recount.
func (c policyRig) check() {
	c.t.Helper()
	c.pass(300 * step.Millisecond)
	c.same()
	for id, r := range c.nodes {
		wrong := r.core.delivery.Miscounted() + r.core.delivery.Idle() + r.core.Malformed
		for _, g := range r.core.Groups {
			wrong += g.Anomaly
		}
		if wrong != "" {
			c.t.Errorf("node %d: %s", id, wrong)
		}
	}
}

// failOver restarts the leader of topic t after another node has taken over.
func (c policyRig) failOver() {
	old := c.lead()
	c.kill(old)
	c.pass(3 * second)
	c.start(old)
	c.pass(5 * second) // leadership returns to the restarted node meanwhile
}

func headersOf(m step.StoredMessage) map[string]string {
	headers := map[string]string{}
	for _, h := range m.Headers {
		headers[string(h.Name)] = string(h.Value)
	}
	return headers
}

func messageBodies(n int) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprint("m", i))
	}
	return list
}

func TestDefaultPolicyBacksOffAndMovesTheMessage(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{}`)
	c.must(1, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("poison")},
		Extension: &nsq.Extension{Key: []byte("k"), Headers: []nsq.Header{{Name: []byte("trace"), Value: []byte("7")}}}})
	cl := c.consumer(1, 1)
	var times []int64
	var id nsq.MessageID
	c.run(cl, 20*second, func(n nsq.Notice) {
		times, id = append(times, c.now.Mono), n.ID
		cl.Requeue(n.ID, 90_000) // as go-nsq does
	})
	if len(times) != 5 {
		t.Fatalf("%d deliveries, want 5", len(times))
	}
	for i := range 4 {
		if gap, least := times[i+1]-times[i], int64(second)<<i; gap < least || gap > least*12/10+20*step.Millisecond {
			t.Errorf("retry %d came after %d ms", i+1, gap/step.Millisecond)
		}
	}
	c.wantStored("t")
	c.wantStored("t.dead", "poison")
	letter := c.stored("t.dead")[0]
	h := headersOf(letter)
	got := fmt.Sprintf("%s %s %s/%s %s %s", letter.Key, h["trace"], h["dead-letter-topic"], h["dead-letter-channel"], h["dead-letter-reason"], h["dead-letter-failures"])
	published, first, at := h["dead-letter-published-at"], h["dead-letter-first-failed-at"], h["dead-letter-at"]
	if got != "k 7 t/ch requeued 5" || h["dead-letter-id"] != id.String() || !strings.HasPrefix(published, "2023-11-14T22:13:2") || published >= first || first >= at {
		t.Errorf("dead letter with the key %q and the headers %v", letter.Key, h)
	}
	if s := c.nodes[1].stats("t", "ch"); s.DeadLetters != 1 || s.Retrying != 0 || s.Depth != 0 || s.Policy.MaxAttempts != 5 {
		t.Errorf("statistics: %+v", s)
	}
	c.check()
}

func TestReportedAttemptsStayWithinTheClientsLimit(t *testing.T) {
	for body, want := range map[string]string{
		`{"max_attempts": 7, "backoff": "0s"}`:                             "[1 2 3 4 5 5 5]",
		`{"max_attempts": 7, "backoff": "0s", "max_reported_attempts": 0}`: "[1 2 3 4 5 6 7]",
	} {
		c := newPolicyRig(t, 1, step.Config{}, body)
		c.send("a")
		cl := c.consumer(1, 1)
		var got []uint16
		c.run(cl, 300*step.Millisecond, func(n nsq.Notice) {
			got = append(got, n.Attempts)
			cl.Requeue(n.ID, 0)
		})
		if fmt.Sprint(got) != want {
			t.Errorf("%s: attempts %v, want %s", body, got, want)
		}
		c.wantStored("t.dead", "a")
	}
}

func TestRequeueDelayCanBeHonored(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"backoff": "100ms", "honor_requeue_delay": true}`)
	c.send("a")
	cl := c.consumer(1, 1)
	cl.Requeue(cl.deliveries()[0].ID, 1000)
	c.pass(900 * step.Millisecond)
	cl.want()
	c.pass(200 * step.Millisecond)
	cl.want("a/2")
}

func TestTimeoutsAreFailures(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 2, "backoff": "5s", "jitter": 0}`)
	c.send("a")
	cl := c.nodes[1].dialAs(nsq.ClientConfig{ClientID: "slow", MsgTimeoutMS: 1000})
	cl.Subscribe("t", "ch")
	cl.Ready(1)
	cl.want("a/1")
	c.pass(5900 * step.Millisecond)
	cl.want()
	c.pass(200 * step.Millisecond)
	cl.want("a/2")
	c.pass(1100 * step.Millisecond)
	if list := c.stored("t.dead"); len(list) != 1 || headersOf(list[0])["dead-letter-reason"] != "timeout" {
		t.Errorf("dead letters: %+v", list)
	}
	c.check()
}

func TestFailoversAreNotFailuresAndKeepTheCount(t *testing.T) {
	c := newPolicyRig(t, 3, step.Config{}, `{"max_attempts": 3, "backoff": "0s"}`)
	c.send("healthy", "poison")
	failures := 0
	for range 4 {
		cl := c.consumer(c.lead(), 2)
		for _, n := range cl.deliveries() {
			if string(n.Body) == "poison" {
				failures++
				cl.Requeue(n.ID, 0)
			}
		}
		c.pass(100 * step.Millisecond)
		c.failOver()
	}
	if failures != 3 {
		t.Errorf("the poison message failed %d times, want 3", failures)
	}
	c.wantStored("t", "healthy")
	c.wantStored("t.dead", "poison")
	c.check()
}

func TestExistingDeadLetterTopicGainsAPartition(t *testing.T) {
	c := policyRig{newCluster(t, 3, step.Config{DataGroups: 3})}
	c.createChannel("t", "ch")
	c.createChannel("dead", "a")
	c.createChannel("dead", "b")
	c.createChannel("later", "ch")
	c.must(2, setPolicy("t", "ch", `{"max_attempts": 1, "dead_letter_topic": "dead"}`))
	c.kills("x")
	c.failOver()
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "dead", Partitions: 1})
	c.must(1, step.Request{Kind: step.ReqPublish, Topic: "dead", Bodies: [][]byte{[]byte("y")}})
	c.must(1, step.Request{Kind: step.ReqPublish, Topic: "dead", Bodies: [][]byte{[]byte("z")}})
	c.pass(100 * step.Millisecond)
	c.wantStored("dead", "x", "y", "z")
	core := c.nodes[1].core
	dead := core.Meta.ByName["dead"]
	if p := core.PartitionAt(dead.At(1)); dead.Width() != 2 || p.Next != 1 || len(p.Channels) != 2 || !p.Channels[1].Unfinished(0) {
		t.Errorf("topic %+v, partition %+v", dead, p)
	}
	restored := policyRig{c.restored(c.backup(1, nil))}
	restored.wantStored("dead", "x", "y", "z")
	added := dead.At(1)
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "dead"})
	if c.check(); core.PartitionAt(added) != nil || core.Meta.TopicOf(added.Partition) != nil {
		t.Error("the added partition outlives its topic")
	}
}

func TestDeletedDeadLetterTopicIsCreatedAgain(t *testing.T) {
	c := newPolicyRig(t, 3, step.Config{}, `{"max_attempts": 1}`)
	c.must(2, step.Request{Kind: step.ReqDelete, Topic: "t.dead"})
	c.kills("a")
	c.pass(second)
	c.wantStored("t")
	c.wantStored("t.dead", "a")
	c.check()
}

func TestDyingMessageWaitsForDiskSpace(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.send("a")
	cl := c.consumer(1, 1)
	c.nodes[1].noRoom = true
	for c.call(1, step.Request{Kind: step.ReqPublish, Topic: "filler", Bodies: [][]byte{make([]byte, 1000)}}).Code == "" {
		c.pass(step.Millisecond)
	}
	for c.call(1, step.Request{Kind: step.ReqPublish, Topic: "filler", Bodies: [][]byte{{1}}}).Code == "" {
		c.pass(step.Millisecond)
	}
	cl.Requeue(cl.deliveries()[0].ID, 0)
	c.pass(3 * second)
	cl.want()
	c.wantStored("t", "a")
	if !c.nodes[1].logged("dead letters cannot be moved yet") {
		t.Error("the log does not say that the move waits")
	}
	c.nodes[1].noRoom = false
	c.pass(10 * second)
	c.wantStored("t")
	c.wantStored("t.dead", "a")
	c.check()
}

func TestDeadLettersAreReadBackFromTheJournal(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"backoff": "1h"}`)
	all := messageBodies(300)
	c.kills(all...)
	c.must(1, setPolicy("t", "ch", `{"max_attempts": 1}`))
	c.kill(1)
	c.start(1).evictBodies()
	c.pass(second)
	c.wantStored("t")
	c.wantStored("t.dead", all...)
	c.check()
}

func TestChannelStopsNewDeliveriesWhileTooManyAreRetrying(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"backoff": "1s", "max_retrying": 3}`)
	c.send(messageBodies(10)...)
	cl, seen := c.consumer(1, 1), 0
	c.run(cl, 500*step.Millisecond, func(n nsq.Notice) {
		seen++
		cl.Requeue(n.ID, 0)
	})
	if s := c.nodes[1].stats("t", "ch"); seen != 3 || s.Retrying != 3 || s.Depth != 7 {
		t.Errorf("%d deliveries, and %+v", seen, s)
	}
	c.check()
	c.run(cl, second, func(n nsq.Notice) { cl.Finish(n.ID) })
	c.wantStored("t")
}

func TestChannelPausesItself(t *testing.T) {
	c := newPolicyRig(t, 3, step.Config{}, `{"max_attempts": 1, "pause_after_dead": 3, "pause_window": "30s"}`)
	paused := func() bool { return c.nodes[c.lead()].stats("t", "ch").Paused }
	c.kills("a", "b")
	c.pass(30 * second)
	c.kills("c", "d")
	if paused() {
		t.Fatal("deaths outside the window count")
	}
	c.must(1, step.Request{Kind: step.ReqTransfer, Group: c.groupOf("t"), Node: c.other(c.lead())})
	c.pass(200 * step.Millisecond)
	if c.kills("e"); !paused() {
		t.Fatal("the channel is not paused")
	}
	c.must(1, step.Request{Kind: step.ReqResume, Topic: "t", Channel: "ch"})
	if c.kills("f"); paused() {
		t.Error("deaths before the pause count again")
	}
}

func redrive(kind step.RequestKind, body string) step.Request {
	return step.Request{Kind: kind, Topic: "t", Channel: "ch", Setting: policy.RedriveName, Value: []byte(body)}
}

func TestRedriveKeepsItsRateAndSurvivesAFailover(t *testing.T) {
	c := newPolicyRig(t, 3, step.Config{}, `{"max_attempts": 1}`)
	c.createChannel("t", "other")
	c.createChannel("t.dead", "audit")
	c.must(1, setPolicy("t", "other", `{"max_attempts": 1}`))
	all := messageBodies(40)
	c.kills(all...)
	other := c.subscribe("t", "other", 100)
	c.run(other, 200*step.Millisecond, func(n nsq.Notice) {
		if string(n.Body) == "m0" {
			other.Requeue(n.ID, 0)
		} else {
			other.Finish(n.ID)
		}
	})
	c.must(2, redrive(step.ReqSet, `{"rate": 10}`))
	c.pass(second)
	if n := len(c.stored("t")); n < 9 || n > 12 {
		t.Errorf("%d messages have returned after a second", n)
	}
	other.want()
	c.failOver()
	if got := c.must(3, redrive(step.ReqGet, "")); !strings.Contains(got, `{"state":"done","from":"t.dead","rate":10,"moved":40}`) {
		t.Errorf("the redrive is %s", got)
	}
	c.wantStored("t.dead", "m0") // the other channel's dead letter
	if headers := c.stored("t")[0].Headers; len(headers) != 0 {
		t.Errorf("a redriven message has the headers %q", headers)
	}
	lead := c.nodes[c.lead()]
	if s, audit := lead.stats("t", "other"), lead.stats("t.dead", "audit"); s.Depth != 0 || s.MessageCount != 40 || audit.Depth != 1 {
		t.Errorf("the other channel has %+v, and the dead-letter topic %+v", s, audit)
	}
	if got := c.finishAll(c.consumer(c.lead(), 100)); !slices.Equal(got, all) {
		t.Errorf("the channel gets %q", got)
	}
	c.check()
}

func TestRedriveEndsAlthoughTheMessagesDieAgain(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.kills("a", "b")
	cl, seen := c.consumer(1, 10), 0
	c.must(1, redrive(step.ReqSet, ""))
	c.run(cl, second, func(n nsq.Notice) {
		seen++
		cl.Requeue(n.ID, 0)
	})
	if c.wantStored("t.dead", "a", "b"); seen != 2 || len(c.stored("t.dead")[0].Headers) != 8 {
		t.Errorf("%d deliveries, and the dead letters %+v", seen, c.stored("t.dead"))
	}
	c.check()
}

func TestRedriveWaitsForAPausedTopicAndCanBeCancelled(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.kills("a", "b", "c")
	c.must(1, step.Request{Kind: step.ReqPause, Topic: "t"})
	c.must(1, redrive(step.ReqSet, `{"rate": 1}`))
	c.pass(3 * second)
	c.must(1, step.Request{Kind: step.ReqResume, Topic: "t"})
	c.pass(500 * step.Millisecond)
	c.must(1, redrive(step.ReqUnset, ""))
	c.pass(3 * second)
	c.wantStored("t", "a")
	c.wantStored("t.dead", "b", "c")
	c.check()
}

func TestBackupKeepsMessagesThatMoveMeanwhile(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.kills("redriven")
	c.send("dies")
	data := c.backup(1, atCopy(1, func() {
		c.kills("late")
		c.must(1, redrive(step.ReqSet, ""))
		c.pass(second)
		c.must(1, redrive(step.ReqUnset, "")) // otherwise the restored cluster would repeat it
	}))
	restored := policyRig{c.restored(data)}
	restored.wantStored("t", "dies")
	restored.wantStored("t.dead", "redriven")
	restored.kills("new")
	restored.must(1, redrive(step.ReqSet, ""))
	restored.pass(second)
	restored.wantStored("t", "dies", "new", "redriven")
	restored.check()
}

func TestSalvageKeepsPoliciesAndDeadLetters(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1, "dead_letter_topic": "dead"}`)
	c.kills("a")
	c.kill(1)
	_, found, _ := c.disks[1].salvage()
	if len(found.Policies) != 1 || found.Policies[0].Channel != "ch" || !strings.Contains(string(found.Policies[0].JSON), `"dead_letter_topic":"dead"`) {
		t.Errorf("policies: %q", found.Policies)
	}
	if len(found.Topics) != 2 || found.Topics[0].Name != "dead" || len(found.Topics[0].Messages) != 1 || len(found.Topics[1].Messages) != 0 {
		t.Errorf("topics: %+v", found.Topics)
	}
}

func TestDeadLetterOutlivesTheMessagesTTL(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.must(1, step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte("a")},
		Extension: &nsq.Extension{Headers: []nsq.Header{{Name: []byte(nsq.TTLHeader), Value: []byte("5s")}}}})
	c.kills("b")
	c.pass(10 * second)
	if got := c.subscribe("t.dead", "ch", 10).deliveries(); len(got) != 2 {
		t.Errorf("%d dead letters are delivered, want 2", len(got))
	}
	c.must(1, redrive(step.ReqSet, ""))
	c.pass(second)
	if list := c.stored("t"); len(list) != 2 || headersOf(list[0])[nsq.TTLHeader] != "5s" {
		t.Errorf("the redriven messages are %+v", list)
	}
	c.check()
}
