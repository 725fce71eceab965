package peer

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"pestle/broker/internal/poll"
)

// dropPackets makes the kernel silently drop every packet that arrives for n's current
// connection from a peer, as a network partition does. New connections work.
func (n *node) dropPackets(t *testing.T, from uint64) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	raw := n.inputs[from][len(n.inputs[from])-1].sock.(*poll.Conn)
	drop := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	var failed error
	if err := raw.Control(func(fd uintptr) {
		failed = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &drop)
	}); err != nil || failed != nil {
		t.Skipf("this kernel has no socket filters: %v, %v", err, failed)
	}
}

// soon polls a condition until it holds. Its time limit is far shorter than the kernel's
// TCP timeouts.
func soon(t *testing.T, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(10 * time.Second)
	waitFor(t, what, func() bool { return ok() || time.Now().After(deadline) })
	if time.Now().After(deadline) {
		t.Fatalf("waited 10s for %s", what)
	}
}

func TestLinkWithoutAcknowledgementsIsReplaced(t *testing.T) {
	t.Parallel()
	a, b := start(t, 1, "", func(l *limits) { l.dead = 100 * time.Millisecond }), start(t, 2, "", func(l *limits) { l.dead = time.Hour })
	a.connect(t, b)
	b.dropPackets(t, 1)
	soon(t, "a new connection", func() bool {
		a.tell(b, "heartbeat")
		return a.stats(2).Connects > 1
	})
}

func TestStalledLinkIsReplacedWhenThePeerConnects(t *testing.T) {
	t.Parallel()
	patient := func(l *limits) { l.dead = time.Hour }
	a, b := start(t, 1, "", patient), start(t, 2, "", patient)
	a.connect(t, b)
	b.dropPackets(t, 1)
	soon(t, "a new connection", func() bool {
		a.tell(b, "heartbeat")
		sock := dial(t, a)
		defer sock.Close()
		if _, err := sock.Write(hello{from: 2, to: 1}.bytes()); err != nil {
			t.Fatal(err)
		}
		if _, err := sock.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond) // polling interval
		return a.stats(2).Connects > 1
	})
}

func TestSilentIncomingConnectionIsClosed(t *testing.T) {
	if testing.Short() {
		t.Skip("waits two seconds for the kernel's keepalive probes")
	}
	t.Parallel()
	a, b := start(t, 1, "", func(l *limits) { l.dead = time.Hour }), start(t, 2, "", func(l *limits) { l.dead = 100 * time.Millisecond })
	a.connect(t, b)
	b.dropPackets(t, 1)
	soon(t, "the connection to close", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return len(b.inputs) == 0
	})
}
