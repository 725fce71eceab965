package client

import (
	"bufio"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/command"
	"pestle/internal/certs/certtest"
	"pestle/internal/cli"
)

// TestMain runs the broker if startBroker has started this program.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "broker" {
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin) // until the test's process ends
			os.Exit(0)
		}()
		root := &cobra.Command{}
		root.AddCommand(command.Commands(command.RealMachine{})...)
		cli.Main(root, os.Args[1:])
		return
	}
	m.Run()
}

// broker is a real broker in a process of its own.
type broker struct {
	testing.TB
	tcp, http string
	kill      func()
}

func startBroker(t testing.TB, flags ...string) broker {
	cmd := exec.Command(os.Args[0], append([]string{"broker", "--data-path", t.TempDir(), "--tcp-address=127.0.0.1:0", "--http-address=127.0.0.1:0"}, flags...)...)
	var log strings.Builder
	cmd.Stderr = &log
	_, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	wantNoError(t, errors.Join(inErr, outErr, cmd.Start()))
	kill := func() { _, _ = cmd.Process.Kill(), cmd.Wait() } // it may have ended already
	t.Cleanup(kill)
	line, _ := bufio.NewReader(out).ReadString('\n')
	addresses := regexp.MustCompile(`tcp=(\S+).* http=(\S+)`).FindStringSubmatch(line)
	if addresses == nil {
		kill()
		t.Fatalf("the broker did not start: %s%s", line, &log)
	}
	return broker{t, addresses[1], addresses[2], kill}
}

// post repeats a request while the broker is not ready for it.
func (b broker) post(path, body string) {
	b.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		response, err := http.Post("http://"+b.http+path, "application/json", strings.NewReader(body))
		wantNoError(b, err)
		response.Body.Close()
		if response.StatusCode != http.StatusServiceUnavailable || time.Now().After(deadline) {
			want(b, "the status of "+path, response.StatusCode, http.StatusOK)
			return
		}
	}
}

func (b broker) create(topic string) {
	b.post("/topic/create?topic="+topic, "")
	b.post("/channel/create?channel=c&topic="+topic, "")
}

func connect(t testing.TB, cfg Config, brokers ...broker) *Client {
	t.Helper()
	for _, b := range brokers {
		cfg.Addresses = append(cfg.Addresses, b.tcp)
	}
	cfg.Log, cfg.DialTimeout, cfg.Heartbeat = slog.New(slog.DiscardHandler), time.Minute, time.Minute
	c, err := Dial(t.Context(), cfg)
	wantNoError(t, err)
	t.Cleanup(func() { wantNoError(t, c.Close()) })
	return c
}

func fetchOne(t *testing.T, c *Client, topic string) *Delivery {
	t.Helper()
	batch, err := c.Channel(topic, "c").Fetch(t.Context(), 10, time.Minute)
	wantNoError(t, err)
	want(t, "the number of messages", len(batch), 1)
	return batch[0]
}

func TestAKeyAndATraceSurviveRetriesAndRejection(t *testing.T) {
	b := startBroker(t)
	b.create("orders")
	c := connect(t, Config{MaxInFlightBytes: 1 << 20}, b)
	wantNoError(t, c.Ping(t.Context()))
	m := Message{Topic: "orders", Key: "k", IdempotencyKey: "1", Body: []byte("poison"), Delay: time.Millisecond, TTL: time.Hour}
	first, err := c.Publish(WithTrace(t.Context(), exampleTrace), m)
	wantNoError(t, err)
	second, err := c.Publish(t.Context(), m)
	wantNoError(t, err)
	want(t, "the second receipt", second, Receipt{ID: first.ID, Duplicate: true})

	d := fetchOne(t, c, "orders")
	want(t, "the ID", d.ID, first.ID)
	wantCode(t, d.Reject("too early"), "NO_DEAD_LETTER_TOPIC")
	wantNoError(t, d.Postpone(0))
	wantError(t, d.Finish(), ErrLeaseLost)

	b.post("/channel/policy?topic=orders&channel=c", `{"backoff": "1ms", "ordered": true}`)
	_, err = c.Channel("orders", "c").Fetch(t.Context(), 1, time.Minute)
	wantCode(t, err, "CHANNEL_ORDERED")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	wantNoError(t, c.Channel("orders", "c").Consume(ctx, func(ctx context.Context, d *Delivery) error {
		if d.lane.idPrefix != d.ID[:partitionDigits] {
			t.Error("the delivery does not say that its channel is ordered")
		}
		if d.Attempts < 3 {
			return errors.New("try again")
		}
		cancel()
		if _, err := c.Publish(ctx, Message{Topic: "alerts", Body: d.Body}); err != nil {
			return err
		}
		return Reject(errors.New("no amount"))
	}))
	dead := fetchOne(t, c, "orders.dead")
	want(t, "the dead letter", fmt.Sprintf("%s %s %s", dead.Key, dead.Body, dead.Headers["dead-letter-error"]), "k poison no amount")
	want(t, "its trace", dead.Trace(), exampleTrace)
	want(t, "the trace of the handler's publish", fetchOne(t, c, "alerts").Trace(), exampleTrace)
}

func TestTLSAndTokens(t *testing.T) {
	ca, access := certtest.NewCA(t, "test"), filepath.Join(t.TempDir(), "access")
	wantNoError(t, os.WriteFile(access, fmt.Appendf(nil, "token shop sha256=%x publish:orders\n", sha256.Sum256([]byte("secret"))), 0o600))
	identity := ca.Node(1)
	b := startBroker(t, "--tls-cert", identity.CertFile, "--tls-key", identity.KeyFile, "--https-address=127.0.0.1:0", "--access-file", access)
	c := connect(t, Config{TLS: ca.ClientConfig(), Token: "secret"}, b)
	_, err := c.Publish(t.Context(), Message{Topic: "payroll", Body: []byte("x")})
	wantError(t, err, ErrNotStored)
	wantCode(t, err, "E_UNAUTHORIZED")
	_, err = c.Publish(t.Context(), Message{Topic: "orders", IdempotencyKey: "1", Body: []byte("x")})
	wantNoError(t, err)
	_, err = c.Channel("orders", "c").Fetch(t.Context(), 1, time.Minute)
	wantCode(t, err, "E_UNAUTHORIZED")

	for text, cfg := range map[string]Config{
		"E_UNAUTHORIZED":         {Addresses: []string{b.tcp}, TLS: ca.ClientConfig(), Token: "wrong"},
		"certificate":            {Addresses: []string{b.tcp}, TLS: &tls.Config{}},
		"declined TLS":           {Addresses: []string{startBroker(t).tcp}, TLS: ca.ClientConfig()},
		"a broker's TCP address": {Addresses: []string{b.http}},
	} {
		cfg.DialTimeout = time.Minute
		if _, err := Dial(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("the error is %v, want %q", err, text)
		}
	}
}

func TestATokenCanChange(t *testing.T) {
	access := filepath.Join(t.TempDir(), "access")
	wantNoError(t, os.WriteFile(access, fmt.Appendf(nil, "anonymous publish:logs\ntoken shop sha256=%x publish:orders\n", sha256.Sum256([]byte("secret"))), 0o600))
	c, m := connect(t, Config{MaxPending: math.MaxInt}, startBroker(t, "--access-file", access)), Message{Topic: "orders", Body: []byte("x")}
	_, err := c.Publish(t.Context(), m)
	wantCode(t, err, "E_AUTH_FIRST")
	_, err = c.Publish(t.Context(), Message{Topic: "logs", Body: m.Body})
	wantNoError(t, err)
	want(t, "the number of lost connections", c.Stats().Disconnects, 0)
	c.SetToken("wrong")
	_, err = c.Publish(t.Context(), m)
	wantCode(t, err, "E_UNAUTHORIZED")
	c.SetToken("secret\n")
	_, err = c.Publish(t.Context(), m)
	wantNoError(t, err)
}

func TestADeliveryHasItsPartitionOffsetAndTTL(t *testing.T) {
	b := startBroker(t)
	b.post("/topic/create?topic=t&partitions=3", "")
	c := connect(t, Config{}, b)
	for offset, size := range []int{1, 500_000} { // the broker frames large messages in another way
		_, err := c.Publish(t.Context(), Message{Topic: "t", Body: make([]byte, size), Partition: new(2), TTL: time.Hour})
		wantNoError(t, err)
		d := fetchOne(t, c, "t")
		want(t, "the delivery", fmt.Sprint(d.Partition, d.Offset, d.TTL, d.Headers, len(d.Body)), fmt.Sprintf("2 %d 1h0m0s map[##delivered_ttl:3600000ms ##ttl:3600000ms] %d", offset, size))
		wantNoError(t, d.Finish())
	}
}

func TestForwardedHeadersDoNotMakeAMessageExpire(t *testing.T) {
	b := startBroker(t)
	b.create("t")
	c := connect(t, Config{}, b)
	relay := func(headers map[string]string) *Delivery {
		_, err := c.Publish(t.Context(), Message{Topic: "t", Body: []byte("x"), Headers: headers})
		wantNoError(t, err)
		d := fetchOne(t, c, "t")
		wantNoError(t, d.Finish())
		return d
	}
	own := map[string]string{"##ttl": "1h", "a": "b"}
	first := relay(own)
	want(t, "the delivered headers", fmt.Sprint(first.Headers), "map[##delivered_ttl:1h ##ttl:1h a:b]")
	want(t, "the forwarded headers", fmt.Sprint(relay(first.Headers).Headers), "map[a:b]")
	want(t, "the TTL of the program's own header", relay(own).TTL, time.Hour)
	first.Headers["##ttl"] = "2h"
	want(t, "the TTL of a changed header", relay(first.Headers).TTL, 2*time.Hour)
}
