package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/internal/testsize"
)

// usedIDs holds the ranges of message IDs that clusters have given out.
type usedIDs []state.Span

// use publishes to an old topic and to one that no backup has, and notes the IDs as if each had got
// a million messages.
func (u *usedIDs) use(c *rigs, name string) {
	c.t.Helper()
	for _, topic := range []string{"t", "new"} {
		id := c.call(1, step.Request{Kind: step.ReqPublish, Topic: topic, Bodies: [][]byte{{1}}}).Stored.First
		s := state.Span{Lo: id, Hi: id + 1_000_000}
		if id == 0 || slices.ContainsFunc(*u, func(x state.Span) bool { return x.Lo < s.Hi && s.Lo < x.Hi }) {
			c.t.Fatalf("%s gives topic %s the ID %016x; the used ones are %x", name, topic, id, *u)
		}
		*u = append(*u, s)
	}
}

func TestRestoredClusterUsesNoIDAgain(t *testing.T) {
	for _, level := range []uint8{state.Level1, state.Level4, state.MaxLevel} {
		original, used := newCluster(t, 1, step.Config{InitialLevel: level}), usedIDs{}
		original.publish(1, "OK", "old")
		data := original.backup(1, nil)
		used.use(original, "the original")

		first := original.restored(data, data, data)
		idle := first.backup(2, nil)
		used.use(first, "the first restore")
		first.wantConsistent()
		again := first.restored(data)
		used.use(again, "the second restore")
		c := again.restored(idle)
		for i := range 5 {
			c.createChannels(fmt.Sprint("filler", i))
			data = c.backup(1, nil)
			used.use(c, fmt.Sprint("generation ", i))
			c = c.restored(data)
		}
		c.now.Wall += 20 * 365 * 24 * 3600 * second
		c = c.restored(data)
		used.use(c, "a restore after 20 years")
		if got := c.drain("t", "ch"); len(got) != 2 || got[0] != "old" {
			t.Errorf("level %d: the topic has %q", level, got)
		}
	}
}

// changeAtRandom makes the same change to every cluster for which it gets the same stream, and
// describes what a client sees of it.
func (c *rigs) changeAtRandom(draws *random.Stream, n int) string {
	channel, body := []string{"ch", "other"}[draws.Below(2)], fmt.Sprint("m", n)
	var q step.Request
	switch draws.Below(14) {
	case 0, 1, 2:
		q = publishing(0, body, body+"b")
	case 3:
		q = publishingTo(channel, body)
	case 4:
		q = onChannel([]step.RequestKind{step.ReqPause, step.ReqResume}[draws.Below(2)], "")
	case 5:
		q = onChannel(step.ReqEmpty, []string{channel, ""}[draws.Below(2)])
	case 6:
		q = onChannel(step.ReqDelete, channel)
	case 7:
		q = onChannel(step.ReqCreateChannel, channel)
	case 8:
		q = setRetention([]string{`{"max_age": "1000d"}`, `{"max_length": 6}`, `{"max_bytes": 20}`, `{}`}[draws.Below(4)])
	case 9:
		q = seekTo(step.AtOffset, 0)
	case 10:
		q = redrive(step.ReqSet, `{}`)
	case 11:
		c.kill(1)
		c.start(1)
		c.pass(3 * second)
		return "a restart"
	default:
		return c.answerAtRandom(draws, channel)
	}
	reply := c.call(1, q)
	return fmt.Sprintf("request %d for %q: %s", q.Kind, q.Channel, reply.Code)
}

func (c *rigs) answerAtRandom(draws *random.Stream, channel string) (seen string) {
	cl := c.subscribe("t", channel, 2)
	cl.Ready(0)
	for _, m := range cl.deliveries() {
		seen += fmt.Sprint(" ", string(m.Body), "/", m.Attempts)
		if draws.Permille(600) {
			cl.Finish(m.ID)
		} else {
			cl.Requeue(m.ID, 0)
		}
	}
	c.settle()
	cl.hangUp()
	return channel + " gets" + seen
}

func (c *rigs) describeQueues() (text string) {
	for _, topic := range c.call(1, step.Request{Kind: step.ReqStats}).Stats.Topics {
		text += fmt.Sprintln(topic.Name, topic.MessageCount, topic.Depth, topic.Removals)
		for _, ch := range topic.Channels {
			text += fmt.Sprintln(" ", ch.Name, ch.MessageCount, ch.Depth, ch.InFlight, ch.Deferred)
		}
	}
	return text
}

func TestSkippedOffsetsChangeNothingButIDs(t *testing.T) {
	for seed := range testsize.Pick[uint64](15, 500) {
		original, draws := newCluster(t, 1, step.Config{FileSize: 64 << 10}), random.New(seed, "before")
		original.createChannels("t", "ch")
		original.must(1, setPolicy("t", "ch", `{"max_attempts": 1}`))
		original.must(1, publishing(0, "first"))
		if seed%2 == 0 { // the skipped offsets will lie among the messages that the pause holds back
			original.must(1, onChannel(step.ReqPause, ""))
			original.must(1, publishing(0, "held"))
		}
		for n := range int(draws.Below(8)) {
			original.changeAtRandom(draws, -n)
			original.pass(2 * second)
		}
		restored := original.restored(original.backup(1, nil))
		original.kill(1)
		original.start(1)
		original.pass(3 * second)
		var history []string
		for n := range 25 {
			var seen [2]string
			for i, c := range []*rigs{original, restored} {
				seen[i] = c.changeAtRandom(random.New(seed, fmt.Sprint(n)), n)
				c.pass(2 * second)
				c.wantConsistent()
				seen[i] += "\n" + c.describeQueues()
			}
			if seen[0] != seen[1] {
				t.Fatalf("seed %d: after\n%s\nthe original has %s\nand the restored one %s", seed, history, seen[0], seen[1])
			}
			history = append(history, seen[0])
		}
	}
}

func TestSnapshotSpansSkippedOffsets(t *testing.T) {
	original := newCluster(t, 1, step.Config{DataGroups: 1})
	original.createChannels("t", "ch")
	bodies := original.fill(1, "t", 20, 100)
	data := original.backup(1, nil)
	c := original.restoredWith(step.Config{LogBytes: 1 << 10}, data, data, data)
	behind := c.other(c.leader(0), c.leader(1))
	c.kill(behind)
	bodies = append(bodies, c.fill(c.leader(1), "t", 300, 200)...)
	c.pass(5 * second)
	c.start(behind)
	c.pass(5 * second)
	if c.nodes[behind].points[step.PointSnapshotReceived] == 0 {
		t.Fatal("the node got no snapshot")
	}
	c.wantConsistent()
	wantBodies(t, c.restored(c.backup(behind, nil)).drain("t", "ch"), bodies...)
}
