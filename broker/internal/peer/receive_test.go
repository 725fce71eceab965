package peer

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

func TestFramesWaitUntilEarlierOnesAreReleased(t *testing.T) {
	w := newWindow(10)
	over := make(chan struct{})
	if !w.acquire(100, over) {
		t.Fatal("one frame that is longer than the window has to pass")
	}
	if w.tryAcquire(1) {
		t.Fatal("nothing may pass while the window is full")
	}
	w.release(100)
	if !w.tryAcquire(4) || !w.tryAcquire(6) || w.tryAcquire(1) {
		t.Fatal("ten bytes have to fit, and no eleventh")
	}
	passed := make(chan bool)
	go func() { passed <- w.acquire(5, over) }()
	w.release(4)
	w.release(6)
	if !<-passed {
		t.Fatal("room was made, and not taken")
	}
	go func() { passed <- w.acquire(100, over) }()
	close(over)
	if <-passed {
		t.Fatal("a frame passed after the end")
	}
}

func TestANewConnectionTakesTheOldOnesPlace(t *testing.T) {
	b := start(t, 2, "", nil)
	open := func() net.Conn {
		sock := dial(t, b)
		if _, err := sock.Write((hello{from: 1, to: 2}).bytes()); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(sock, make([]byte, 1)); err != nil {
			t.Fatalf("no welcome: %v", err)
		}
		return sock
	}
	first, second := open(), open()
	if _, err := first.Read(make([]byte, 1)); err == nil {
		t.Error("the first connection is still open")
	}
	if _, err := second.Write(appendFrame(nil, []byte("x"))); err != nil {
		t.Fatal(err)
	}
	b.want(t, 1, "x")
}

func TestStrangersAreRefusedAndNamed(t *testing.T) {
	for _, test := range []struct{ name, opening, want string }{
		{"HTTP", "GET / HTTP/1.1\r\nHost: example\r\n\r\n", `the connection starts with \"GET / HT\", so the client is not a Pestle node`},
		{"another version", magic + "\x02" + strings.Repeat("\x00", 20), "the peer uses transport version 2, but this node uses version 1"},
		{"another node's address", string(hello{from: 1, to: 3}.bytes()), "node 1 expected node 3 at this address, but this is node 2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := start(t, 2, "", nil)
			sock := dial(t, b)
			if _, err := io.WriteString(sock, test.opening); err != nil {
				t.Fatal(err)
			}
			if n, err := sock.Read(make([]byte, 1)); err == nil {
				t.Fatalf("got %d bytes, want a closed connection", n)
			}
			b.Close()
			if !strings.Contains(b.log.String(), test.want) {
				t.Errorf("the log lacks %q:\n%s", test.want, b.log)
			}
		})
	}
}

// A node of another cluster, or one with a duplicate ID, connects under a member's ID.
func TestAConnectionInUseSurvivesAnotherWithTheSameID(t *testing.T) {
	b := start(t, 2, "", func(l *limits) { l.active = time.Hour })
	var socks []net.Conn
	for range 2 {
		sock := dial(t, b)
		if _, err := sock.Write((hello{from: 1, to: 2}).bytes()); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(sock, make([]byte, 1)); err != nil {
			t.Fatalf("no welcome: %v", err)
		}
		socks = append(socks, sock)
		for _, sock := range socks {
			if _, err := sock.Write(appendFrame(nil, []byte("x"))); err != nil {
				t.Fatal(err)
			}
			b.want(t, 1, "x")
		}
	}
}
