package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

// world is a client and the nodes that a test plays, in virtual time.
type world struct {
	*testing.T
	*Client
	offered  nsq.Capabilities
	accepted chan *node
	states   chan State
	down     sync.Map // the addresses that refuse connections
}

// node is the broker's side of one connection. It responds to IDENTIFY, PING and CLS by itself.
type node struct {
	isNSQD bool // it knows no extension of the protocol
	*testing.T
	address  string
	socket   net.Conn
	commands chan nsq.Command
	output   chan []byte

	mu      sync.Mutex
	session *nsq.Session
	refusal string // the cause with which it refuses REJECT and POSTPONE

	frozen sync.WaitGroup
}

// simulate runs a test with a connected client. The default is one cluster of two nodes.
func simulate(t *testing.T, cfg Config, offered nsq.Capabilities, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, offered: offered, accepted: make(chan *node, 100), states: make(chan State, 10_000)}
		if cfg.Clusters == nil {
			cfg.Addresses = []string{"a:1", "b:1"}
		}
		cfg.Dial, cfg.Heartbeat, cfg.Log = w.dial, time.Minute, cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
		cfg.OnState = func(c StateChange) { w.states <- c.State }
		var err error
		if w.Client, err = Dial(t.Context(), cfg); err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		synctest.Wait()
		test(w)
	})
}

func (w *world) dial(_ context.Context, _, address string) (net.Conn, error) {
	if _, down := w.down.Load(address); down {
		return nil, errors.New("connection refused")
	}
	near, far := net.Pipe()
	n := &node{T: w.T, address: address, isNSQD: w.offered == 0, socket: far, commands: make(chan nsq.Command, 1000), output: make(chan []byte, 1000), session: nsq.NewSession(nsq.DefaultLimits(), "client:1")}
	n.session.Offer(w.offered)
	go n.serve()
	w.accepted <- n
	return near, nil
}

func (n *node) serve() {
	ended := make(chan struct{})
	defer close(ended)
	go func() {
		for {
			select {
			case out := <-n.output:
				_, _ = n.socket.Write(out) // the reader notices a closed connection
			case <-ended:
				return
			}
		}
	}()
	for block := make([]byte, 4096); ; {
		size, err := n.socket.Read(block)
		if err != nil {
			return
		}
		n.frozen.Wait()
		input := block[:size]
		if n.isNSQD {
			input = bytes.Replace(input, []byte(`"extend_support"`), []byte(`"unknown_option"`), 1)
		}
		n.do(func(s *nsq.Session) { s.Feed(input) })
	}
}

// freeze keeps the node from reading until the result is called.
func (n *node) freeze() (thaw func()) {
	n.frozen.Add(1)
	return n.frozen.Done
}

// do changes the session, and passes on its commands and its output.
func (n *node) do(change func(*nsq.Session)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change(n.session)
	for c, ok := n.session.Next(); ok; c, ok = n.session.Next() {
		switch c.Kind {
		case nsq.CmdIdentify, nsq.CmdNop, nsq.CmdPing:
			continue
		case nsq.CmdCls:
			n.session.Reply(c.Slot, nsq.CloseWait)
		case nsq.CmdReject, nsq.CmdPostpone:
			if code := map[nsq.CommandKind]nsq.Code{nsq.CmdReject: nsq.CodeRejectFailed, nsq.CmdPostpone: nsq.CodePostponeFailed}[c.Kind]; n.refusal != "" {
				n.session.Fail(0, code, n.refusal+" "+c.ID.String()+" text")
			}
		case nsq.CmdPub:
			c.Bodies[0] = bytes.Clone(c.Bodies[0])
		}
		n.commands <- c
	}
	if out := n.session.TakeOutput(); len(out) > 0 {
		n.output <- out
	}
}

// await returns the next value of a channel, and fails the test if there is none for three minutes.
func await[T any](t testing.TB, from <-chan T) T {
	t.Helper()
	select {
	case value := <-from:
		return value
	case <-time.After(3 * time.Minute):
		t.Fatal("nothing happened")
		panic("unreachable")
	}
}

func (w *world) accept() *node { w.Helper(); return await(w, w.accepted) }

// acceptSubscriber returns the next connection, after accepting its SUB.
func (w *world) acceptSubscriber() *node {
	w.Helper()
	n := w.accept()
	sub := n.expect(nsq.CmdSub)
	n.do(func(s *nsq.Session) { s.Subscribed(sub.Slot) })
	return n
}

func (n *node) expect(kind nsq.CommandKind) nsq.Command {
	n.Helper()
	c := await(n, n.commands)
	if c.Kind != kind {
		n.Fatalf("received %+v, want a command of kind %d", c, kind)
	}
	return c
}

func (n *node) expectPublish(body string) nsq.Command {
	n.Helper()
	c := n.expect(nsq.CmdPub)
	want(n, "the published body", string(c.Bodies[0]), body)
	return c
}

func (n *node) expectNothing() {
	n.Helper()
	if time.Sleep(2 * time.Second); len(n.commands) > 0 {
		n.Fatalf("received %+v, want nothing", <-n.commands)
	}
}

func (n *node) store(c nsq.Command) {
	n.do(func(s *nsq.Session) { s.Published(c.Slot, nsq.Receipt{ID: nsq.ID(7), Offset: 7}) })
}

func (n *node) refuse(c nsq.Command, code nsq.Code, text string) {
	n.do(func(s *nsq.Session) { s.Fail(c.Slot, code, text) })
}

func (n *node) deliver(id uint64) {
	var body []byte
	if n.isNSQD {
		body = []byte("body")
	} else {
		body = nsq.AppendExtended(nsq.AppendOrigin(nil, nsq.Origin{}), nil, []byte("body"))
	}
	n.do(func(s *nsq.Session) { s.Message(0, 1, nsq.ID(id), body) })
}

// start runs a call in the background until it blocks, and returns the channel for its result.
func start(call func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	synctest.Wait()
	return result
}

func (w *world) publish(ctx context.Context, body, key, idempotencyKey string) <-chan error {
	return start(func() error {
		_, err := w.Publish(ctx, Message{Topic: "t", Body: []byte(body), Key: key, IdempotencyKey: idempotencyKey})
		return err
	})
}

func want[T comparable](t testing.TB, what string, got, wanted T) {
	t.Helper()
	if got != wanted {
		t.Fatalf("%s is %v, want %v", what, got, wanted)
	}
}

func wantNoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError checks that an error wraps all the given errors.
func wantError(t testing.TB, err, first error, more ...error) {
	t.Helper()
	if errors.Is(err, ErrNotStored) && errors.Is(err, ErrOutcomeUnknown) {
		t.Fatal(err)
	}
	for _, target := range append(more, first) {
		if !errors.Is(err, target) {
			t.Fatalf("the error is %v, want %v", err, target)
		}
	}
}

func wantCode(t testing.TB, err error, code string) {
	t.Helper()
	if refusal, ok := errors.AsType[*BrokerError](err); !ok || refusal.Code != code {
		t.Fatalf("the error is %v, want the code %s", err, code)
	}
}
