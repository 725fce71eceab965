package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/sim/invariant"
)

// Documented limits that no flag changes.
const (
	longestName     = 64
	longestLine     = 16 << 10
	shortestTimeout = 1000 // of a heartbeat interval or message timeout, in ms
)

// drawLimits returns the limits with which the brokers run in the epilogue. Messages of the
// default maximum size are expensive to simulate, so most runs have a lower limit.
func (e *epilogue) drawLimits() nsq.Limits {
	l := nsq.DefaultLimits()
	if !e.draws.Permille(50) && e.plan.Simulation.Overload == nil && e.plan.Simulation.FullDisks == nil {
		l.MaxMessageSize = e.draws.Between(1, 4) << e.draws.Between(10, 15)
		l.MaxBodySize = l.MaxMessageSize * e.draws.Between(2, 3)
	}
	if ms := e.plan.Simulation.LongWaits / millisecond; ms > 0 {
		l.MaxDeferMS, l.MaxRequeueMS, l.MaxMsgTimeoutMS, l.MaxHeartbeatMS = ms, ms, ms/4, ms
	}
	return l
}

// limitCase is a request whose size or number can be at a limit or beyond it.
type limitCase struct {
	what     string
	limit    int64
	beyond   int64 // the first value that must be refused, minus limit
	code     nsq.Code
	identify string               // name of the IDENTIFY field that takes the value, or ""
	command  func(n int64) []byte // the request after IDENTIFY; it must end in a command that is answered
	replies  int                  // number of replies to command
}

// limitCheck is the state of checkLimits.
type limitCheck struct {
	*epilogue
	topic, channel string
	sent           []uint32 // checksums of the bodies in the latest request
}

// checkLimits checks that requests exactly at each limit succeed, that their messages arrive
// intact, and that requests just beyond a limit are refused and store nothing.
func (e *epilogue) checkLimits() {
	e.check = invariant.Limits
	k := &limitCheck{epilogue: e, topic: probeName("t", longestName), channel: probeName("c", longestName)}
	var accepted, refused, delivered []uint32
	for _, x := range k.cases() {
		k.expect(x, x.limit, nsq.OK)
		accepted = append(accepted, k.sent...)
		k.expect(x, x.limit+x.beyond, string(x.code))
		refused = append(refused, k.sent...)
	}
	consumer := &probeConsumer{e: e, topic: k.topic, channel: k.channel, ready: e.limits.MaxReady, onMessage: func(m probeMessage) {
		sum := journal.Sum(m.body)
		if delivered = append(delivered, sum); slices.Contains(refused, sum) || !slices.Contains(accepted, sum) {
			e.violate(m.conn.broker.name, "%s delivered a message of %d bytes that was refused, never published, or deferred by the longest delay", m.conn.broker.name, len(m.body))
		}
		m.conn.command("FIN %s", m.id)
	}}
	if !e.poll(func() bool {
		consumer.connect()
		return !slices.ContainsFunc(accepted, func(sum uint32) bool { return !slices.Contains(delivered, sum) })
	}) {
		e.violate(e.members[0].name, "of %d acknowledged messages at the size limits, %d were delivered to a consumer with RDY %d", len(accepted), len(delivered), consumer.ready)
	}
	e.settle()
	consumer.close()
}

// probeName returns a topic or channel name of the given length.
func probeName(letter string, length int64) string {
	return probePrefix + strings.Repeat(letter, int(length)-len(probePrefix))
}

func (k *limitCheck) cases() []limitCase {
	l := k.limits
	line := func(format string, args ...any) []byte { return fmt.Appendf(nil, format+"\n", args...) }
	return []limitCase{
		{what: "length of a channel name", limit: longestName, beyond: 1, code: nsq.CodeBadChannel, replies: 1, command: func(n int64) []byte {
			return line("SUB %s %s", k.topic, probeName("c", n))
		}},
		{what: "length of a topic name", limit: longestName, beyond: 1, code: nsq.CodeBadTopic, replies: 1, command: func(n int64) []byte {
			return withBody("PUB "+probeName("t", n), k.body(8))
		}},
		{what: "message size", limit: l.MaxMessageSize, beyond: 1, code: nsq.CodeBadMessage, replies: 1, command: func(n int64) []byte {
			return withBody("PUB "+k.topic, k.body(n))
		}},
		{what: "size of a message in a batch", limit: l.MaxMessageSize, beyond: 1, code: nsq.CodeBadMessage, replies: 1, command: func(n int64) []byte {
			return k.batch(8, n)
		}},
		{what: "batch size", limit: l.MaxBodySize, beyond: 1, code: nsq.CodeBadBody, replies: 1, command: func(n int64) []byte {
			const count, sizeField = 6, 4
			n -= sizeField * (count + 1)
			return k.batch(append(slices.Repeat([]int64{n / count}, count-1), n/count+n%count)...)
		}},
		{what: "delay of a DPUB in ms", limit: l.MaxDeferMS, beyond: 1, code: nsq.CodeInvalid, replies: 1, command: func(n int64) []byte {
			return withBody(fmt.Sprintf("DPUB %s %d", k.topic, n), []byte("deferred"))
		}},
		{what: "RDY count", limit: l.MaxReady, beyond: 1, code: nsq.CodeInvalid, replies: 2, command: func(n int64) []byte {
			return line("SUB %s-idle c\nRDY %d\nCLS", probePrefix, n)
		}},
		{what: "length of a command line", limit: longestLine, beyond: 1, code: noReply, replies: 1, command: func(n int64) []byte {
			return append(line("NOP %s", strings.Repeat("x", int(n)-len("NOP \n"))), withBody("IDENTIFY", []byte("{}"))...)
		}},
		{what: "heartbeat interval in ms", limit: l.MaxHeartbeatMS, beyond: 1, code: nsq.CodeBadBody, identify: "heartbeat_interval"},
		{what: "heartbeat interval in ms", limit: shortestTimeout, beyond: -1, code: nsq.CodeBadBody, identify: "heartbeat_interval"},
		{what: "message timeout in ms", limit: l.MaxMsgTimeoutMS, beyond: 1, code: nsq.CodeBadBody, identify: "msg_timeout"},
		{what: "message timeout in ms", limit: shortestTimeout, beyond: -1, code: nsq.CodeBadBody, identify: "msg_timeout"},
	}
}

// body returns a new message body of at least 8 bytes, and records its checksum.
func (k *limitCheck) body(size int64) []byte {
	body := bytes.Repeat(fmt.Appendf(nil, "%08x", uint32(k.draws.Uint64())), int(size)/8+1)[:size]
	k.sent = append(k.sent, journal.Sum(body))
	return body
}

// batch returns an MPUB of messages with the given sizes.
func (k *limitCheck) batch(sizes ...int64) []byte {
	body := binary.BigEndian.AppendUint32(nil, uint32(len(sizes)))
	for _, size := range sizes {
		body = appendSized(body, k.body(size))
	}
	return withBody("MPUB "+k.topic, body)
}

// expect sends the request with the value n, and checks the start of the last reply. It
// repeats a request that may have failed because a leader changed.
func (k *limitCheck) expect(x limitCase, n int64, want string) {
	const tries = 4
	var command []byte
	if k.sent = nil; x.command != nil {
		command = x.command(n)
	}
	identify := ""
	if x.identify != "" {
		identify = fmt.Sprintf("%q:%d", x.identify, n)
	}
	for try := 1; !k.halted(); try++ {
		c := k.dial(k.anyMember(), identify)
		c.send(slices.Clone(command))
		got := c.reply()
		for i := 0; i < x.replies && got == nsq.OK; i++ {
			got = c.reply()
		}
		if c.close(); got == nsq.CloseWait {
			got = nsq.OK
		}
		if strings.HasPrefix(got, want) {
			return
		}
		if got == nsq.OK || try == tries {
			k.violate(c.broker.name, "the limit on the %s is %d, and %s answered a request with %d by %q instead of %q", x.what, x.limit, c.broker.name, n, got, want)
		}
		k.settle()
	}
}
