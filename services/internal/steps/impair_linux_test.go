package steps

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// runCaller makes a request for each input, stores the input, and prints how each of the two went.
// Its connections have a keepalive, except for the inputs that end in a zero.
func runCaller(broker, api string) {
	queue := must(net.Dial("tcp", broker))
	store := must(os.OpenFile("orders.txt", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	for lines := bufio.NewScanner(queue); lines.Scan(); {
		id := lines.Text()
		answer := request(api, id)
		_, err := fmt.Fprintln(store, id)
		fmt.Println(id, answer, err)
	}
	fmt.Println("the queue is gone")
}

func request(api, id string) string {
	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Minute, Interval: 10 * time.Second, Count: 3}}
	if strings.HasSuffix(id, "0") {
		dialer = net.Dialer{KeepAlive: -1}
	}
	conn, err := dialer.Dial("tcp", api)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "GET /%s HTTP/1.1\r\n\r\n", id); err != nil {
		return err.Error()
	}
	status, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(status)
}

// callBench also plays the API of runCaller.
type callBench struct {
	*bench
	api      net.Listener
	requests chan string
	steps    []Step
	inputs   int
}

func newCallBench(t *testing.T) *callBench {
	b := &callBench{bench: newBench(t), api: must(net.Listen("tcp", "127.0.0.1:0")), requests: make(chan string, 100)}
	t.Cleanup(func() { b.api.Close() })
	b.guesses.Store(b.api.Addr().String(), "api")
	go b.serveAPI()
	b.start(self(), "caller", b.broker.Addr().String(), b.api.Addr().String())
	b.accept()
	for range 2 {
		b.BeginSample()
		id := b.send("1")
		b.wantLine(id + " HTTP/1.1 200 OK")
		b.await("the sample's last call", func() bool { return b.hasRecordedStore() })
		b.EndSample(id)
	}
	b.steps = b.Learn()
	return b
}

func (b *callBench) hasRecordedStore() bool {
	if why, found := b.untraced.Load("app-1"); found {
		b.t.Skip(why)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(b.recording.calls, func(c *call) bool { return c.Medium == tracer.File })
}

func (b *callBench) serveAPI() {
	for {
		conn, err := b.api.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			if line, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
				b.requests <- line
				fmt.Fprint(conn, "HTTP/1.1 200 OK\r\n\r\n")
				_, _ = io.Copy(io.Discard, conn) // until the caller closes
			}
		}()
	}
}

func (b *callBench) send(lastDigit string) (id string) {
	b.inputs++
	id = fmt.Sprint("order-", b.inputs, lastDigit)
	fmt.Fprintln(b.conn, id)
	return id
}

// hold sends inputs until one is held before a step, and returns it.
func (b *callBench) hold(step int, lastDigit string) (id string) {
	hits := make(chan Hit, 1)
	b.Arm(b.steps[step].Key, func(hit Hit) { hits <- hit })
	for { // an input can overtake the order to ask
		id = b.send(lastDigit)
		b.await("a hit or an effect", func() bool { return len(hits) > 0 || b.stored(id) })
		if len(hits) > 0 {
			return id
		}
		b.wantLine(id)
	}
}

func (b *callBench) arrived(id string) (found bool) {
	for len(b.requests) > 0 {
		found = strings.Contains(<-b.requests, id) || found
	}
	return found
}

func (b *callBench) wantNote(want appnote.Note) {
	b.t.Helper()
	b.await(fmt.Sprintf("the note %#v", want), func() bool { return len(b.notes) > 0 && <-b.notes == want })
}

var (
	impaired = appnote.Impaired{Instance: "app-1", Count: 1}
	restored = appnote.Restored{Instance: "app-1"}
)

func TestAStepKnowsItsMedium(t *testing.T) {
	var media []appnote.Medium
	for _, s := range newCallBench(t).steps {
		media = append(media, s.Medium)
	}
	if want := []appnote.Medium{appnote.HTTPRequest, appnote.FileData}; !slices.Equal(media, want) {
		t.Errorf("the steps write to %v, want %v", media, want)
	}
}

func TestACallFails(t *testing.T) {
	b := newCallBench(t)
	for _, c := range []struct {
		fault   tracer.Fault
		step    int
		prints  string
		arrives bool
	}{
		{tracer.Reset, 0, "write: connection reset", false},
		{tracer.LoseReply, 0, "read: connection reset", true},
		{tracer.Unavailable, 0, "HTTP/1.1 503", false},
		{tracer.TooManyRequests, 0, "HTTP/1.1 429", false},
		{tracer.FullDisk, 1, syscall.ENOSPC.Error(), true},
	} {
		id := b.hold(c.step, "1")
		b.FailHeld(Impairment{Fault: c.fault}, 0, nil)
		b.wantLine(c.prints)
		b.wantNote(impaired)
		b.EndFailure()
		b.wantNote(restored)
		if got := b.arrived(id); got != c.arrives {
			t.Errorf("%s: the request has arrived: %v, want %v", c.fault, got, c.arrives)
		}
		b.wantLine(b.send("1") + " HTTP/1.1 200 OK <nil>")
	}
}

func TestADelayedRequestArrivesWhenTheFaultEnds(t *testing.T) {
	b := newCallBench(t)
	id := b.hold(0, "1")
	b.FailHeld(Impairment{Fault: tracer.Delay}, 0, nil)
	b.wantNote(impaired)
	if b.arrived(id) {
		t.Fatal("the request has arrived during the delay")
	}
	b.Restore()
	b.wantLine(id + " HTTP/1.1 200 OK")
}

func TestASilenceEndsWhereKeepaliveWouldEndIt(t *testing.T) {
	b := newCallBench(t)
	b.hold(0, "1")
	b.FailHeld(Impairment{Fault: tracer.Silence, Longest: time.Millisecond}, 0, nil)
	b.wantNote(appnote.Restored{Instance: "app-1", TCPLimit: int64(90 * time.Second)})
	b.wantLine("connection reset")
}

func TestASilenceWithoutKeepaliveLastsUntilItIsEnded(t *testing.T) {
	b := newCallBench(t)
	id := b.hold(0, "0")
	b.FailHeld(Impairment{Fault: tracer.Silence}, 0, nil)
	b.wantNote(impaired)
	b.FailPeer("nobody", Impairment{Fault: tracer.Reset}) // its answer comes after the tracer has looked at the silence
	if note := <-b.notes; note != (appnote.Impaired{Instance: "app-1"}) {
		t.Fatalf("got %#v during the silence", note)
	}
	b.Restore()
	b.wantNote(restored)
	b.wantLine("connection reset")
	if b.arrived(id) {
		t.Error("the request has arrived")
	}
}

func TestAPeerIsRefusedUntilItIsRestored(t *testing.T) {
	b := newCallBench(t)
	b.FailPeer("api", Impairment{Fault: tracer.Refuse})
	b.await("the answer", func() bool { return len(b.notes) > 0 })
	b.send("1")
	b.wantLine("connection refused")
	b.Restore()
	b.wantNote(restored)
	b.wantLine(b.send("1") + " HTTP/1.1 200 OK")
}

func TestAnIdleConnectionIsReset(t *testing.T) {
	b := newCallBench(t)
	b.FailPeer("queue", Impairment{Fault: tracer.Reset})
	b.wantNote(impaired)
	b.wantLine("the queue is gone")
}

func TestAConnectionThatHasBeenResetIsNotSilenced(t *testing.T) {
	b := newCallBench(t)
	b.hold(0, "1") // the service cannot notice the reset, and keeps the socket
	b.FailPeer("queue", Impairment{Fault: tracer.Reset})
	b.wantNote(impaired)
	b.wantNote(restored)
	b.FailPeer("queue", Impairment{Fault: tracer.Silence})
	if note := <-b.notes; note != (appnote.Impaired{Instance: "app-1"}) {
		t.Errorf("got %#v", note)
	}
}
