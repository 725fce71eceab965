package server

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"pestle/broker/internal/queue"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// outputScript queues random output on a connection, as the event loop does, and keeps what the
// client must receive.
type outputScript struct {
	*conn
	random   *rand.Rand
	shared   []byte // the body of which the shared pieces are parts
	want     []byte
	reported int // bytes that the core was told are sent
}

func startOutputScript(sock net.Conn, seed uint64) *outputScript {
	s := &outputScript{
		conn:   newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1)),
		random: rand.New(rand.NewPCG(seed, 0)),
	}
	s.shared = s.randomBytes(3 * maxWrite)
	return s
}

func (s *outputScript) randomBytes(n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(s.random.Uint32())
	}
	return data
}

// size returns a number from 1 to most, whose logarithm is uniform.
func (s *outputScript) size(most int) int { return 1 + s.random.IntN(max(1, most>>s.random.IntN(18))) }

// batch queues a few pieces and writes as much as the socket takes at once.
func (s *outputScript) batch() {
	for range 1 + s.random.IntN(4) {
		if s.random.IntN(4) == 0 {
			data := s.shared[:s.size(len(s.shared))]
			s.want = append(s.want, data...)
			s.send(data, true, time.Now())
			continue
		}
		data := s.randomBytes(s.size(2 * maxWrite))
		s.want = append(s.want, data...)
		s.send(data, false, time.Now())
		clear(data) // the connection must have copied it
	}
	s.reported += s.writeNow()
}

// sent waits for the writer goroutine to end, and returns the bytes that were reported as sent.
func (s *outputScript) sent(t *testing.T) int {
	t.Helper()
	<-s.writerGone
	s.mail.Put(message{}) // so that Take does not wait
	for _, m := range s.mail.Take(nil) {
		if m.event.Kind == step.EvSent {
			if s.reported += m.event.N; m.event.N > maxWrite {
				t.Errorf("one write had %d bytes, so a slow client's progress is not seen", m.event.N)
			}
		}
	}
	return s.reported
}

// smallSockets returns a TCP connection whose sender's buffer fills after a few KiB.
func smallSockets(t *testing.T) (near, far net.Conn) {
	near, far = socketPair(t)
	if err := near.(*net.TCPConn).SetWriteBuffer(32 << 10); err != nil {
		t.Fatal(err)
	}
	return near, far
}

// The client reads random amounts, so that the socket is by turns full, partly full and empty. On
// TCP, the event loop's own writes are cut short. On a pipe, every write blocks.
func TestOutputSurvivesShortAndBlockedWrites(t *testing.T) {
	t.Parallel()
	for name, connect := range map[string]func(*testing.T) (net.Conn, net.Conn){
		"tcp": smallSockets, "pipe": func(*testing.T) (net.Conn, net.Conn) { return net.Pipe() },
	} {
		for seed := range testsize.Choose[uint64](3, 8) {
			near, far := connect(t)
			s := startOutputScript(near, seed)
			shared, read := bytes.Clone(s.shared), 0
			receive := func(n int) {
				got := make([]byte, n)
				if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, s.want[read:read+n]) {
					t.Fatalf("%s, seed %d: the %d bytes from %d on are not those that were sent: %v", name, seed, n, read, err)
				}
				read += n
			}
			for range 60 {
				s.batch()
				switch waiting := len(s.want) - read; s.random.IntN(3) {
				case 0:
					receive(waiting)
				case 1:
					receive(s.size(waiting))
				}
			}
			receive(len(s.want) - read)
			s.finish()
			if sent := s.sent(t); sent != len(s.want) || !bytes.Equal(shared, s.shared) {
				t.Errorf("%s, seed %d: %d of %d bytes were reported as sent, or a shared body was modified", name, seed, sent, len(s.want))
			}
			far.Close()
		}
	}
}

// breakingConn accepts a number of bytes, and fails in the middle of the write that exceeds it.
type breakingConn struct {
	net.Conn
	room   int
	got    []byte
	closed bool
}

func (c *breakingConn) Write(p []byte) (int, error) {
	n := min(len(p), c.room-len(c.got))
	if c.got = append(c.got, p[:n]...); n < len(p) {
		return n, errors.New("connection reset")
	}
	return n, nil
}

func (c *breakingConn) Close() error {
	c.closed = true
	return nil
}

func TestFailedWriteReportsItsPartAndCloses(t *testing.T) {
	for seed, room := range []int{0, 1, 1000, maxWrite, maxWrite + 1, 5 * maxWrite} {
		sock := &breakingConn{room: room}
		s := startOutputScript(sock, uint64(seed))
		for len(s.want) <= room {
			s.batch()
		}
		if sent := s.sent(t); sent != room || !sock.closed || !bytes.Equal(sock.got, s.want[:room]) {
			t.Errorf("a socket that fails after %d bytes: %d were reported as sent; closed: %t", room, sent, sock.closed)
		}
	}
}

func TestClosingDoesNotWaitForABlockedWrite(t *testing.T) {
	t.Parallel()
	near, far := net.Pipe()
	defer far.Close()
	s := startOutputScript(near, 1)
	s.send([]byte("last words"), false, time.Now())
	s.writeNow()
	if _, err := io.ReadFull(far, make([]byte, 4)); err != nil {
		t.Fatal(err)
	}
	s.finish()
	if sent := s.sent(t); sent != 4 {
		t.Errorf("%d bytes were reported as sent, want the 4 that the client read", sent)
	}
	if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the client's next read: %v, want the end of the connection", err)
	}
}
