package peer

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
)

// filesOf writes the files of a node that trusts the given authorities.
func filesOf(t *testing.T, id certtest.Identity, trusted ...*certtest.CA) certs.Files {
	dir := t.TempDir()
	f := certs.Files{Cert: filepath.Join(dir, "node.crt"), Key: filepath.Join(dir, "node.key"), CA: filepath.Join(dir, "ca.crt")}
	overwrite(t, f, id, trusted...)
	return f
}

func overwrite(t *testing.T, f certs.Files, id certtest.Identity, trusted ...*certtest.CA) {
	certtest.Identity{CertFile: f.Cert, KeyFile: f.Key}.Replace(t, id)
	var bundle []byte
	for _, ca := range trusted {
		bundle = append(bundle, ca.Cert...)
	}
	if err := os.WriteFile(f.CA, bundle, 0o600); err != nil {
		t.Fatal(err)
	}
}

// renew replaces the node's files and reloads them.
func (n *node) renew(t *testing.T, f certs.Files, id certtest.Identity, trusted ...*certtest.CA) {
	t.Helper()
	overwrite(t, f, id, trusted...)
	if err := n.cfg.TLS.Certificates.Reload(); err != nil {
		t.Fatal(err)
	}
}

// startTLS runs a node in the given mode, and verifies its open connections very often.
func startTLS(t *testing.T, id uint64, mode Mode, f certs.Files, set ...func(*node)) *node {
	t.Helper()
	return startWith(t, id, "", func(n *node) {
		n.limits.verify = 5 * time.Millisecond
		if mode != Off {
			var err error
			if n.cfg.TLS, err = OpenTLS(mode, id, f, n.cfg.Log); err != nil {
				t.Fatal(err)
			}
		}
		for _, change := range set {
			change(n)
		}
	})
}

// wantRefusal waits until n has counted and logged a refusal, calling try meanwhile.
func (n *node) wantRefusal(t *testing.T, reason Reason, text string, try func()) {
	t.Helper()
	waitFor(t, fmt.Sprintf("a refusal %q with the text %q", reason, text), func() bool {
		try()
		return n.Refusals()[reason] > 0 && strings.Contains(n.log.String(), text)
	})
}

// sibling returns an authority with the key of ca that issues for another cluster, as a
// company's authority does.
func sibling(t *testing.T, ca *certtest.CA, cluster string) *certtest.CA {
	other, authority := certtest.NewCA(t, cluster), *ca.Authority
	authority.Cluster = cluster
	other.Authority = &authority
	return other
}

func TestModesOfARollingRestartReachEachOther(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	for _, c := range []struct {
		from, to Mode
		want     Protection
	}{
		{Off, Off, Unprotected}, {Off, Accept, Unprotected}, {Accept, Off, Unprotected}, {Accept, Accept, Unprotected},
		{Accept, Dial, Unprotected}, {Dial, Accept, Protected}, {Dial, Dial, Protected},
		{Dial, Require, Protected}, {Require, Dial, Protected}, {Require, Require, Protected},
	} {
		t.Run(fmt.Sprint(c.from, " to ", c.to), func(t *testing.T) {
			a, b := startTLS(t, 1, c.from, filesOf(t, ca.Node(1), ca)), startTLS(t, 2, c.to, filesOf(t, ca.Node(2), ca))
			large := strings.Repeat("x", maxWrite+1)
			a.tell(b, "first", "", large)
			b.want(t, 1, "first", "", large)
			if out, in := a.stats(2), b.stats(1); out.Outgoing != c.want || in.Incoming != c.want || out.Incoming != Down || in.Outgoing != Down {
				t.Errorf("the sender reports %+v and the receiver %+v, want one %s link", out, in, c.want)
			}
		})
	}
}

func TestSkippedModesAreRefusedWithAdvice(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	for _, c := range []struct {
		from, to Mode
		reason   Reason
		text     string
	}{
		{Off, Require, Plaintext, "connected without TLS"},
		{Accept, Require, Plaintext, "--peer-tls-mode dial or require"},
		{Dial, Off, TLSOff, "--peer-tls-mode accept"},
	} {
		a, b := startTLS(t, 1, c.from, filesOf(t, ca.Node(1), ca)), startTLS(t, 2, c.to, filesOf(t, ca.Node(2), ca))
		b.wantRefusal(t, c.reason, c.text, func() { a.tell(b, "frame") })
		waitFor(t, "a second attempt", func() bool { a.tell(b, "frame"); return b.Refusals()[c.reason] > 1 })
		if lines := strings.Count(b.log.String(), c.text); len(b.arrived) > 0 || lines != 1 {
			t.Errorf("%s to %s: %d frames arrived and the refusal was logged %d times", c.from, c.to, len(b.arrived), lines)
		}
	}
}

// stranger is a certificate that must not pass for node 1.
type stranger struct {
	id     certtest.Identity
	reason Reason
	text   string
}

func strangers(t *testing.T, ca *certtest.CA) map[string]stranger {
	return map[string]stranger{
		"client":            {ca.Client("node-1"), NotANode, "names no node"},
		"server":            {ca.Issue(certs.Request{Name: "node-1", Hosts: certtest.Loopback()}), NotANode, "names no node"},
		"expired":           {ca.Issue(certtest.Expired(certs.Request{Name: "node-1", Node: 1})), Expired, "expired at"},
		"not valid yet":     {ca.Issue(certs.Request{Name: "node-1", Node: 1, NotBefore: time.Now().AddDate(0, 0, 1)}), Expired, "check the clocks"},
		"another authority": {certtest.NewCA(t, "trial").Node(1), Untrusted, "--peer-tls-ca-file"},
		"another cluster":   {sibling(t, ca, "staging").Node(1), OtherCluster, "pestle://staging/node/1 belongs to another cluster"},
		"another node":      {ca.Node(3), WrongNode, "pestle://trial/node/3 is not for node 1"},
	}
}

func TestIncomingConnectionNeedsTheCertificateOfItsNode(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	cases := strangers(t, ca)
	cases["none"] = stranger{reason: NoCertificate, text: "no certificate"}
	for name, c := range cases {
		for _, mode := range []Mode{Accept, Require} {
			t.Run(fmt.Sprint(name, " in mode ", mode), func(t *testing.T) {
				b := startTLS(t, 2, mode, filesOf(t, ca.Node(2), ca))
				sock := tls.Client(dial(t, b), ca.ClientConfig(c.id))
				_, _ = sock.Write(appendFrame(hello{from: 1, to: 2}.bytes(), []byte("entry"))) // the node may already have closed
				if answer, _ := io.ReadAll(sock); len(answer) > 0 {
					t.Errorf("the node answered %v", answer)
				}
				b.wantRefusal(t, c.reason, c.text, func() {})
				if len(b.arrived) > 0 {
					t.Error("a frame was delivered")
				}
			})
		}
	}
}

func TestNothingIsSentToAListenerWithTheWrongCertificate(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	for name, c := range strangers(t, ca) {
		t.Run(name, func(t *testing.T) {
			l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{c.id.TLS}})
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			a := startTLS(t, 2, Dial, filesOf(t, ca.Node(2), ca))
			a.Tell(1, l.Addr().String(), []byte("entry"))
			a.Flush(true)
			sock, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer sock.Close()
			if got, _ := io.ReadAll(sock); len(got) > 0 {
				t.Errorf("the listener received %q", got)
			}
			a.wantRefusal(t, c.reason, c.text, func() {})
		})
	}
}

func TestBothSidesExplainARefusedCluster(t *testing.T) {
	ours, theirs := certtest.NewCA(t, "trial"), certtest.NewCA(t, "staging")
	a, b := startTLS(t, 1, Require, filesOf(t, theirs.Node(1), theirs)), startTLS(t, 2, Require, filesOf(t, ours.Node(2), ours))
	a.wantRefusal(t, Untrusted, "pestle://trial/node/2", func() { a.tell(b, "frame") })
	b.wantRefusal(t, OwnCertificate, "another cluster", func() { a.tell(b, "frame") })
}

func TestUnusableOwnCertificateIsRefusedAtStart(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	for name, c := range strangers(t, ca) {
		_, err := OpenTLS(Require, 1, filesOf(t, c.id, ca), slog.New(slog.DiscardHandler))
		if (err == nil) != (c.reason == OtherCluster) { // a node's own certificate defines its cluster
			t.Errorf("%s: OpenTLS returned %v", name, err)
		}
	}
}

func TestFrameInAnotherNodesNameEndsTheConnection(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	a := startTLS(t, 1, Require, filesOf(t, ca.Node(1), ca))
	b := startTLS(t, 2, Require, filesOf(t, ca.Node(2), ca), func(n *node) {
		n.cfg.Sender = func(data []byte) uint64 { return uint64(data[0] - '0') }
	})
	a.tell(b, "1 is the sender", "3 is the sender")
	b.want(t, 1, "1 is the sender")
	b.wantRefusal(t, WrongNode, "in the name of node 3", func() {})
	if len(b.arrived) > 0 {
		t.Error("the forged frame was delivered")
	}
}

// recorded is a listener that copies everything that its connections read to a buffer.
type recorded struct {
	net.Listener
	wire *logBuffer
}

type recordedConn struct {
	net.Conn
	tee io.Reader
}

func (l recorded) Accept() (net.Conn, error) {
	sock, err := l.Listener.Accept()
	return recordedConn{sock, io.TeeReader(sock, l.wire)}, err
}

func (c recordedConn) Read(p []byte) (int, error) { return c.tee.Read(p) }

func TestBytesOnTheWire(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	plain := appendFrame(appendFrame(hello{from: 1, to: 2}.bytes(), []byte("first secret")), []byte("second secret"))
	for _, mode := range []Mode{Off, Accept, Dial, Require} {
		wire := &logBuffer{}
		a := startTLS(t, 1, mode, filesOf(t, ca.Node(1), ca))
		b := startTLS(t, 2, Accept, filesOf(t, ca.Node(2), ca), func(n *node) { n.cfg.Listener = recorded{n.cfg.Listener, wire} })
		for _, frame := range []string{"first secret", "second secret"} { // the second one may bypass the writer goroutine
			a.tell(b, frame)
			b.want(t, 1, frame)
		}
		got := []byte(wire.String())
		if mode == Dial || mode == Require {
			if bytes.Contains(got, []byte("secret")) || bytes.Contains(got, []byte(magic)) {
				t.Errorf("mode %s sends plaintext", mode)
			}
		} else if !bytes.Equal(got, plain) {
			t.Errorf("mode %s sends %q, want %q", mode, got, plain)
		}
	}
}

func TestAuthorityIsReplacedWithoutARestart(t *testing.T) {
	old, next := certtest.NewCA(t, "trial"), certtest.NewCA(t, "trial")
	fa, fb := filesOf(t, old.Node(1), old), filesOf(t, old.Node(2), old)
	a, b := startTLS(t, 1, Require, fa), startTLS(t, 2, Require, fb)
	left := startTLS(t, 3, Require, filesOf(t, old.Node(3), old, next))
	a.connect(t, b)
	left.tell(b, "before")
	b.skipTo(t, "before")

	a.renew(t, fa, old.Node(1), old, next)
	b.renew(t, fb, next.Node(2), old, next)
	a.renew(t, fa, next.Node(1), next)
	b.renew(t, fb, next.Node(2), next)
	waitFor(t, "a connection with the new certificates", func() bool { a.tell(b, "probe"); return a.stats(2).Connects > 1 })
	b.wantRefusal(t, Untrusted, "pestle://trial/node/3", func() { left.tell(b, "probe") })
}

func TestOpenConnectionEndsWhenItsCertificateExpires(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	var days atomic.Int64
	fa := filesOf(t, ca.Issue(certs.Request{Name: "node-1", Node: 1, NotAfter: time.Now().AddDate(0, 0, 1)}), ca)
	a := startTLS(t, 1, Require, fa)
	b := startTLS(t, 2, Require, filesOf(t, ca.Node(2), ca), func(n *node) {
		n.cfg.TLS.now = func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }
	})
	a.connect(t, b)
	days.Store(2)
	b.wantRefusal(t, Expired, "expired at", func() { a.tell(b, "probe") })
	a.wantRefusal(t, OwnCertificate, "refused this node's certificate", func() { a.tell(b, "probe") })

	a.renew(t, fa, ca.Node(1), ca)
	waitFor(t, "a connection with the renewed certificate", func() bool { a.tell(b, "probe"); return a.stats(2).Connects > 1 })
}

func TestWrongRenewalIsIgnored(t *testing.T) {
	ca := certtest.NewCA(t, "trial")
	fa := filesOf(t, ca.Node(1), ca)
	a, b := startTLS(t, 1, Require, fa), startTLS(t, 2, Require, filesOf(t, ca.Node(2), ca))
	for name, c := range strangers(t, ca) {
		overwrite(t, fa, c.id, ca)
		if err := a.cfg.TLS.Certificates.Reload(); err == nil {
			t.Errorf("%s: the certificate was accepted", name)
		}
	}
	a.connect(t, b)
}
