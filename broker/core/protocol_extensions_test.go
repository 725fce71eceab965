package core

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"pestle/broker/step"
)

// rawClient has the capabilities that add commands or errors. It writes and reads the bytes that the manual describes, without
// package nsq.
type rawClient struct {
	c      *relayRigs
	conn   *connection
	input  []byte
	ids    []string // of the messages that read has returned
	extras []string // their JSON objects
}

func withSize(block string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(block)))) + block
}

func pubExt(object, body string) string {
	return "PUB_EXT t\n" + withSize(withSize(object)[2:]+body)
}

// dialRaw connects with a limit on the bytes in flight, or 0.
func (c *relayRigs) dialRaw(at uint64, maxBytes int) *rawClient {
	r := c.nodes[at]
	cl, others := &rawClient{c: c, conn: r.dial()}, r.onSend
	cl.conn.stuck, cl.conn.silent = true, true
	r.onSend = func(e step.Effect) {
		if e.Conn == cl.conn.id {
			cl.input, r.arrived = append(cl.input, e.Data...), append(r.arrived, step.Event{Kind: step.EvSent, Conn: e.Conn, N: len(e.Data)})
		} else if others != nil {
			others(e)
		}
	}
	cl.say("  V2IDENTIFY\n"+withSize(fmt.Sprintf(`{"client_id":"at-%d","feature_negotiation":true,"extend_support":true,"max_in_flight_bytes":%d,
		"capabilities":["receipts","delay","reject","postpone","pull","ping","causes"]}`, at, maxBytes)), `\{.*`)
	return cl
}

func (c *relayRigs) subscribeRaw(at uint64) *rawClient {
	cl := c.dialRaw(at, 0)
	cl.say("SUB t ch\n", "OK")
	return cl
}

// say sends commands, and matches the frames of the next 100 ms against a pattern.
func (cl *rawClient) say(commands, want string) {
	cl.c.t.Helper()
	cl.conn.r.step(step.Event{Kind: step.EvData, Conn: cl.conn.id, Data: []byte(commands)})
	cl.await(100*step.Millisecond, want)
}

func (cl *rawClient) await(ns int64, want string) {
	cl.c.t.Helper()
	cl.c.pass(ns)
	if got := strings.Join(cl.read(), "; "); !regexp.MustCompile("^(" + want + ")$").MatchString(got) {
		cl.c.t.Fatalf("got %q, want %q", got, want)
	}
}

// read returns the frames that have arrived, and a message as BODY/ATTEMPTS.
func (cl *rawClient) read() (frames []string) {
	for len(cl.input) > 0 {
		end := 4 + binary.BigEndian.Uint32(cl.input)
		kind, data := cl.input[7], cl.input[8:end]
		if cl.input = cl.input[end:]; kind != 2 {
			frames = append(frames, string(data))
			continue
		}
		object, body := "", data[27:]
		if data[26] != 0 {
			n := 2 + binary.BigEndian.Uint16(body)
			object, body = string(body[2:n]), body[n:]
		}
		cl.ids, cl.extras = append(cl.ids, string(data[10:26])), append(cl.extras, object)
		frames = append(frames, fmt.Sprintf("%s/%d", body, data[9]))
	}
	return frames
}

func atLeaderAndFollower(t *testing.T, partitions int, test func(c *relayRigs, at uint64)) {
	for i, name := range []string{"leader", "follower"} {
		t.Run(name, func(t *testing.T) {
			c := newRelayRigs(t, step.Config{}, partitions)
			test(c, []uint64{c.lead, c.follower}[i])
			policyRig{c.rigs}.check()
			for id, r := range c.nodes {
				if wrong := r.core.Miscounted(); wrong != "" {
					t.Errorf("node %d: %s", id, wrong)
				}
			}
		})
	}
}

func TestReceiptsAndKeyedDelays(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		cl, once := c.subscribeRaw(at), pubExt(`{"##key":"k","##idempotency_key":"i","##delay_ms":2000}`, "a")
		cl.say("RDY 5\n"+once+"PING\n", `OK \{"id":"0000100000000000","partition":0,"offset":0,"duplicate":false\}; PONG`)
		cl.say("PUB_EXT t 3\n"+withSize("\x00\x00b")+once, `E_PUB_FAILED PARTITION_NOT_FOUND topic .*; OK .*"offset":0,"duplicate":true\}`)
		cl.say(pubExt(`{"##delay_ms":"2592000000"}`, "in a month"), `OK .*"offset":1,.*`)
		cl.await(1600*step.Millisecond, "")
		if cl.await(second, "a/1"); cl.extras[0] != `{"##key":"k"}` || cl.ids[0] != "0000100000000000" {
			c.t.Errorf("message %s has %s", cl.ids[0], cl.extras[0])
		}
	})
}

func TestRejectMakesADeadLetterWithItsReason(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		cl := c.subscribeRaw(at)
		c.fill(2)
		cl.say("RDY 1\n", "0/1")
		reject := "REJECT " + cl.ids[0] + "\n" + withSize("no such customer")
		cl.say(reject, "E_REJECT_FAILED NO_DEAD_LETTER_TOPIC "+cl.ids[0]+" .*")
		c.do(at, setPolicy("t", "ch", `{"max_attempts": 5, "ordered": true}`))
		cl.say(reject, "1/1")
		cl.say(reject, "E_REJECT_FAILED LEASE_LOST .*")
		dead := c.dialRaw(c.third, 0)
		dead.say("SUB t.dead ch\nRDY 5\n", "OK; 0/1")
		if !regexp.MustCompile(`reason":"rejected","dead-letter-failures":"1".*"dead-letter-error":"no such customer"`).MatchString(dead.extras[0]) {
			c.t.Errorf("the dead letter has %s", dead.extras[0])
		}
	})
}

func TestAnswersDuringAnElectionReachTheNextLeader(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.do(1, setPolicy("t", "ch", `{"max_attempts": 5}`))
	clients := []*rawClient{c.subscribeRaw(c.follower), c.subscribeRaw(c.third)} // one of the nodes will lead
	c.fill(4)
	for _, cl := range clients {
		cl.say("PULL 2\n", `./1; ./1; PULL_END 2`)
	}
	c.kill(c.lead)
	c.carry = func(uint64, []step.Effect) []step.Effect { return nil }
	c.pass(2 * second)
	for _, cl := range clients {
		cl.say("REJECT "+cl.ids[0]+"\n"+withSize("")+"POSTPONE "+cl.ids[1]+" 60000\n", "")
	}
	c.carry = nil
	c.pass(5 * second)
	policyRig{c.rigs}.wantStored("t.dead", "0", "2")
	clients[0].say("PULL 4 0\n", "PULL_END 0")
}

func TestPostponeCountsNoFailure(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		c.do(at, setPolicy("t", "ch", `{"max_attempts": 1, "max_retrying": 1, "backoff": "10s"}`))
		cl := c.subscribeRaw(at)
		c.fill(2)
		cl.say("RDY 1\n", "0/1")
		cl.say("POSTPONE "+cl.ids[0]+" 0\n", "0/2")
		cl.say("POSTPONE "+cl.ids[0]+" 2000\n", "") // max_retrying holds up the second message
		c.transfer(c.third)
		cl.await(1500*step.Millisecond, "")
		cl.await(second, "0/3")
		cl.say("FIN "+cl.ids[0]+"\n", "1/1")
		policyRig{c.rigs}.wantStored("t.dead")
	})
}

func TestAMessageThatIsGivenBackAfterCLSKeepsItsPlace(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		cl := c.subscribeRaw(at)
		c.fill(3)
		cl.say("RDY 2\n", "0/1; 1/1")
		cl.say("CLS\nPOSTPONE "+cl.ids[1]+" 0\nPOSTPONE "+cl.ids[0]+" 0\n", "CLOSE_WAIT")
		c.subscribeRaw(at).say("RDY 3\n", "0/2; 1/2; 2/1")
	})
}

func TestAMessageThatIsGivenBackInAPauseKeepsItsPlace(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		cl := c.subscribeRaw(at)
		c.fill(3)
		cl.say("RDY 2\n", "0/1; 1/1")
		cl.say("RDY 0\nPOSTPONE "+cl.ids[1]+" 0\nPOSTPONE "+cl.ids[0]+" 0\n", "")
		cl.say("RDY 2\n", "0/2; 1/2")
		cl.say("POSTPONE "+cl.ids[0]+" 0\n", "2/1")
	})
}

func TestAMessageOfACancelledPullKeepsItsPlace(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		cl := c.subscribeRaw(at)
		c.fill(3)
		cl.say("PULL 2\n", "0/1; 1/1; PULL_END 2")
		cl.say("PULL 0\nPOSTPONE "+cl.ids[1]+" 0\nPOSTPONE "+cl.ids[0]+" 0\n", "")
		cl.say("PULL 2\n", "0/2; 1/2; PULL_END 2")
		cl.say("POSTPONE "+cl.ids[0]+" 0\n", "")
		cl.say("PULL 1\n", "2/1; PULL_END 1")
	})
}

func TestPullIsCreditThatIsNotRenewed(t *testing.T) {
	atLeaderAndFollower(t, 1, func(c *relayRigs, at uint64) {
		cl := c.subscribeRaw(at)
		cl.say("PULL 2 1000\nPING\n", "PONG")
		cl.await(800*step.Millisecond, "")
		cl.await(200*step.Millisecond, "PULL_END 0")
		cl.say("PULL 2\n", "")
		c.fill(3)
		cl.say("NOP\n", "0/1; 1/1; PULL_END 2")
		cl.say("FIN "+cl.ids[0]+"\n", "")
		cl.say("PULL 5\n", "2/1; PULL_END 1")
		cl.say("PULL 5\nPULL 0\nPULL 0\n", "PULL_END 0")
		cl.say("PULL 5\n", "")
		c.transfer(c.third)
		cl.say("REQ "+cl.ids[1]+" 0\n", "1/2; PULL_END 1")
		cl.say("PULL 5\nCLS\nPULL 5\n", "PULL_END 0; CLOSE_WAIT; PULL_END 0")
		c.do(at, setPolicy("t", "ch", `{"ordered": true}`))
		c.subscribeRaw(at).say("PULL 1\nPING\n", "E_PULL_FAILED CHANNEL_ORDERED .*; PONG")
	})
}

func TestSinglePullsServeEveryPartition(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 6)
	c.fill(120)
	cl, partitions := c.subscribeRaw(1), map[string]bool{}
	for i := range 12 {
		cl.say("PULL 1\n", `\d+/1; PULL_END 1`)
		partitions[cl.ids[i][:5]] = true
		c.pass(int64(i%2) * 2 * second)
	}
	if len(partitions) != 6 {
		t.Errorf("twelve pulls got messages only from %v", partitions)
	}
}

func TestCreditInBytesCoversAllPartitions(t *testing.T) {
	for _, partitions := range []int{1, 6} {
		atLeaderAndFollower(t, partitions, func(c *relayRigs, at uint64) {
			cl, producer := c.dialRaw(at, 250), c.dialRaw(c.third, 0)
			cl.say("SUB t ch\nRDY 100\n", "OK")
			producer.say("PUB t\n"+withSize("s"), "OK.*") // the node now expects small messages
			cl.say("NOP\n", "s/1")
			producer.say(strings.Repeat("PUB t\n"+withSize(strings.Repeat("m", 100)), 12), "OK.*")
			cl.say("FIN "+cl.ids[0]+"\n", "m+/1; m+/1; m+/1")
			for i := 1; i <= 9; i++ {
				cl.say("FIN "+cl.ids[i]+"\n", "m+/1")
			}
			producer.say("PUB t\n"+withSize(strings.Repeat("L", 1000)), "OK.*")
			cl.say("FIN "+cl.ids[10]+"\n", "L+/1")
		})
	}
}

func TestExtensionsBelowTheirFeatureLevel(t *testing.T) {
	const tooLow = "_FAILED FEATURE_LEVEL_TOO_LOW .*pestle cluster upgrade"
	for level := uint8(1); level <= 2; level++ {
		c := newRelayRigs(t, step.Config{InitialLevel: level}, 1)
		if level == 1 {
			c.subscribeRaw(c.lead).say("PULL 1\n", "E_PULL"+tooLow)
			c.dialRaw(c.lead, 1).say("SUB t ch\n", "E_SUB"+tooLow)
		}
		cl := c.subscribeRaw(c.lead)
		c.fill(1)
		cl.say("RDY 1\n", "0/1")
		cl.say("REJECT "+cl.ids[0]+"\n"+withSize(""), "E_REJECT"+tooLow)
		cl.say("POSTPONE "+cl.ids[0]+" 0\n", "E_POSTPONE"+tooLow)
		c.do(c.lead, step.Request{Kind: step.ReqUpgrade})
		c.pass(3 * second)
		cl.say("POSTPONE "+cl.ids[0]+" 0\n", "0/2")
	}
}

func TestAPullWithoutAMajorityFails(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	c.kill(c.lead)
	c.kill(c.third)
	c.pass(10 * second)
	c.pull(c.follower, 1, 60*second, "READ_ONLY_DEGRADED")
	c.subscribeRaw(c.follower).say("PULL 1\nPULL 0\n", "E_PULL_FAILED READ_ONLY_DEGRADED .*")
}

func TestCleanStopsStrandNoMessageAtLevel2(t *testing.T) {
	c := newRelayRigs(t, step.Config{InitialLevel: 2}, 1)
	c.fill(1)
	for i, at := range []uint64{c.lead, c.lead, c.follower, c.follower, c.lead} {
		cl := c.subscribeRaw(at)
		cl.say("RDY 1\n", fmt.Sprint("0/", i+1))
		cl.say("CLS\nPOSTPONE "+cl.ids[0]+" 0\n", "CLOSE_WAIT; E_POSTPONE_FAILED .*")
		cl.conn.r.step(step.Event{Kind: step.EvClosed, Conn: cl.conn.id})
	}
}

func TestASlowPublishKeepsItsConnection(t *testing.T) {
	c := newRelayRigs(t, step.Config{}, 1)
	cl := c.dialRaw(c.lead, 0)
	for _, part := range []string{"PUB t\n\x00\x00\x00\x03", "a", "b"} {
		cl.say(part, "")
		cl.await(25*second, "(_heartbeat_)?")
	}
	cl.say("c", "OK .*")
}
