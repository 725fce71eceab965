package server

import (
	"bytes"
	"log/slog"
	"net"
	"strings"
	"testing"

	"pestle/broker/internal/queue"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

func TestReadersWaitForADiskThatIsBehind(t *testing.T) {
	sock, _ := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	granted := func() bool {
		select {
		case <-c.consumed:
			return true
		default:
			return false
		}
	}
	l := &loop{}
	for _, step := range []struct {
		what                string
		syncing             bool
		creating            int
		fed, queued         int
		consumed, goesOnNow bool
	}{
		{"nothing under way", false, 0, maxUnsynced + 1, 0, true, true},
		{"a sync with little behind it", true, 0, maxUnsynced, 0, true, true},
		{"a sync with too much behind it", true, 0, maxUnsynced + 1, 0, true, false},
		{"still so", true, 0, maxUnsynced + 2, 0, false, false},
		{"the sync is done", false, 0, maxUnsynced + 2, 0, false, true},
		{"too much waits for a file", false, 1, maxUnsynced + 1, 0, true, false},
		{"the file is made", false, 0, maxUnsynced + 1, 0, false, true},
		{"too many writes", false, 0, 0, maxUnsynced + 1, true, false},
		{"written", false, 0, 0, maxUnsynced, false, true},
	} {
		l.syncing, l.creating, l.unsynced, l.queued = step.syncing, step.creating, step.fed, step.queued
		if step.consumed {
			l.releaseOrPause(c)
		}
		l.resumeReaders()
		if got := granted(); got != step.goesOnNow {
			t.Fatalf("%s: the reader goes on: %v, want %v", step.what, got, step.goesOnNow)
		}
	}
}

// countedFrame is a fake peer frame that counts the calls of Release.
type countedFrame int

func (r *countedFrame) Release() { *r++ }

// Too many unanswered publishes pause clients but not peers, whose messages are needed to
// answer those publishes.
func TestClientsWaitForAnswers(t *testing.T) {
	sock, _ := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	l, frame := &loop{flooded: true}, countedFrame(0)
	l.releaseOrPause(c)
	l.releaseOrPause(&frame)
	l.resumeReaders()
	if len(c.consumed) > 0 || frame != 1 {
		t.Errorf("the client goes on: %t; frames let go: %d, want 1", len(c.consumed) > 0, frame)
	}
	l.flooded = false
	l.resumeReaders()
	if len(c.consumed) != 1 {
		t.Error("the client waits for ever")
	}
}

func socketPair(t *testing.T) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	far = dialRaw(t, l.Addr())
	near, err = l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close() })
	return near, far
}

func TestNothingIsDoneAfterFxExit(t *testing.T) {
	sock, _ := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	l := &loop{mail: queue.New[message](), conns: map[step.ConnID]*conn{1: c}, disk: datadir.New(nil, nil), peers: newPeers(t, 1), segments: newSegmentTimes()}
	l.fx.List = []step.Effect{
		{Kind: step.FxSend, Conn: 1, Data: []byte("before")},
		{Kind: step.FxExit, Text: "reason"},
		{Kind: step.FxSend, Conn: 1, Data: []byte("after")},
		{Kind: step.FxWrite, Data: []byte("after")},
	}
	done, err := l.applyEffects(step.Time{})
	if done || !isExit(err) || err.Error() != "reason" {
		t.Fatalf("got %v, %v; want an ExitError with the reason", done, err)
	}
	if out, _, _ := c.take(nil); string(out.tail) != "before" {
		t.Errorf("queued for the connection: %q, want what came before", out)
	}
	if writes := l.disk.Changes.Take(nil); len(writes) > 0 {
		t.Errorf("queued for the disk: %+v, want nothing", writes)
	}
}

func TestLogLinesHaveTheirLevel(t *testing.T) {
	var b bytes.Buffer
	l := &loop{log: slog.New(slog.NewTextHandler(&b, nil))}
	l.writeLog(step.Info, "one", step.Int("group", 3), step.String("state", "read only"))
	l.writeLog(step.Warn, "two")
	l.writeLog(step.Error, "three")
	for _, want := range []string{`level=INFO msg=one group=3 state="read only"`, "level=WARN msg=two", "level=ERROR msg=three"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("log lacks %q:\n%s", want, b.String())
		}
	}
}

// countingClock counts the calls of Now.
type countingClock struct{ calls int }

func (c *countingClock) Now() step.Time { c.calls++; return step.Time{Mono: int64(c.calls)} }

// The core's output, including heartbeats, is flushed between large messages instead of
// after the whole batch.
func TestOutputLeavesBetweenLargeMessages(t *testing.T) {
	clock := &countingClock{}
	l := &loop{clock: clock, mail: queue.New[message](), disk: datadir.New(nil, nil), core: newCore(t), peers: newPeers(t, 1), ready: make(chan struct{}), segments: newSegmentTimes()}
	const large = 16
	for range large {
		sock, _ := socketPair(t)
		c := newConn(1, sock, l.mail, l.segments, lifecycle{}, newBudget(1))
		l.mail.Put(message{event: step.Event{Kind: step.EvData, Conn: 1, Data: make([]byte, maxTurnInput)}, conn: c})
	}
	l.mail.Put(message{fault: errShort})
	if err := l.run(); !isExit(err) {
		t.Fatal(err)
	}
	if clock.calls < large {
		t.Errorf("%d messages of 1 MiB were handled in %d turns", large, clock.calls)
	}
}
