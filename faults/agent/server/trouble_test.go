//go:build linux

package server

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"pestle/faults/agent"
)

// When the packet queue fails, the agent must report it and not pretend to keep shaping.
func TestQueueFailureIsReported(t *testing.T) {
	w := &world{t: t, calls: make(chan func())}
	w.link()
	s, err := open(Options{Subnet: subnet, Gateway: gateway})
	must(err)
	_, err = s.inject(agent.Request{Op: agent.Shape, Ref: 1, Shaping: &agent.Shaping{Loss: 1000}})
	must(err)

	// The queue breaks before the agent serves, because the agent removes a pump that has failed.
	null, err := os.Open(os.DevNull)
	must(err)
	defer null.Close()
	must(unix.Dup3(int(null.Fd()), s.pump.queue.FD(), unix.O_CLOEXEC)) // replace the queue's socket with a file that is not a socket
	s.pump.wake()

	requests, toAgent := io.Pipe()
	fromAgent, answers := io.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- s.serve(context.Background(), requests, &writer{out: answers}) }()
	lines := bufio.NewScanner(fromAgent)
	next := func() agent.Answer {
		if !lines.Scan() {
			t.Fatalf("the agent's lines end: %v", lines.Err())
		}
		a, err := agent.ParseAnswer(lines.Bytes())
		must(err)
		return a
	}
	if a := next(); a.Op != agent.Trouble || a.ID != 0 || a.Err == "" {
		t.Errorf("unasked: %+v", a)
	}
	fmt.Fprintln(toAgent, `{"id":1,"op":"shape","ref":2,"shaping":{"seed":1,"loss":1000}}`)
	if a := next(); a.ID != 1 || a.Err == "" {
		t.Errorf("a shaping without a queue: %+v", a)
	}
	fmt.Fprintln(toAgent, `{"id":2,"op":"counters"}`)
	if a := next(); a.ID != 2 || a.Err != "" || len(a.Counters) != 0 {
		t.Errorf("the failed shaping is still active: %+v", a)
	}
	c := w.connect(peerA)
	if err := passes(c.peer, c.local, patience); err != nil {
		t.Errorf("what the lost shaper would lose: %v", err)
	}
	must(toAgent.Close())
	must(<-ended)
	must(s.close())
}

// A killed agent leaves its rules behind, but packets then bypass the queue.
func TestShapedPacketsPassWithoutAnAgent(t *testing.T) {
	w := &world{t: t, calls: make(chan func())}
	w.link()
	s, err := open(Options{Subnet: subnet, Gateway: gateway})
	must(err)
	_, err = s.inject(agent.Request{Op: agent.Shape, Ref: 1, Shaping: &agent.Shaping{Loss: 1000}})
	must(err)
	must(s.pump.close())
	c := w.connect(peerA)
	if err := passes(c.peer, c.local, patience); err != nil {
		t.Errorf("from a peer: %v", err)
	}
	must(s.table.Close())
}

// If replacing a traffic-shaping fault fails, the earlier fault must stay active and keep
// its counters.
func TestFailedReplacementKeepsShaping(t *testing.T) {
	for _, replacement := range []agent.Request{
		{Op: agent.Shape, Ref: 1, Shaping: &agent.Shaping{Duplicate: 1}},
		{Op: agent.Refuse, Ref: 1},
	} {
		t.Run(string(replacement.Op), func(t *testing.T) {
			w := &world{t: t, calls: make(chan func())}
			w.link()
			s, err := open(Options{Subnet: subnet, Gateway: gateway})
			must(err)
			defer func() { must(s.pump.close()) }()
			_, err = s.inject(agent.Request{Op: agent.Shape, Ref: 1, Shaping: &agent.Shaping{Loss: 1000}})
			must(err)
			drops := func() bool {
				s.pump.mu.Lock()
				defer s.pump.mu.Unlock()
				return s.pump.shaper.Pass(0, 1, peerA, 100, nil)[0].Drop
			}
			if !drops() {
				t.Fatal("the first fault does not drop packets")
			}

			must(s.table.Close()) // without the table, every change of the rules fails
			if _, err := s.inject(replacement); err == nil {
				t.Fatal("the replacement succeeded")
			}
			if !drops() {
				t.Error("the first fault no longer drops packets")
			}
			if hits := s.pump.hits(); len(hits) != 1 || hits[0].Lost != 2 {
				t.Errorf("counters are %+v, want one fault that dropped 2 packets", hits)
			}
		})
	}
}
