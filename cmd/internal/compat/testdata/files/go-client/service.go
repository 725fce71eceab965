// This program is built with a release's Go client. It sends every kind of command to the broker
// at the given address, and prints what it got as a JSON object of facts.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"pestle/client"
)

var facts = map[string]string{}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile("broker.crt")))
	config := client.Config{
		Addresses: os.Args[1:], TLS: &tls.Config{RootCAs: roots}, Token: "wrong",
		MaxInFlightBytes: 1 << 20, DialTimeout: 30 * time.Second, Heartbeat: 30 * time.Second,
	}
	_, err := client.Dial(ctx, config)
	facts["wrong token"] = code(err)
	config.Token = "service"
	c := must(client.Dial(ctx, config))
	check(c.Ping(ctx))
	publish(ctx, c)
	consume(ctx, c)
	fetch(ctx, c)
	check(c.Close())
	check(json.NewEncoder(os.Stdout).Encode(facts))
}

func publish(ctx context.Context, c *client.Client) {
	ctx = client.WithTrace(ctx, client.Trace{Parent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"})
	for i, body := range []string{"finish", "finish", "retry", "postpone", "reject", "last"} {
		m := client.Message{Topic: "orders", Key: "customer-7", IdempotencyKey: body, Headers: map[string]string{"unit": "µs"}, Body: []byte(body)}
		facts[fmt.Sprint("receipt ", i)] = fmt.Sprintf("%+v", must(c.Publish(ctx, m)))
	}
	for _, delay := range []time.Duration{24 * time.Hour, time.Millisecond} {
		m := client.Message{Topic: "jobs", Key: "job", Delay: delay, TTL: 48 * time.Hour, Body: []byte("\xff after " + delay.String())}
		check(c.PublishAsync(ctx, m, func(_ client.Receipt, err error) { check(err) }))
	}
	check(c.Flush(ctx))
}

func consume(ctx context.Context, c *client.Client) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	n := 0
	check(c.Channel("orders", "billing").Consume(ctx, func(_ context.Context, d *client.Delivery) error {
		n++
		facts[fmt.Sprint("delivery ", n)] = describe(d)
		switch body := string(d.Body); {
		case body == "retry" && d.Attempts == 1:
			return errors.New("try again")
		case body == "postpone" && d.Attempts == 1:
			return client.Postpone(time.Millisecond)
		case body == "reject":
			return client.Reject(errors.New("not an order"))
		case body == "last":
			stop()
		}
		return nil
	}))
}

func fetch(ctx context.Context, c *client.Client) {
	letter := next(ctx, c.Channel("orders.dead", "support"))
	facts["dead letter"] = fmt.Sprintf("%s: %s", letter.Body, letter.Headers["dead-letter-error"])
	check(letter.Finish())

	jobs := c.Channel("jobs", "worker")
	job := next(ctx, jobs)
	facts["fetched"] = describe(job)
	check(job.Extend())
	check(job.Retry(0))
	job = next(ctx, jobs)
	facts["fetched again"] = describe(job)
	facts["reject without a policy"] = code(job.Reject("no"))
	check(job.Finish())
	facts["fetched at the end"] = fmt.Sprint(len(must(jobs.Fetch(ctx, 1, 100*time.Millisecond))))

	_, err := c.Channel("orders", "billing").Fetch(ctx, 1, 20*time.Second)
	facts["fetch from an ordered channel"] = code(err)
}

func next(ctx context.Context, channel client.Channel) *client.Delivery {
	for {
		if batch := must(channel.Fetch(ctx, 1, 20*time.Second)); len(batch) > 0 {
			return batch[0]
		}
	}
}

func describe(d *client.Delivery) string {
	return fmt.Sprintf("%s %q, attempt %d, key %s, unit %q, trace %q, recent %t",
		d.ID, d.Body, d.Attempts, d.Key, d.Headers["unit"], d.Trace().Parent, time.Since(d.Timestamp).Abs() < time.Hour)
}

func code(err error) string {
	if refusal := new(client.BrokerError); errors.As(err, &refusal) {
		return refusal.Code
	}
	return fmt.Sprint(err)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
