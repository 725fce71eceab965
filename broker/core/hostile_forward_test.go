package core

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/step"
)

// isolate cuts a node off from all others.
func (c *rigs) isolate(node uint64) {
	c.cut = func(from, to uint64) bool { return from == node || to == node }
}

// answers consumes a client's responses and counts those that start with prefix.
func answers(cl *connection, prefix string) (n int) {
	for _, line := range cl.got() {
		if strings.HasPrefix(line, prefix) {
			n++
		}
	}
	return n
}

// itemKinds returns the type of each message in a peer frame.
func itemKinds(data []byte) (kinds []byte) {
	f, err := cluster.DecodeFrame(data)
	if err != nil {
		panic(err)
	}
	d := codec.Decoder{In: f.Items}
	for len(d.In) > 0 {
		kind := d.Byte()
		body := d.Bytes()
		switch kind {
		case cluster.Mark, cluster.Receipt:
		case cluster.Piece:
			kinds = append(kinds, body[0])
		default:
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// If the creation of a topic times out, the next request for the topic creates it.
func TestTopicIsMadeAfterItWasGivenUp(t *testing.T) {
	for name, leads := range map[string]bool{"a follower wanted it": false, "a leader without a majority took it": true} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			c.publish(1, "OK", "a")
			node := c.leader(0)
			if !leads {
				node = c.other(node)
			}
			c.isolate(node)
			for !leads && c.nodes[node].core.consensus.Replicas[0].Serving != 0 {
				c.pass(25 * step.Millisecond) // Wait until the node knows that there is no leader.
			}
			p := c.nodes[node].dial()
			p.Publish("new", []byte("b"))
			c.pass(7 * second)
			if got := fmt.Sprint(p.got()); !strings.Contains(got, "READ_ONLY_DEGRADED") {
				t.Errorf("a publish that was not even proposed: %s", got)
			}
			c.cut = nil
			c.pass(3 * second)
			p = c.nodes[node].dial()
			p.Publish("new", []byte("c"))
			c.pass(6 * second)
			if got := p.got(); fmt.Sprint(got) != "[OK]" {
				t.Errorf("a publish to the topic, once there is a majority: %q", got)
			}
			c.same()
		})
	}
}

// A lost forwarded publish is resent even while new publishes keep being forwarded.
func TestLostForwardUnderLoad(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	from := c.other(c.leader(1))
	p := c.nodes[from].dial()
	c.isolate(from)
	p.Publish("t", []byte("lost"))
	c.settle()
	c.cut = nil
	for i := range 20 {
		p.Publish("t", fmt.Append(nil, i))
		c.pass(100 * step.Millisecond)
	}
	if n := answers(p, "OK"); n != 21 {
		t.Errorf("%d of 21 publishes are acknowledged", n)
	}
}

// A large forwarded publish waits at the leader for the next journal file. Retries alone
// would never find enough room in the current file.
func TestALargeForwardWaitsForAFile(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	own, other := c.nodes[lead].dial(), c.nodes[c.other(lead)].dial()
	done := 0
	for i := range 50 {
		own.Publish("t", bytes.Repeat([]byte("x"), 7000))
		other.Publish("t", bytes.Repeat([]byte("y"), 13000))
		c.pass(40 * step.Millisecond)
		if done += answers(other, "OK"); done < i {
			t.Fatalf("publish %d is not acknowledged when the next one comes", done+1)
		}
	}
}

// A lost forwarded publish does not block the publishes that the follower forwards after it
// has installed a snapshot.
func TestForwardsGoOnBehindASnapshot(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 2 << 10, FileSize: 16 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	from := c.other(lead)
	term := c.nodes[lead].core.View(1).Term
	c.isolate(from)
	p := c.nodes[from].dial()
	p.Publish("t", []byte("lost"))
	c.pass(6 * second)
	if n := answers(p, "E_PUB_FAILED QUORUM_LOST"); n != 1 {
		t.Fatalf("%d answers to a publish that was forwarded and lost", n)
	}
	for i := range 40 {
		c.publish(lead, "OK", fmt.Sprint(i, strings.Repeat("x", 100)))
	}
	c.cut = nil
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool { return slices.Contains(itemKinds(e.Data), cluster.Forward) })
	}
	c.pass(second)
	if c.nodes[from].points[step.PointSnapshotInstalled] == 0 || c.nodes[lead].core.View(1).Term != term {
		t.Fatal("no snapshot is installed, or another node leads: nothing is tested")
	}
	c.carry = nil
	c.pass(second) // The lost publish is resent.
	c.publish(from, "OK", "next")
	c.pass(second)
	c.same()
}

// However many forwarded publishes wait for an unreachable leader, each resend fits in one
// frame. All of them arrive once the leader is reachable.
func TestMuchIsForwardedAgain(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 1 << 20})
	c.publish(1, "OK", "first")
	from := c.other(c.leader(1))
	largest := 0
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			lost := slices.Contains(itemKinds(e.Data), cluster.Forward)
			if lost && c.nodes[from].points[step.PointForwardedAgain] > 0 {
				largest = max(largest, len(e.Data))
			}
			return lost
		})
	}
	var clients []*connection
	for range 40 {
		p := c.nodes[from].dial()
		p.Publish("t", make([]byte, 200<<10))
		clients = append(clients, p)
	}
	c.pass(second)
	if most := resendBytes + 300<<10; largest == 0 || largest > most {
		t.Errorf("a frame of %d bytes, want at most %d", largest, most)
	}
	c.carry = nil
	c.pass(3500 * step.Millisecond)
	for _, p := range clients {
		if got := fmt.Sprint(p.got()); got != "[OK]" {
			t.Fatalf("a publish that waited: %s", got)
		}
	}
	c.same()
}

// The leader refuses an invalid forwarded publish, and later publishes are not blocked by
// it.
func TestAnInvalidForwardIsRefused(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1}) // Only this level limits the delay of a forwarded publish.
	c.publish(1, "OK", "first")
	from := c.other(c.leader(1))
	c.nodes[from].core.Config.Limits.MaxDeferMS *= 2 // As during a rolling configuration change.
	p, other := c.nodes[from].dial(), c.nodes[from].dial()
	p.DeferredPublish("t", c.cfg.WithDefaults().Limits.MaxDeferMS+1, []byte("for too long"))
	other.Publish("t", []byte("behind it"))
	c.pass(50 * step.Millisecond)
	if got := fmt.Sprint(p.got()); !strings.HasPrefix(got, "[E_DPUB_FAILED the node that leads refuses it: its delay is") {
		t.Errorf("a deferral that the leader does not allow: %s", got)
	}
	other.want("OK")
}

// If the leader's refusal is lost, the resent publish is refused again, even if later
// publishes were accepted.
func TestALostRefusalIsRepeated(t *testing.T) {
	c := newCluster(t, 3, step.Config{InitialLevel: 1}) // Only this level limits the delay of a forwarded publish.
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	from := c.other(lead)
	c.nodes[from].core.Config.Limits.MaxDeferMS *= 2
	c.carry = func(node uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			kinds := itemKinds(e.Data)
			return node == lead && (slices.Contains(kinds, cluster.Refused) || slices.Contains(kinds, cluster.Taken))
		})
	}
	refused, taken := c.nodes[from].dial(), c.nodes[from].dial()
	refused.DeferredPublish("t", c.cfg.WithDefaults().Limits.MaxDeferMS+1, []byte("for too long"))
	c.settle()
	taken.Publish("t", []byte("behind it"))
	c.pass(100 * step.Millisecond)
	taken.want("OK")
	refused.want()
	c.carry = nil
	c.pass(500 * step.Millisecond)
	if got := fmt.Sprint(refused.got()); !strings.HasPrefix(got, "[E_DPUB_FAILED the node that leads refuses it") {
		t.Errorf("a refusal that was lost: %s", got)
	}
	c.publish(from, "OK", "next")
	c.pass(100 * step.Millisecond)
	for _, taken := range c.nodes[lead].core.consensus.Replicas[1].Streams {
		for seq := range taken.Last {
			if why := taken.RefusalOf(seq + 1).Text; why != "" {
				t.Errorf("a refusal is kept of which everybody knows: %s", why)
			}
		}
	}
}

// A leader that waits for its next journal file applies entries later than its followers. It still
// accepts a forwarded publish for a partition that it has not opened yet.
func TestAForwardIsAheadOfTheLeader(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	from := c.nodes[c.other(lead)]
	slow := c.nodes[lead]
	c.publish(lead, "OK", strings.Repeat("x", 40<<10)) // The next file exists now.
	slow.hung = true
	slow.dial().Publish("t", make([]byte, 30<<10))
	c.pass(10 * step.Millisecond)
	p := from.dial()
	p.Publish("new", []byte("a"))
	c.settle()
	if len(slow.core.Groups[0].Partitions) != 1 || len(from.core.Groups[0].Partitions) != 2 {
		t.Fatal("the leader has the partition, or nobody: nothing is tested")
	}
	slow.hung = false
	c.pass(second)
	p.want("OK")
}
