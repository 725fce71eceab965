package bench

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"pestle/broker/nsq"
)

// responseTimeout is how long to wait for responses after the last send. It also limits the
// time to connect.
const responseTimeout = 5 * time.Second

// Load describes an open-loop workload: messages are sent at a fixed rate, regardless of
// the responses.
type Load struct {
	Rate        int           `json:"rate"`        // messages per second
	Size        int           `json:"size"`        // bytes per message
	For         time.Duration `json:"for"`         // duration; ns in JSON
	Connections int           `json:"connections"` // number of connections, used round-robin
}

// outcome is the result of sending a Load. Latencies are measured from each message's
// scheduled send time, which avoids coordinated omission.
type outcome struct {
	answers *hdrhistogram.Histogram // time until the ack
	late    *hdrhistogram.Histogram // time until the message was written to the socket
	failed  int64                   // messages that were refused or got no response
	why     string                  // reason for the first failure
}

// send publishes a load to a topic at a broker's address.
func send(ctx context.Context, address, topic string, load Load) (outcome, error) {
	var lines []*connection
	defer func() {
		for _, l := range lines {
			l.sock.Close()
		}
	}()
	for range load.Connections {
		l, err := openConnection(address)
		if err != nil {
			return outcome{}, err
		}
		lines = append(lines, l)
	}
	out := outcome{answers: newHistogram(), late: newHistogram()}
	pace(ctx, lines, topic, load, out.late)
	for _, l := range lines {
		l.collect(&out)
	}
	return out, ctx.Err()
}

// pace sends each message at its scheduled time. It sleeps in the kernel on a dedicated
// thread, because Go's timers fire up to a millisecond late in an idle process.
func pace(ctx context.Context, lines []*connection, topic string, load Load, late *hdrhistogram.Histogram) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	sharpenTimers()
	body, step := make([]byte, load.Size), time.Second/time.Duration(load.Rate)
	begin := time.Now().Add(step)
	for i := range int(load.For / step) {
		due := begin.Add(time.Duration(i) * step)
		for wait := time.Until(due); wait > 0; wait = time.Until(due) {
			sleepInKernel(wait)
		}
		if ctx.Err() != nil {
			return
		}
		lines[i%len(lines)].publish(topic, body, due)
		record(late, time.Since(due))
	}
}

// connection is one client connection. pace writes to it, and a goroutine reads the
// responses.
type connection struct {
	sock net.Conn
	over chan struct{} // closed when the reader goroutine exits

	mu       sync.Mutex
	session  *nsq.Client
	due      map[uint64]time.Time // scheduled send time of each pending publish, by request number
	took     []time.Duration
	failed   int64
	why      string
	finished bool // all messages have been sent
	broken   bool // the session failed, so no more responses will arrive
}

// openConnection connects to a broker and sends the NSQ handshake.
func openConnection(address string) (*connection, error) {
	sock, err := net.DialTimeout("tcp", address, responseTimeout)
	if err != nil {
		return nil, fmt.Errorf("connect to the broker: %w", err)
	}
	l := &connection{
		sock: sock, over: make(chan struct{}), due: map[uint64]time.Time{},
		session: nsq.NewClient(nsq.ClientConfig{ClientID: "bench", HeartbeatMS: 30_000}),
	}
	if _, err := sock.Write(l.session.TakeOutput()); err != nil {
		sock.Close()
		return nil, fmt.Errorf("send IDENTIFY to %s: %w", address, err)
	}
	go l.read()
	return l, nil
}

func (l *connection) publish(topic string, body []byte, due time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.due[l.session.Publish(topic, body)] = due
	l.flush()
}

// flush writes the session's pending output to the socket.
func (l *connection) flush() {
	if out := l.session.TakeOutput(); len(out) > 0 {
		_, _ = l.sock.Write(out) // the reader detects a broken connection
	}
}

// read processes responses until all have arrived or the connection closes.
func (l *connection) read() {
	defer close(l.over)
	block := make([]byte, 64<<10)
	for {
		n, err := l.sock.Read(block)
		if done := l.consume(time.Now(), block[:n], err); done {
			return
		}
	}
}

// consume processes the bytes read at time now and reports whether the reader should stop.
func (l *connection) consume(now time.Time, block []byte, err error) (done bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.session.Feed(block)
	for {
		notice, more := l.session.Next()
		if !more {
			break
		}
		l.note(now, notice)
	}
	l.flush() // there may be a heartbeat response to send
	if err != nil {
		l.recordFailure(err.Error())
	}
	return err != nil || l.broken || l.finished && len(l.due) == 0
}

func (l *connection) note(now time.Time, notice nsq.Notice) {
	switch notice.Kind {
	case nsq.NoticePublished:
		l.took = append(l.took, now.Sub(l.due[notice.Ticket]))
		delete(l.due, notice.Ticket)
	case nsq.NoticeRefused:
		if _, waited := l.due[notice.Ticket]; waited {
			delete(l.due, notice.Ticket)
			l.failed++
		}
		l.recordFailure(notice.Text)
	case nsq.NoticeBroken:
		l.broken = true
		l.recordFailure(notice.Text)
	}
}

// recordFailure saves the reason for a failure, unless an earlier one was already recorded.
func (l *connection) recordFailure(why string) {
	if l.why == "" {
		l.why = why
	}
}

// collect waits for the remaining responses and adds this connection's results to out.
func (l *connection) collect(out *outcome) {
	l.mu.Lock()
	l.finished = true
	open := len(l.due)
	l.mu.Unlock()
	if open > 0 {
		_ = l.sock.SetReadDeadline(time.Now().Add(responseTimeout)) // if the socket is closed, the read fails anyway
	} else {
		l.sock.Close()
	}
	<-l.over
	for _, took := range l.took {
		record(out.answers, took)
	}
	if failed := l.failed + int64(len(l.due)); failed > 0 {
		out.failed += failed
		if out.why == "" {
			out.why = l.why
		}
	}
}
