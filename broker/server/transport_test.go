package server

import (
	"bytes"
	"compress/flate"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang/snappy"

	"pestle/broker/internal/queue"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
)

// secureBroker is a broker that offers TLS and compression.
type secureBroker struct {
	*broker
	ca       *certtest.CA
	identity certtest.Identity
	logged   *lockedText
}

type lockedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lockedText) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

func startSecure(t *testing.T, change func(*Config)) *secureBroker {
	t.Helper()
	b := &secureBroker{ca: certtest.NewCA(t, "trial"), logged: &lockedText{}}
	b.identity = b.ca.Node(1)
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.Log = slog.New(slog.NewTextHandler(b.logged, nil))
	store, err := certs.Open("client", certs.Files{Cert: b.identity.CertFile, Key: b.identity.KeyFile, CA: b.ca.File}, cfg.Log)
	if err != nil {
		t.Fatal(err)
	}
	cfg.TLS = TLSConfig{Certificates: store, HTTPSAddress: "127.0.0.1:0"}
	cfg.Core.Limits.Snappy, cfg.Core.Limits.Deflate = true, true
	change(&cfg)
	b.broker = start(t, cfg)
	t.Cleanup(func() { _ = b.end(t) })
	return b
}

// https makes a request on a new HTTPS connection, and returns the status and the body.
func (b *secureBroker) https(cfg *tls.Config, method, path string) (string, error) {
	req, err := http.NewRequest(method, "https://"+b.HTTPSAddr().String()+path, strings.NewReader("x"))
	if err != nil {
		return "", err
	}
	resp, err := (&http.Transport{TLSClientConfig: cfg, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return fmt.Sprintf("%d %s", resp.StatusCode, body), err
}

// layered is an NSQ client that adds layers with the libraries that go-nsq uses.
type layered struct {
	t     *testing.T
	sock  net.Conn
	tls   *tls.Conn
	r     io.Reader
	w     io.Writer
	flush func() error
}

func withBody(line, body string) string {
	return line + "\n" + string(binary.BigEndian.AppendUint32(nil, uint32(len(body)))) + body
}

// identifyOnly connects, asks for TLS and the named compression, and reads the response.
func identifyOnly(t *testing.T, addr net.Addr, useTLS bool, compression string) (*layered, string) {
	t.Helper()
	sock := dialRaw(t, addr)
	c := &layered{t: t, sock: sock, r: sock, w: sock, flush: func() error { return nil }}
	c.send(nsq.Magic + withBody("IDENTIFY", fmt.Sprintf(`{"feature_negotiation":true,"tls_v1":%t,%q:true}`, useTLS, compression)))
	return c, c.want(`{"max_rdy_count"`)
}

// dialLayered connects with TLS if cfg is not nil, and with the named compression, if any. It
// returns the error of a failed handshake.
func dialLayered(t *testing.T, addr net.Addr, cfg *tls.Config, compression string) (*layered, error) {
	t.Helper()
	c, _ := identifyOnly(t, addr, cfg != nil, compression)
	if cfg != nil {
		c.tls = tls.Client(c.sock, cfg)
		c.r, c.w = c.tls, c.tls
		if got, err := c.frame(); got != nsq.OK {
			return nil, fmt.Errorf("got %q after the handshake: %w", got, err)
		}
	}
	switch compression {
	case "snappy":
		w := snappy.NewBufferedWriter(c.w)
		c.r, c.w, c.flush = snappy.NewReader(c.r), w, w.Flush
	case "deflate":
		w, _ := flate.NewWriter(c.w, 1)
		c.r, c.w, c.flush = flate.NewReader(c.r), w, w.Flush
	default:
		return c, nil
	}
	c.want(nsq.OK)
	return c, nil
}

func mustDialLayered(t *testing.T, addr net.Addr, cfg *tls.Config, compression string) *layered {
	t.Helper()
	c, err := dialLayered(t, addr, cfg, compression)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *layered) send(text string) {
	c.t.Helper()
	_, err := io.WriteString(c.w, text)
	if err == nil {
		err = c.flush()
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// frame returns the data of the next frame that is not a heartbeat.
func (c *layered) frame() (string, error) {
	var size uint32
	if err := binary.Read(c.r, binary.BigEndian, &size); err != nil || size < 4 || size > 2<<20 {
		return "", fmt.Errorf("frame of %d bytes: %w", size, err)
	}
	data := make([]byte, size)
	_, err := io.ReadFull(c.r, data)
	if string(data[4:]) == "_heartbeat_" {
		return c.frame()
	}
	return string(data[4:]), err
}

func (c *layered) want(prefix string) string {
	c.t.Helper()
	got, err := c.frame()
	if err != nil || !strings.HasPrefix(got, prefix) {
		c.t.Fatalf("got %.100q, %v; want %q", got, err, prefix)
	}
	return got
}

func TestMessagesPassThroughEveryCombinationOfLayers(t *testing.T) {
	b := startSecure(t, func(*Config) {})
	noise := make([]byte, 3*maxWrite)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for _, cfg := range []*tls.Config{nil, b.ca.ClientConfig()} {
		for _, compression := range []string{"", "snappy", "deflate"} {
			topic := fmt.Sprint(cfg != nil, compression)
			producer, consumer := mustDialLayered(t, b.TCPAddr(), cfg, compression), mustDialLayered(t, b.TCPAddr(), cfg, compression)
			consumer.send("SUB " + topic + " c\nRDY 10\n")
			consumer.want(nsq.OK)
			for _, body := range []string{"small", string(noise), strings.Repeat("0", 1<<20)} {
				producer.send(withBody("PUB "+topic, body))
				producer.want(nsq.OK)
				if got := consumer.want(""); got[26:] != body {
					t.Fatalf("%s: a message of %d bytes arrived changed", topic, len(body))
				}
			}

			_, stats := b.call(t, "GET", "/stats?format=json&topic="+topic, "")
			wanted := []string{fmt.Sprintf(`"deflate":%t,"snappy":%t`, compression == "deflate", compression == "snappy"), `"tls":false`}
			if cfg != nil {
				wanted[1] = fmt.Sprintf(`"tls":true,"tls_cipher_suite":%q,"tls_version":"TLS1.3"`, tls.CipherSuiteName(consumer.tls.ConnectionState().CipherSuite))
			}
			for _, want := range wanted {
				if !strings.Contains(stats, want) {
					t.Errorf("%s: /stats lacks %s: %s", topic, want, stats)
				}
			}

			// The size limit applies to what the input expands to, and the error arrives.
			producer.send(withBody("PUB "+topic, strings.Repeat("0", 2<<20))[:1000])
			producer.want("E_BAD_MESSAGE")
			if got, err := producer.frame(); err == nil {
				t.Errorf("%s: got %q after a fatal error", topic, got)
			}
			producer.sock.Close()
			consumer.sock.Close()
		}
	}
}

func TestCorruptStreamIsExplained(t *testing.T) {
	b := startSecure(t, func(*Config) {})
	for _, compression := range []string{"snappy", "deflate"} {
		c := mustDialLayered(t, b.TCPAddr(), b.ca.ClientConfig(), compression)
		c.send(withBody("PUB t", "x"))
		if _, err := io.WriteString(c.tls, "NOP\nNOP\n"); err != nil {
			t.Fatal(err)
		}
		c.want(nsq.OK)
		c.want("E_INVALID the compressed stream is corrupt")
		c.sock.Close()
	}
}

func TestClientCertificatePolicies(t *testing.T) {
	for policy, accepted := range map[tls.ClientAuthType]string{
		tls.NoClientCert:               "none valid expired foreign",
		tls.RequireAnyClientCert:       "valid expired foreign",
		tls.VerifyClientCertIfGiven:    "none valid",
		tls.RequireAndVerifyClientCert: "valid",
	} {
		b := startSecure(t, func(cfg *Config) { cfg.TLS.ClientAuth = policy })
		old := b.ca.ClientConfig(b.ca.Client("a"))
		old.MinVersion, old.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
		for name, cfg := range map[string]*tls.Config{
			"none":    b.ca.ClientConfig(),
			"valid":   b.ca.ClientConfig(b.ca.Client("a")),
			"expired": b.ca.ClientConfig(b.ca.Issue(certtest.Expired(certs.Request{Name: "a"}))),
			"foreign": b.ca.ClientConfig(certtest.NewCA(t, "other").Client("a")),
			"TLS 1.1": old,
		} {
			c, tcpErr := dialLayered(t, b.TCPAddr(), cfg, "")
			if c != nil {
				c.sock.Close()
			}
			_, httpsErr := b.https(cfg, "GET", "/info")
			if want := strings.Contains(accepted, name); (tcpErr == nil) != want || (httpsErr == nil) != want {
				t.Errorf("%v, %s: TCP: %v; HTTPS: %v", policy, name, tcpErr, httpsErr)
			}
		}
		// The client may see the failure before the server has logged it.
		for deadline := time.Now().Add(patience); b.logged.count(`failed" protocol=tcp`) == 0 || b.logged.count(`failed" protocol=https`) == 0; time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("the failed handshakes were not logged")
			}
		}
	}
}

func TestRequiredTLS(t *testing.T) {
	b := startSecure(t, func(cfg *Config) {
		cfg.Core.Limits.TLSRequired, cfg.TLS.HTTPSOnly, cfg.TLS.MinVersion = true, true, tls.VersionTLS13
	})
	c := mustDialLayered(t, b.TCPAddr(), nil, "snappy")
	c.send(withBody("PUB t", "x"))
	c.want("E_INVALID cannot PUB in current state (TLS required)")
	c.sock.Close()

	refusal := fmt.Sprintf(`{"message": "TLS_REQUIRED", "https_port": %d}`, b.httpsPort())
	for _, path := range []string{"/pub?topic=t", "/ping", "/metrics", "/healthz/../stats"} {
		if code, body := b.call(t, "POST", path, "x"); code != http.StatusForbidden || body != refusal {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	if code, body := b.call(t, "GET", "/healthz", ""); code == http.StatusForbidden {
		t.Errorf("/healthz: %s", body)
	}
	if got, err := b.https(b.ca.ClientConfig(), "POST", "/pub?topic=t"); got != "200 OK" {
		t.Errorf("over HTTPS: %s, %v", got, err)
	}
	old := b.ca.ClientConfig()
	old.MaxVersion = tls.VersionTLS12
	if _, err := dialLayered(t, b.TCPAddr(), old, ""); err == nil {
		t.Error("TLS 1.2 was accepted")
	}
}

func TestReloadServesNewClientsAndKeepsOldOnes(t *testing.T) {
	b := startSecure(t, func(*Config) {})
	before := mustDialLayered(t, b.TCPAddr(), b.ca.ClientConfig(), "")
	defer before.sock.Close()
	next, expiry := certtest.NewCA(t, "next"), time.Now().Add(time.Hour)
	b.identity.Replace(t, next.Issue(certs.Request{Name: "next", Hosts: certtest.Loopback(), NotAfter: expiry}))
	if err := b.cfg.TLS.Certificates.Reload(); err != nil {
		t.Fatal(err)
	}
	mustDialLayered(t, b.TCPAddr(), next.ClientConfig(), "").sock.Close()
	before.send(withBody("PUB t", "x"))
	before.want(nsq.OK)
	want := fmt.Sprintf(`pestle_tls_certificate_expiry_timestamp_seconds{kind="certificate",use="client"} %g`, float64(expiry.Unix()))
	if got, err := b.https(next.ClientConfig(), "GET", "/metrics"); !strings.Contains(got, want) {
		t.Errorf("/metrics lacks %s; error: %v", want, err)
	}
}

func TestDeclinedTLSIsLogged(t *testing.T) {
	b := startSecure(t, func(cfg *Config) { cfg.TLS = TLSConfig{} })
	c, response := identifyOnly(t, b.TCPAddr(), true, "")
	defer c.sock.Close()
	c.send(withBody("PUB t", "x"))
	c.want(nsq.OK)
	if !strings.Contains(response, `"tls_v1":false`) || b.logged.count("its connection stays in plain text") != 1 {
		t.Errorf("response %s; %d warnings", response, b.logged.count("level=WARN"))
	}
}

func TestHandshakesCountAgainstTheConnectionLimit(t *testing.T) {
	b := startSecure(t, func(cfg *Config) { cfg.MaxConnections = 1 })
	stalled, _ := identifyOnly(t, b.TCPAddr(), true, "")
	defer stalled.sock.Close()
	got, err := b.https(b.ca.ClientConfig(), "POST", "/pub?topic=t")
	if b.security.tcp.count.Load() == 0 && !strings.Contains(got, "TOO_MANY_CONNECTIONS") { // unless the handshake has timed out
		t.Errorf("got %s, %v", got, err)
	}
}

// upgradingConn returns a connection that has begun an upgrade, and the client's socket.
func upgradingConn(t *testing.T, upgrade nsq.Upgrade, plain []byte, timeout time.Duration) (*conn, net.Conn) {
	sock, far := socketPair(t)
	c := newConn(1, sock, queue.New[message](), newSegmentTimes(), lifecycle{}, newBudget(1))
	c.security = &security{config: &tls.Config{}, handshakeTimeout: timeout, log: slog.New(slog.DiscardHandler)}
	go c.read()
	c.beginUpgrade(upgrade, plain, time.Now())
	return c, far
}

func TestSilentClientIsDroppedFromTheHandshake(t *testing.T) {
	c, _ := upgradingConn(t, nsq.Upgrade{TLS: true}, []byte("response"), time.Millisecond)
	<-c.gone
	for _, m := range c.mail.Take(nil) {
		if m.event.Kind == step.EvUpgraded {
			t.Error("the connection counts as upgraded")
		}
	}
}

func TestClosingInterruptsTheHandshake(t *testing.T) {
	c, far := upgradingConn(t, nsq.Upgrade{TLS: true}, []byte("x"), time.Hour)
	c.finish()
	_, _ = io.Copy(io.Discard, far) // returns once the broker has closed its side
	far.Close()
	<-c.gone
}

func TestPlainOutputPrecedesTheNewLayer(t *testing.T) {
	plain := bytes.Repeat([]byte("p"), 16<<20) // more than the socket holds
	_, far := upgradingConn(t, nsq.Upgrade{Snappy: true}, plain, time.Hour)
	got := make([]byte, len(plain))
	if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, plain) {
		t.Fatalf("the plain output arrived changed; error: %v", err)
	}
	(&layered{t: t, r: snappy.NewReader(far)}).want(nsq.OK)
}

func TestChunksThatArriveTogetherAreOneEvent(t *testing.T) {
	c, far := upgradingConn(t, nsq.Upgrade{Snappy: true}, []byte("x"), time.Hour)
	var chunks bytes.Buffer
	w := snappy.NewBufferedWriter(&chunks)
	client := &layered{t: t, w: w, flush: w.Flush}
	for _, word := range []string{"RDY", " ", "1", "\n", "NOP\n"} {
		client.send(word)
	}
	if _, err := far.Write(chunks.Bytes()[:chunks.Len()-1]); err != nil { // the last chunk stays incomplete
		t.Fatal(err)
	}
	for range c.mail.Wake {
		for _, m := range c.mail.Take(nil) {
			if m.event.Kind != step.EvData {
				continue
			}
			if string(m.event.Data) != "RDY 1\n" {
				t.Errorf("the first event has %q", m.event.Data)
			}
			c.Release()
			return
		}
	}
}
