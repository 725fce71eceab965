package poll

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"runtime"
	"testing"
)

// tap diverts a connection's output once held is set.
type tap struct {
	net.Conn
	held *bytes.Buffer
}

func (c *tap) Write(p []byte) (int, error) {
	if c.held != nil {
		return c.held.Write(p)
	}
	return c.Conn.Write(p)
}

func connectTLS(t *testing.T, p *Poller) (*TLS, *tls.Conn, *tap) {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	cert, _ := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	near, far := connect(t, p)
	wire := &tap{Conn: far}
	client, done := tls.Client(wire, &tls.Config{InsecureSkipVerify: true}), make(chan error)
	go func() { done <- client.Handshake() }()
	server, err := Handshake(tls.Server, near, &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: private}}}, nil)
	if err = errors.Join(err, <-done); err != nil {
		t.Fatal(err)
	}
	return server, client, wire
}

func TestRecordsMaySpanReadsAndLoans(t *testing.T) {
	for _, ending := range []string{"", "not a record"} {
		p := newPoller(t)
		near, far, wire := connectTLS(t, p)
		sent := bytes.Repeat([]byte("0123456"), 30_000)
		wire.held = new(bytes.Buffer)
		_, _ = far.Write(sent)
		var got []byte
		polled, failure := 0, make(chan error, 1)
		go func() {
			for block := make([]byte, 900); ; {
				Lend(near, func(data []byte) int {
					n := min(len(data), 5000)
					got, polled = append(got, data[:n]...), polled+n
					return n
				})
				n, err := near.Read(block)
				if got = append(got, block[:n]...); err != nil {
					failure <- err
					return
				}
			}
		}()
		for wire.held.WriteString(ending); len(failure) == 0; runtime.Gosched() {
			if lent(p, near.Conn) {
				if _, _ = wire.Conn.Write(wire.held.Next(777)); wire.held.Len() == 0 {
					_ = wire.Conn.(*net.TCPConn).CloseWrite()
				}
				p.Wait(forever, idle)
			}
		}
		if err := <-failure; errors.Is(err, io.EOF) != (ending == "") || !bytes.Equal(got, sent) || polled == 0 {
			t.Errorf("%d of %d bytes arrived, %d of them polled; then %q gave %v", len(got), len(sent), polled, ending, err)
		}
	}
}

func TestAWriteContinuesAnIncompleteTry(t *testing.T) {
	near, far, _ := connectTLS(t, newPoller(t))
	block, count := bytes.Repeat([]byte("0123456"), 5000), 1
	for near.TryWrite(block) {
		count++
	}
	go func() {
		near.TryWrite(block)
		_, _ = near.Write(block[:10])
		_, _ = near.Write(append(bytes.Clone(block[10:]), "end"...))
		_ = near.CloseWrite()
	}()
	if got, err := io.ReadAll(far); err != nil || !bytes.Equal(got, append(bytes.Repeat(block, count), "end"...)) {
		t.Errorf("%d bytes arrived of %d blocks, and then %v", len(got), count, err)
	}
}

// The links between nodes embed a TLS. Without a loan they still work, but take more CPU time.
func TestAConnectionThatEmbedsTLSCanBeLent(t *testing.T) {
	p := newPoller(t)
	near, _, _ := connectTLS(t, p)
	link := struct{ *TLS }{near}
	if !Leave(link, all, func() {}) || !lent(p, near.Conn) {
		t.Error("the poller did not get the connection")
	}
}
