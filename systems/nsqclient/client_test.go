package nsqclient

import (
	"fmt"
	"testing"

	"pestle/workload"
)

func TestProducer(t *testing.T) {
	for name, c := range map[string]struct {
		brokers int
		script  string
	}{
		"publishes one, later, and several together": {1, `
0 start
  dial 1
1 send 1 by 1001
2 up 1
  write 1 IDENTIFY
3 read 1 identified
  connected broker-1
  write 1 PUB orders m1
4 read 1 ok
  ack 1
5 send 2 by 1005 after 250
  write 1 DPUB orders 250 m2
6 send 3,4 by 1006
  write 1 MPUB orders m3m4
7 read 1 ok ok
  ack 2
  ack 3
  ack 4
`},
		"an answer that comes late is told too, if it says more": {1, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
10 send 1 by 20
  write 1 PUB orders m1
11 send 2 by 21
  write 1 PUB orders m2
12 send 3 by 30
  write 1 PUB orders m3
25 timer
  unknown 1 no answer in time
  unknown 2 no answer in time
26 read 1 ok error:E_PUB_FAILED+QUORUM_LOST+x
  ack 1
  close 1
  disconnected broker-1 E_PUB_FAILED QUORUM_LOST x
  unknown 3 connection lost: E_PUB_FAILED QUORUM_LOST x
`},
		"what was not handed to a connection has failed for sure; the pauses double": {1, `
0 start
  dial 1
1 send 1 by 1001
2 down 1 refused
  close 1
  fail 1 not sent: broker-1: refused
51 timer
52 timer
  dial 1
53 down 1 refused
  close 1
152 timer
153 timer
  dial 1
154 send 3 by 160
161 timer
  fail 3 not sent: no connection in time
`},
		"a send ends the pause, so that each try asks the broker": {1, `
0 start
  dial 1
2 down 1 refused
  close 1
3 send 1 by 1003
  dial 1
4 up 1
  write 1 IDENTIFY
5 read 1 identified
  connected broker-1
  write 1 PUB orders m1
`},
		"what was handed to one that is lost is unknown": {1, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
3 send 1 by 1003
  write 1 PUB orders m1
4 down 1 EOF
  close 1
  disconnected broker-1 EOF
  unknown 1 connection lost: EOF
`},
		"the next broker has its turn when one is read-only": {2, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
3 send 1 by 1003
  write 1 PUB orders m1
4 read 1 error:E_PUB_FAILED+READ_ONLY_DEGRADED
  fail 1 E_PUB_FAILED READ_ONLY_DEGRADED
  close 1
  disconnected broker-1 E_PUB_FAILED READ_ONLY_DEGRADED
  dial 2
54 timer
`},
		"a broker that does not answer is left, and heard out": {2, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
3 send 1 by 10
  write 1 PUB orders m1
4 send 2 by 10
  write 1 PUB orders m2
10 timer
  unknown 1 no answer in time
  unknown 2 no answer in time
  dial 2
11 read 1 ok
  ack 1
12 down 2 refused
  close 2
  close 1
  disconnected broker-1 an answer is overdue
  dial 1
`},
		"a mistake ends the connection, and what was sent before has its own answer": {1, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
3 send 1 by 10
  write 1 PUB orders m1
4 mistake 0
  write 1 PUB orders? to nowhere
5 send 2 by 10
  write 1 PUB orders m2
6 read 1 ok error:E_BAD_TOPIC+x
  ack 1
  close 1
  disconnected broker-1 E_BAD_TOPIC x
  unknown 2 connection lost: E_BAD_TOPIC x
7 mistake 1
`},
		"what else was handed to a connection with an answer overdue is unknown": {2, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
3 send 1 by 10
  write 1 PUB orders m1
4 send 2 by 50
  write 1 PUB orders m2
10 timer
  unknown 1 no answer in time
  dial 2
12 down 2 refused
  close 2
  close 1
  disconnected broker-1 an answer is overdue
  unknown 2 connection lost: an answer is overdue
  dial 1
13 up 1
  write 1 IDENTIFY
14 read 1 identified
  connected broker-1
15 send 3 by 50
  write 1 PUB orders m3
16 read 1 ok
  ack 3
`},
		"a stop waits for the sends under way": {1, `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  connected broker-1
3 send 1 by 10
  write 1 PUB orders m1
4 stop
  stopped
5 read 1 ok
  ack 1
  close 1
  disconnected broker-1 the client stops
6 send 2 by 10
  fail 2 not sent: broker-1: the client stops
`},
	} {
		t.Run(name, func(t *testing.T) { transcript(t, producer(c.brokers), c.script) })
	}
}

func TestConsumer(t *testing.T) {
	const subscribed = `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 read 1 identified
  write 1 SUB orders shared
3 read 1 ok
  connected broker-1
  write 1 RDY 3
`
	for name, script := range map[string]string{
		"answers": subscribed + `4 read 1 message:1 message:2 message:3
  delivery 1 from broker-1 held 1
  delivery 2 from broker-1 held 2
  delivery 3 from broker-1 held 3
5 touch 1
  write 1 TOUCH 0000000000000001
6 finish 1
  write 1 FIN 0000000000000001
7 requeue 2
  write 1 REQ 0000000000000002 50
8 forget 3
9 finish 1
10 ready 1
  write 1 RDY 1
`,
		"counts what it holds": subscribed + `4 read 1 message:1 message:2 message:3 message:4
  delivery 1 from broker-1 held 1
  delivery 2 from broker-1 held 2
  delivery 3 from broker-1 held 3
  delivery 4 from broker-1 held 4 overrun
`,
		"an answer whose connection is gone goes nowhere": subscribed + `4 read 1 message:1
  delivery 1 from broker-1 held 1
5 down 1 EOF
  close 1
  disconnected broker-1 EOF
6 finish 1
55 timer
  dial 1
`,
		"reads nothing for a while": subscribed + `10 pause 5000
  hold 1
4999 timer
5000 timer
  go on with 1
5499 timer
5500 timer
  close 1
  disconnected broker-1 read: no heartbeat in time
`,
		"hangs up instead of answering": subscribed + `4 read 1 message:1 message:2
  delivery 1 from broker-1 held 1
  delivery 2 from broker-1 held 2
5 hangup 1
  close 1
  disconnected broker-1 the client hangs up
6 finish 2
7 hangup 2
55 timer
  dial 1
`,
		"ends its subscription, listens on, and comes back": subscribed + `4 read 1 message:1
  delivery 1 from broker-1 held 1
5 leave 2000
  write 1 CLS, RDY 3
6 read 1 close_wait message:2
  delivery 2 from broker-1 held 2 overrun
7 finish 1
  write 1 FIN 0000000000000001
1999 read 1 heartbeat
  write 1 NOP
2000 timer
  close 1
  disconnected broker-1 the subscription was ended
`,
		"stops when everything is answered": subscribed + `4 read 1 message:1
  delivery 1 from broker-1 held 1
5 stop
  write 1 CLS, RDY 3
6 read 1 close_wait
7 finish 1
  write 1 FIN 0000000000000001
  close 1
  disconnected broker-1 the client stops
  stopped
8 stop
`,
		"does not wait for ever": subscribed + `5 stop
  write 1 CLS, RDY 3
2004 timer
2005 timer
  close 1
  disconnected broker-1 the client stops
  stopped
`,
		"stops at once while nothing works": `
0 start
  dial 1
1 stop
  close 1
  stopped
`,
	} {
		t.Run(name, func(t *testing.T) { transcript(t, consumer(1), script) })
	}
}

// A consumer has one connection per broker. Deliveries, responses and disconnects affect
// only their own connection.
func TestConsumerOfSeveralBrokers(t *testing.T) {
	transcript(t, consumer(2), `
0 start
  dial 1
  dial 2
1 up 2
  write 2 IDENTIFY
2 read 2 identified
  write 2 SUB orders shared
3 read 2 ok message:1
  connected broker-2
  delivery 1 from broker-2 held 1
  write 2 RDY 3
4 up 1
  write 1 IDENTIFY
5 read 1 identified
  write 1 SUB orders shared
6 read 1 ok message:1
  connected broker-1
  delivery 2 from broker-1 held 1
  write 1 RDY 3
7 down 1 EOF
  close 1
  disconnected broker-1 EOF
8 finish 1
  write 2 FIN 0000000000000001
9 stop
  write 2 CLS, RDY 3
10 read 2 close_wait
  close 2
  disconnected broker-2 the client stops
  stopped
`)
}

// The client backs off for longer from a broker that keeps rejecting it.
func TestDenied(t *testing.T) {
	c := New(consumer(1))
	now, dials := int64(0), 0
	var fx Effects
	c.Step(now, Event{Kind: EvStart}, &fx)
	for now < 20*second {
		for _, e := range fx.List {
			if e.Kind == FxDial {
				dials++
			}
		}
		fx.List = fx.List[:0]
		if l := c.links[0]; l.state == Connecting {
			c.Step(now, Event{Kind: EvConnected}, &fx)
			c.Step(now, Event{Kind: EvData, Data: frameOf("error:E_BAD_BODY no")}, &fx)
			if l.state == Fatal && dials%maxDenials != 0 {
				t.Fatalf("given up after %d connections", dials)
			}
			continue
		}
		now = c.NextDeadline()
		c.Step(now, Event{Kind: EvTimer}, &fx)
	}
	if dials < 2*maxDenials || dials > 4*maxDenials {
		t.Errorf("%d connections in 20 s", dials)
	}
}

// If the broker stops responding at any stage, the client times out and reconnects.
func TestClientReconnectsFromSilentBroker(t *testing.T) {
	for _, cfg := range []workload.ClientConfig{producer(1), consumer(1)} {
		for steps := range 4 {
			t.Run(fmt.Sprint(cfg.Name, " after step ", steps), func(t *testing.T) {
				c := New(cfg)
				var fx Effects
				c.Step(0, Event{Kind: EvStart}, &fx)
				said := []Event{{Kind: EvConnected}, {Kind: EvData, Data: frameOf("identified")}, {Kind: EvData, Data: frameOf("ok")}}
				if cfg.Channel == "" {
					said = said[:2]
				}
				for _, e := range said[:min(steps, len(said))] {
					c.Step(0, e, &fx)
				}
				fx.List = nil
				for len(fx.List) == 0 || fx.List[len(fx.List)-1].Kind != FxDial {
					now := c.NextDeadline()
					if now > subscribeTimeout+second {
						t.Fatal("the client waits for ever")
					}
					c.Step(now, Event{Kind: EvTimer}, &fx)
				}
			})
		}
	}
}

// The client drops a connection whose writes have made no progress for a second.
func TestStuckOutput(t *testing.T) {
	transcript(t, producer(1), `
0 start
  dial 1
1 up 1
  write 1 IDENTIFY
2 took 1 100
900 read 1 identified
  connected broker-1
1001 timer
1002 timer
  close 1
  disconnected broker-1 write: no progress in time
`)
}

// Outcome classifies each error frame as a failed or an unknown send.
func TestOutcome(t *testing.T) {
	for frame, want := range map[string]workload.EventKind{
		"E_PUB_FAILED QUORUM_LOST no majority in time":  workload.EvUnknown,
		"E_PUB_FAILED PUB failed exiting":               workload.EvUnknown,
		"E_PUB_FAILED":                                  workload.EvUnknown,
		"E_SOMETHING_NEW":                               workload.EvUnknown,
		"E_PUB_FAILED READ_ONLY_DEGRADED no quorum":     workload.EvFail,
		"E_MPUB_FAILED READ_ONLY_DEGRADED no quorum":    workload.EvFail,
		"E_INVALID PUB insufficient number of params":   workload.EvFail,
		"E_BAD_TOPIC PUB topic name is not valid":       workload.EvFail,
		"E_BAD_MESSAGE PUB message too big 2 > 1":       workload.EvFail,
		"E_BAD_BODY PUB failed to read body size":       workload.EvFail,
		"E_UNAUTHORIZED AUTH failed for PUB on orders":  workload.EvFail,
		"E_AUTH_FIRST AUTH required before PUB":         workload.EvFail,
		"E_AUTH_FAILED AUTH failed for PUB on \"orders": workload.EvFail,
	} {
		if got := Outcome(frame); got != want {
			t.Errorf("%s: got %d, want %d", frame, got, want)
		}
	}
}

func TestConsumerAtOneBrokerMovesOnWhenItFails(t *testing.T) {
	cfg := consumer(3)
	cfg.OneBroker = true
	transcript(t, cfg, `
0 start
  dial 1
1 down 1 refused
  close 1
  dial 2
2 up 2
  write 2 IDENTIFY
100 timer
`)
}

func TestConsumerAtOneBrokerDoesNotWaitForALongerBackoff(t *testing.T) {
	cfg := consumer(2)
	cfg.OneBroker = true
	transcript(t, cfg, `
0 start
  dial 1
1 down 1 refused
  close 1
  dial 2
2 down 2 refused
  close 2
51 timer
  dial 1
52 timer
53 down 1 refused
  close 1
  dial 2
54 up 2
  write 2 IDENTIFY
55 read 2 identified
  write 2 SUB orders shared
56 read 2 ok
  connected broker-2
  write 2 RDY 3
57 down 2 reset
  close 2
  disconnected broker-2 reset
107 timer
  dial 2
`)
}

func TestDiscoveringConsumerConnectsOnlyToListedBrokers(t *testing.T) {
	cfg := consumer(3)
	cfg.Discovery = "lookupd"
	transcript(t, cfg, `
0 start
1 listed 2
  dial 2
2 down 2 refused
  close 2
1000 timer
1001 listed 2
  dial 2
`)
}
