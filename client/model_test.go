package client_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"pestle/broker/nsq"
)

const (
	heartbeat    = time.Second
	leaseTime    = 2 * time.Second
	longestLease = 6 * time.Second
	tick         = 50 * time.Millisecond
	partitions   = 2
	maxPending   = 8
)

// model is a broker with one channel, which records the rules that its client breaks. It refuses
// publishes to the topics "full", "missing" and "forbidden".
type model struct {
	sync.Mutex
	ordered    bool
	pulled     bool // the client fetches, and so extends no lease
	inputs     []*input
	peers      []*peer
	offsets    map[string]int    // of the stored messages, by body
	violations map[string]string // the first example, by rule
}

// input is a message of the channel.
type input struct {
	number   int
	attempts []*attempt
	due      time.Time
	done     bool
}

// attempt is one delivery.
type attempt struct {
	to                                        *peer
	began, deadline                           time.Time
	ended, expired, seen, succeeded, finished bool
}

// peer is the model's side of a connection.
type peer struct {
	socket      net.Conn
	session     *nsq.Session
	output      chan []byte
	heard, beat time.Time
	ready       int64
	unanswered  map[nsq.MessageID]int
	ignored     int // publishes
	fault       string
	closed      bool
}

func (in *input) id() nsq.MessageID {
	return nsq.ID(uint64(in.number%partitions+1)<<44 | uint64(in.number))
}

// inFlight returns the current delivery, or nil.
func (in *input) inFlight() *attempt {
	if n := len(in.attempts); n > 0 && !in.attempts[n-1].ended {
		return in.attempts[n-1]
	}
	return nil
}

func (m *model) do(change func()) {
	m.Lock()
	defer m.Unlock()
	change()
}

// require needs the lock.
func (m *model) require(holds bool, rule string, example ...any) {
	if !holds && m.violations[rule] == "" {
		m.violations[rule] = fmt.Sprintln(example...)
	}
}

func (m *model) dial(context.Context, string, string) (net.Conn, error) {
	limits := nsq.DefaultLimits()
	limits.MsgTimeoutMS, limits.MaxMsgTimeoutMS = leaseTime.Milliseconds(), longestLease.Milliseconds()
	near, far := net.Pipe()
	p := &peer{socket: far, session: nsq.NewSession(limits, "client:1"), output: make(chan []byte, 4096), heard: time.Now(), beat: time.Now(), unanswered: map[nsq.MessageID]int{}}
	p.session.Offer(^nsq.Capabilities(0))
	m.do(func() { m.peers = append(m.peers, p) })
	go m.read(p)
	go m.write(p)
	return near, nil
}

func (m *model) read(p *peer) {
	for block := make([]byte, 4096); ; {
		size, err := p.socket.Read(block)
		if err != nil {
			m.do(func() { m.hangUp(p) })
			return
		}
		m.do(func() {
			p.heard = time.Now()
			p.session.Feed(block[:size])
			for c, ok := p.session.Next(); ok && !p.closed; c, ok = p.session.Next() {
				m.execute(p, c)
			}
			m.flush(p)
		})
	}
}

func (m *model) write(p *peer) {
	defer p.socket.Close()
	for out := range p.output {
		var slow bool
		m.do(func() {
			if slow = p.fault == "slow link"; slow {
				p.fault = "was slow"
			}
		})
		for i := 0; slow && i < 6; i++ {
			_, _ = p.socket.Write(out[:1]) // the reader notices a closed connection
			out = out[1:]
			time.Sleep(heartbeat / 2)
		}
		_, _ = p.socket.Write(out)
	}
}

func (m *model) flush(p *peer) {
	if out := p.session.TakeOutput(); len(out) > 0 && !p.closed && p.fault != "silence" {
		p.output <- out
	}
	if p.session.Done() || p.fault == "hang up" {
		m.hangUp(p)
	}
}

func (m *model) hangUp(p *peer) {
	if !p.closed {
		p.closed = true
		close(p.output)
	}
}

func (m *model) execute(p *peer, c nsq.Command) {
	switch c.Kind {
	case nsq.CmdSub:
		p.session.Subscribed(c.Slot)
	case nsq.CmdRdy:
		p.ready = c.Count
	case nsq.CmdCls:
		p.ready = 0
		p.session.Reply(c.Slot, nsq.CloseWait)
	case nsq.CmdPull:
		m.pulled = true
		if c.Count > 0 { // every pull ends at once, so there is none to cancel
			p.session.EndPull(m.deliver(p, c.Count))
		}
	case nsq.CmdPub:
		m.publish(p, c)
	case nsq.CmdFin, nsq.CmdReq, nsq.CmdReject, nsq.CmdPostpone, nsq.CmdTouch:
		m.answer(p, c)
	}
}

func (m *model) publish(p *peer, c nsq.Command) {
	if p.fault == "silence" && c.Topic == "healthy" {
		p.ignored++
		m.require(p.ignored <= maxPending, "a silent node gets no more than the buffer holds")
	}
	m.require(c.Extension == nil || c.Extension.TTL() == 0, "an output does not expire with its input", string(c.Bodies[0]))
	switch body := string(c.Bodies[0]); {
	case c.Topic == "forbidden":
		p.session.Fail(c.Slot, nsq.CodeUnauthorized, "") // as nsqd does, which is the harder case
	case c.Topic == "full":
		p.session.Fail(c.Slot, nsq.CodePubFailed, "TOPIC_FULL")
	case c.Topic == "missing":
		p.session.Fail(c.Slot, nsq.CodePubFailed, "TOPIC_NOT_FOUND")
	case p.fault == "no majority":
		p.session.Fail(c.Slot, nsq.CodePubFailed, "READ_ONLY_DEGRADED")
	default:
		_, repeated := m.offsets[body]
		if !repeated {
			m.offsets[body] = len(m.offsets)
		}
		m.require(!repeated || c.Extension != nil && c.Extension.IdempotencyKey != "", "no publish is stored twice", body)
		p.session.Published(c.Slot, nsq.Receipt{ID: nsq.ID(1), Offset: uint64(m.offsets[body]), Duplicate: repeated})
	}
}

var refusals = map[nsq.CommandKind]nsq.Code{
	nsq.CmdFin: nsq.CodeFinFailed, nsq.CmdReq: nsq.CodeReqFailed, nsq.CmdTouch: nsq.CodeTouchFailed, nsq.CmdReject: nsq.CodeRejectFailed, nsq.CmdPostpone: nsq.CodePostponeFailed,
}

func (m *model) answer(p *peer, c nsq.Command) {
	position, _ := c.ID.Position()
	in := m.inputs[uint32(position)]
	m.require(p.unanswered[c.ID] > 0, "nothing follows the answer to a delivery", in.number)
	if c.Kind != nsq.CmdTouch {
		p.unanswered[c.ID]--
	}
	a := in.attempts[len(in.attempts)-1]
	isLateFinish := c.Kind == nsq.CmdFin && a.expired && !in.done
	switch {
	case a.to != p, a.ended && !isLateFinish:
		p.session.Fail(0, refusals[c.Kind], "LEASE_LOST "+c.ID.String()+" failed")
	case c.Kind == nsq.CmdTouch:
		a.deadline = time.Now().Add(leaseTime)
	default:
		a.ended, a.finished = true, c.Kind == nsq.CmdFin
		in.done, in.due = a.finished || c.Kind == nsq.CmdReject, time.Now().Add(min(time.Second, time.Duration(c.DelayMS)*time.Millisecond))
		succeeded := false
		for _, earlier := range in.attempts {
			succeeded = succeeded || earlier.succeeded
		}
		m.require(!a.finished || succeeded, "only a success finishes a message", in.number)
	}
}

// serveDuring runs the broker until a function has returned.
func (m *model) serveDuring(f func()) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f()
	}()
	for waiting := true; waiting; m.do(m.step) {
		select {
		case <-ended:
			waiting = false
		case <-time.After(tick):
		}
	}
}

// step ends leases, delivers messages and sends heartbeats.
func (m *model) step() {
	held := map[*peer]int64{}
	for _, in := range m.inputs {
		switch a := in.inFlight(); {
		case a == nil:
		case a.to.closed:
			a.ended = true
		case time.Now().After(a.deadline) || time.Since(a.began) > longestLease:
			a.ended, a.expired = true, true
			m.require(m.pulled || a.seen || a.to.fault != "", "a message that no handler has seen does not time out", in.number)
			m.require(m.pulled || time.Since(a.began) > longestLease || a.to.fault != "", "leases are extended", in.number)
		default:
			held[a.to]++
		}
	}
	for _, p := range m.peers {
		if !p.closed {
			m.require(time.Since(p.heard) <= 2*heartbeat || p.fault == "silence", "the node hears from the client", p.fault)
			if m.deliver(p, p.ready-held[p]); time.Since(p.beat) >= heartbeat {
				p.beat = time.Now()
				p.session.Heartbeat()
			}
			m.flush(p)
		}
	}
}

var inputHeaders = &nsq.Extension{Headers: []nsq.Header{{Name: []byte(nsq.TTLHeader), Value: []byte("1h")}}}

func (m *model) deliver(p *peer, room int64) (count int64) {
	var blocked [partitions]bool
	for _, in := range m.inputs {
		if in.done || blocked[in.number%partitions] {
			continue
		}
		if blocked[in.number%partitions] = m.ordered; room <= 0 || in.inFlight() != nil || time.Now().Before(in.due) {
			continue
		}
		room--
		count++
		p.unanswered[in.id()]++
		in.attempts = append(in.attempts, &attempt{to: p, began: time.Now(), deadline: time.Now().Add(leaseTime)})
		var origin []byte
		if names, _ := p.session.Identity().Capabilities.MarshalJSON(); strings.Contains(string(names), "origin") {
			origin = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, uint32(in.number%partitions)), uint64(in.number))
			origin = append(origin, map[bool]byte{true: 1}[m.ordered])
		}
		p.session.Message(0, uint16(len(in.attempts)), in.id(), nsq.AppendExtended(origin, inputHeaders, []byte{byte(in.number)}))
	}
	return count
}
