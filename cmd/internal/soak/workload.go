package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"pestle/client"
	"pestle/internal/wait"
)

const (
	producers   = 6
	largestBody = 400_000

	pushed, pulled, replayed, ordered, dead = "pushed", "pulled", "replayed", "ordered", "dead"

	topics = `{"topics": [
		{"name": "mixed", "partitions": 2, "deduplication": {"window": "5m"}, "retention": {"max_bytes": "4MiB", "keep_unfinished": true},
		 "channels": [{"name": "pushed", "policy": {"max_attempts": 3, "backoff": "100ms"}}, {"name": "pulled"}, {"name": "replayed"}]},
		{"name": "keyed", "partitions": 3, "deduplication": {"window": "5m"}, "channels": [{"name": "ordered", "policy": {"ordered": true}}]}]}`
)

type workload struct {
	*cluster
	*ledger
	clients []*client.Client
}

func (w *workload) post(ctx context.Context, path, body string) ([]byte, error) {
	return w.call(ctx, 1+rand.IntN(3), http.MethodPost, path, body)
}

// startConsumers starts consumers of every kind, which run until ctx is done.
func (w *workload) startConsumers(ctx context.Context) error {
	authority, err := os.ReadFile(filepath.Join(w.dir, "certs", "ca.crt"))
	if _, refused := w.post(ctx, "/topic/apply", topics); err != nil || refused != nil {
		return errors.Join(err, refused)
	}
	secure := &tls.Config{RootCAs: x509.NewCertPool()}
	secure.RootCAs.AppendCertsFromPEM(authority)
	for i := range 3 {
		c, err := client.Dial(ctx, client.Config{
			Addresses: []string{address(1+i, tcpPort), address(1+(i+1)%3, tcpPort)}, TLS: secure, Token: w.token,
			MessageTimeout: 10 * time.Second, Heartbeat: 2 * time.Second, MaxBackoff: time.Second, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			return err
		}
		w.clients = append(w.clients, c)
		for channel, topic := range map[string]string{pushed: "mixed", replayed: "mixed", ordered: "keyed", dead: "mixed.dead"} {
			go w.consume(ctx, c, topic, channel)
		}
		go w.fetch(ctx, c)
		go w.pullOverHTTP(ctx)
	}
	return nil
}

func (w *workload) consume(ctx context.Context, c *client.Client, topic, channel string) {
	err := c.Channel(topic, channel).Consume(ctx, func(_ context.Context, d *client.Delivery) error {
		switch n := rand.IntN(100); {
		case channel != pushed:
		case n < 2:
			return client.Reject(errors.New("invalid"))
		case n < 4:
			return client.Postpone(time.Second)
		case n < 10:
			return errors.New("try again")
		}
		w.handle(channel, d.ID, d.Body)
		return nil
	}, client.Prefetch(20))
	if ctx.Err() == nil {
		w.cluster.fail(fmt.Errorf("a consumer of %s ended: %w", channel, err))
	}
}

// fetch and pullOverHTTP ignore the errors that faults cause. The ledger notices a lasting one.
func (w *workload) fetch(ctx context.Context, c *client.Client) {
	for wait.Sleep(ctx, 200*time.Millisecond) {
		deliveries, _ := c.Channel("mixed", pulled).Fetch(ctx, 20, time.Second)
		for _, d := range deliveries {
			w.handle(pulled, d.ID, d.Body)
			_ = d.Finish()
		}
	}
}

func (w *workload) pullOverHTTP(ctx context.Context) {
	for wait.Sleep(ctx, 200*time.Millisecond) {
		var got struct {
			Messages []struct{ ID, Receipt, Body string }
		}
		text, _ := w.post(ctx, "/channel/pull?topic=mixed&channel=pulled&max=5&wait=1s&lease=10s", "")
		_ = json.Unmarshal(text, &got)
		for _, m := range got.Messages {
			w.handle(pulled, m.ID, []byte(m.Body))
			_, _ = w.post(ctx, "/channel/answer?topic=mixed&channel=pulled", fmt.Sprintf(`[{"receipt": %q, "action": "finish"}]`, m.Receipt))
		}
	}
}

// produce repeats each publish until it is acknowledged, and some of them once more.
func (w *workload) produce(ctx context.Context, producer int) {
	for ctx.Err() == nil {
		m, channels, size := client.Message{Topic: "mixed", Key: fmt.Sprint(producer, "-", rand.IntN(8))}, []string{pushed, pulled, replayed}, rand.IntN(2000)
		switch n := rand.IntN(10); {
		case n < 2:
			m.Topic, channels = "keyed", []string{ordered}
		case n < 3:
			m.Delay = time.Duration(rand.IntN(10_000)) * time.Millisecond
		case n < 4:
			size = rand.IntN(largestBody)
		}
		number, body := w.add(message{due: time.Now().Add(m.Delay), key: m.Key, channels: channels}, size)
		for m.Body, m.IdempotencyKey = body, fmt.Sprint(number); wait.Sleep(ctx, 80*time.Millisecond); {
			if receipt, err := w.clients[producer%len(w.clients)].Publish(ctx, m); err == nil {
				if w.acked(number, receipt.ID); rand.IntN(20) > 0 {
					break
				}
			}
		}
	}
}

// administer makes an operator's requests in turn. Each may fail during a fault, but not always.
func (w *workload) administer(ctx context.Context) {
	partitions := 2
	post := func(path string) error { _, err := w.post(ctx, path, ""); return err }
	requests := []func() error{
		func() error { return post("/channel/seek?topic=mixed&channel=replayed&to=earliest") },
		func() error {
			partitions = min(partitions+1, 11)
			return post(fmt.Sprint("/topic/grow?topic=mixed&partitions=", partitions))
		},
		func() error {
			return w.command(ctx, "broker backup backup --force --token "+w.token+" --http "+address(1+rand.IntN(3), httpPort)).Run()
		},
		func() error {
			return errors.Join(post("/topic/create?topic=brief&partitions=4"), post("/topic/delete?topic=brief"))
		},
	}
	failures, worked := make([]error, len(requests)), make([]int, len(requests))
	for i := 0; wait.Sleep(ctx, 4*time.Second); i = (i + 1) % len(requests) {
		if failures[i] = requests[i](); failures[i] == nil {
			worked[i]++
		}
	}
	fmt.Println("seeks, growths, backups and deletions that succeeded:", worked)
	for i, err := range failures {
		if worked[i] == 0 && err != nil {
			w.cluster.fail(fmt.Errorf("a request never succeeded: %w", err))
		}
	}
}
