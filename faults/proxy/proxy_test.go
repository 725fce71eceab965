package proxy

import (
	"bufio"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/faults"
	"pestle/internal/testport"
)

// patience is the timeout for events that must happen.
const patience = time.Minute

// site is a test fixture: a proxy in front of a fake broker that echoes each line.
type site struct {
	*testing.T
	*Proxy
	at string
}

func begin(t *testing.T) site {
	broker, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close() })
	go func() {
		for {
			c, err := broker.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				_, _ = io.Copy(c, c)
			}()
		}
	}()
	s := site{t, New(), testport.Address(t)}
	t.Cleanup(s.Close)
	if err := s.Open("producer-1", "broker-1", s.at, broker.Addr().String()); err != nil {
		t.Fatal(err)
	}
	return s
}

// client is a test client's connection through the proxy.
type client struct {
	site
	conn  net.Conn
	lines *bufio.Reader
}

func (s site) dial() client {
	s.Helper()
	conn, err := net.Dial("tcp", s.at)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		s.Fatal(err)
	}
	return client{s, conn, bufio.NewReader(conn)}
}

func (c client) send(line string) {
	c.Helper()
	if _, err := io.WriteString(c.conn, line+"\n"); err != nil {
		c.Fatal(err)
	}
}

func (c client) expect(line string) {
	c.Helper()
	if got, err := c.lines.ReadString('\n'); got != line+"\n" {
		c.Fatalf("got %q, want %q: %v", got, line, err)
	}
}

// met waits until f has affected some traffic.
func (s site) met(f faults.Fault) {
	s.Helper()
	for end := time.Now().Add(patience); ; {
		if on, _ := s.Met(f); len(on) > 0 {
			return
		}
		if time.Now().After(end) {
			s.Fatalf("the %s has changed nothing", f.Kind)
		}
	}
}

// Faults that hold a stream back lose no data, and take effect only once there is data to
// hold.
func TestHeldTrafficIsNotLost(t *testing.T) {
	for name, f := range map[string]faults.Fault{
		"cut":     {Kind: faults.Cut, Target: "broker-1", Peer: "producer-1"},
		"silence": {Kind: faults.Silence, Target: "broker-1"},
		"jam":     {Kind: faults.Jam, Target: "producer-1"},
		"one way": {Kind: faults.Partition, Target: "broker-1", Shape: faults.OneWay},
		"latency": {Kind: faults.Latency, Target: "broker-1", Delay: int64(time.Hour)},
	} {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			c := s.dial()
			c.send("before")
			c.expect("before")
			f.Ref = 3
			s.Impose(f, 1)
			if on, _ := s.Met(f); len(on) > 0 {
				t.Errorf("it has changed something of %v before there was anything", on)
			}
			c.send("meanwhile")
			s.met(f)
			late := s.dial() // new connections are held, not refused
			late.send("late")
			if c.lines.Buffered() > 0 {
				t.Error("something has arrived all the same")
			}
			if err := s.Lift(f); err != nil {
				t.Fatal(err)
			}
			c.expect("meanwhile")
			late.expect("late")
			c.send("after")
			c.expect("after")
		})
	}
}

// The reset and refuse faults close connections so that both ends notice, and report how
// many they closed.
func TestConnectionsAreReset(t *testing.T) {
	for _, kind := range []faults.Kind{faults.Reset, faults.Refuse} {
		t.Run(string(kind), func(t *testing.T) {
			s := begin(t)
			c := s.dial()
			c.send("before")
			c.expect("before")
			f := faults.Fault{Ref: 1, Kind: kind, Target: "broker-1"}
			if torn := s.Impose(f, 1); torn != 1 {
				t.Errorf("%d connections were reset, want 1", torn)
			}
			s.met(f)
			if _, err := c.lines.ReadString('\n'); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the client got %v", err)
			}
			if kind == faults.Refuse {
				if again, err := net.Dial("tcp", s.at); !errors.Is(err, syscall.ECONNREFUSED) {
					t.Errorf("another connection: %v, %v", again, err)
				}
				if err := s.Lift(f); err != nil {
					t.Fatal(err)
				}
			}
			c = s.dial()
			c.send("after")
			c.expect("after")
		})
	}
}

// A fault on other processes does not affect a link, and a long stream arrives complete
// with its EOF even over a slow link.
func TestStream(t *testing.T) {
	s := begin(t)
	s.Impose(faults.Fault{Ref: 1, Kind: faults.Silence, Target: "broker-2"}, 1)
	s.Impose(faults.Fault{Ref: 2, Kind: faults.Clog, Target: "broker-1", BytesPerSecond: 20 << 20, Delay: int64(time.Millisecond)}, 1)
	c := s.dial()
	long := strings.Repeat("0123456789abcde\n", 1<<17)
	go func() {
		_, _ = io.WriteString(c.conn, long)
		_ = c.conn.(*net.TCPConn).CloseWrite()
	}()
	if got, err := io.ReadAll(c.lines); err != nil || string(got) != long {
		t.Errorf("%d bytes have arrived of %d: %v", len(got), len(long), err)
	}
}

// A client's connection fails immediately if the broker is not listening.
func TestDialFailsIfBrokerIsDown(t *testing.T) {
	s := begin(t)
	if err := s.Open("producer-2", "broker-1", "127.0.0.2:0", "127.0.0.1:1"); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", s.links[1].listener.Addr().String())
	if err == nil { // otherwise the reset already failed the dial
		defer conn.Close()
		_, err = io.ReadAll(conn)
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the client got %v", err)
	}
}
