//go:build linux

package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"pestle/faults/agent"
)

// Addresses of the test network. The agent runs in the test process's network namespace,
// called the pod. The gateway and the peers share a second namespace, connected by a veth
// pair.
var (
	subnet  = netip.MustParsePrefix("10.9.0.0/24")
	gateway = netip.MustParseAddr("10.9.0.1")
	pod     = netip.MustParseAddr("10.9.0.11")
	peerA   = netip.MustParseAddr("10.9.0.12")
	peerB   = netip.MustParseAddr("10.9.0.13")
)

const inNamespace = "PESTLE_TEST_IN_NAMESPACE"

// TestMain runs the tests in a temporary network namespace.
func TestMain(m *testing.M) {
	if os.Getenv(inNamespace) != "" {
		os.Exit(m.Run())
	}
	cmd := exec.Command(os.Args[0], os.Args[1:]...)
	cmd.Env = append(os.Environ(), inNamespace+"=1")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // the child's parent-death signal is tied to this thread
	err := cmd.Run()
	var exit *exec.ExitError
	switch {
	case errors.Is(err, unix.EPERM):
		fmt.Println("SKIPPED pestle/faults/agent/server: no test of the agent on real packets ran, because a network namespace requires root")
		os.Exit(0)
	case errors.As(err, &exit):
		os.Exit(exit.ExitCode())
	case err != nil:
		fmt.Println("start the tests in a network namespace:", err)
		os.Exit(1)
	}
}

// world is the test fixture: a network namespace with an agent, and a second namespace for
// its peers.
type world struct {
	t     *testing.T
	agent *agent.Client
	calls chan func() // functions to run in the peers' namespace
}

// begin creates the test network and starts an agent.
func begin(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, calls: make(chan func())}
	w.link()
	w.start()
	return w
}

// link creates the peers' network namespace and connects it to the agent's with a veth
// pair.
func (w *world) link() {
	w.t.Helper()
	up("lo")
	made := make(chan int)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends, and the namespace with it
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			panic(err)
		}
		made <- unix.Gettid()
		for call := range w.calls {
			call()
		}
	}()
	thread := <-made
	must(netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "pod0"}, PeerName: "peer0"}))
	others, err := netlink.LinkByName("peer0")
	must(err)
	must(netlink.LinkSetNsPid(others, thread))
	addresses("pod0", pod)
	w.there(func() {
		up("lo")
		addresses("peer0", gateway, peerA, peerB)
	})
	w.t.Cleanup(func() {
		ours, err := netlink.LinkByName("pod0")
		must(err)
		must(netlink.LinkDel(ours))
		close(w.calls)
	})
}

// start runs an agent in the test's own network namespace until the test ends.
func (w *world) start() (stop func()) {
	w.t.Helper()
	requests, toAgent := io.Pipe()
	fromAgent, answers := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		err := Serve(context.Background(), requests, answers, Options{Subnet: subnet, Gateway: gateway})
		answers.CloseWithError(io.EOF)
		ended <- err
	}()
	w.agent = agent.NewClient(struct {
		io.Reader
		io.Writer
	}{fromAgent, toAgent}, func(a agent.Answer) { w.t.Errorf("unasked: %+v", a) })
	if _, err := w.agent.Report(context.Background()); err != nil {
		w.t.Fatalf("report: %v; the agent: %v", err, <-ended)
	}
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		must(toAgent.Close())
		if err := <-ended; err != nil {
			w.t.Errorf("the agent ended: %v", err)
		}
	}
	w.t.Cleanup(stop)
	return stop
}

// there runs the callback in the peers' network namespace. Sockets that it opens belong to
// that namespace.
func (w *world) there(call func()) {
	done := make(chan struct{})
	w.calls <- func() { call(); close(done) }
	<-done
}

func (w *world) call(r agent.Request) agent.Answer {
	w.t.Helper()
	a, err := w.agent.Call(context.Background(), r)
	if err != nil {
		w.t.Fatal(err)
	}
	return a
}

func (w *world) shape(ref int, s agent.Shaping, peers ...netip.Addr) {
	w.t.Helper()
	w.call(agent.Request{Op: agent.Shape, Ref: ref, Peers: peers, Shaping: &s})
}

func (w *world) lift(ref int) agent.Hits {
	w.t.Helper()
	a := w.call(agent.Request{Op: agent.Lift, Ref: ref})
	if len(a.Counters) != 1 {
		w.t.Fatalf("lift of %d counts %+v", ref, a.Counters)
	}
	return a.Counters[0]
}

// serve listens for TCP connections at an address in the agent's network namespace or in
// the peers'.
func (w *world) serve(at netip.Addr) net.Listener {
	w.t.Helper()
	var l net.Listener
	var err error
	listen := func() { l, err = net.Listen("tcp", netip.AddrPortFrom(at, 0).String()) }
	if at == pod {
		listen()
	} else {
		w.there(listen)
	}
	must(err)
	w.t.Cleanup(func() { l.Close() })
	return l
}

// dial opens a TCP connection from an address in the agent's network namespace or in the
// peers'.
func (w *world) dial(from netip.Addr, to string, within time.Duration) (conn net.Conn, err error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}, Timeout: within}
	dial := func() { conn, err = dialer.Dial("tcp", to) }
	if from == pod {
		dial()
	} else {
		w.there(dial)
	}
	if err == nil {
		w.t.Cleanup(func() { conn.Close() })
	}
	return conn, err
}

// connection holds both ends of a TCP connection.
type connection struct{ local, peer net.Conn }

// connect opens a connection from a peer into the agent's network namespace.
func (w *world) connect(from netip.Addr) connection {
	w.t.Helper()
	l := w.serve(pod)
	peer, err := w.dial(from, l.Addr().String(), patience)
	must(err)
	local, err := l.Accept()
	must(err)
	w.t.Cleanup(func() { local.Close() })
	return connection{local, peer}
}

// passes writes a line to the first connection, and returns an error unless it can be read
// from the second in time.
func passes(from, to net.Conn, within time.Duration) error {
	if _, err := from.Write([]byte("mortar\n")); err != nil {
		return err
	}
	return arrives(to, within)
}

func arrives(to net.Conn, within time.Duration) error {
	must(to.SetReadDeadline(time.Now().Add(within)))
	line, err := bufio.NewReader(to).ReadString('\n')
	if err == nil && line != "mortar\n" {
		err = fmt.Errorf("%q arrived", line)
	}
	return err
}

// datagrams opens one UDP socket in the agent's network namespace and one at the peer.
func (w *world) datagrams(from netip.Addr) (local, peer *net.UDPConn) {
	w.t.Helper()
	var err error
	local, err = net.ListenUDP("udp4", &net.UDPAddr{IP: pod.AsSlice()})
	must(err)
	raw, err := local.SyscallConn()
	must(err)
	must(raw.Control(func(fd uintptr) {
		must(unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 4<<20))
	}))
	w.there(func() {
		peer, err = net.DialUDP("udp4", &net.UDPAddr{IP: from.AsSlice()}, local.LocalAddr().(*net.UDPAddr))
	})
	must(err)
	w.t.Cleanup(func() { must(errors.Join(local.Close(), peer.Close())) })
	return local, peer
}

func addresses(device string, all ...netip.Addr) {
	link, err := netlink.LinkByName(device)
	must(err)
	for _, a := range all {
		address, err := netlink.ParseAddr(netip.PrefixFrom(a, subnet.Bits()).String())
		must(err)
		must(netlink.AddrAdd(link, address))
	}
	up(device)
}

func up(device string) {
	link, err := netlink.LinkByName(device)
	must(err)
	must(netlink.LinkSetUp(link))
}

// must panics on err. It is for errors in setting up the test network.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
