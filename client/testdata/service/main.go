// Command service turns each input into one output, for service.yaml.
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"pestle/client"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// The timeouts are shorter than the defaults, so that the faults of a short run exceed them.
	cfg := client.Config{
		Addresses: strings.Split(os.Getenv("PESTLE_APP_ADDRESSES"), ","), MessageTimeout: 3 * time.Second,
		Heartbeat: time.Second, DialTimeout: time.Second, MaxBackoff: time.Second, ShutdownTimeout: time.Second,
	}
	c, err := client.Dial(ctx, cfg)
	for ; err != nil; c, err = client.Dial(ctx, cfg) {
		if ctx.Err() != nil {
			return nil
		}
		log.Print(err)
		time.Sleep(cfg.MaxBackoff)
	}
	forward := func(ctx context.Context, d *client.Delivery) error {
		log.Printf("received %s", d.Body)
		time.Sleep(20 * time.Millisecond) // the work, which gives the faults something to hit
		once := fmt.Sprintf("%x", sha256.Sum256(d.Body))
		_, err := c.Publish(ctx, client.Message{Topic: os.Getenv("PESTLE_APP_OUTPUT"), Key: d.Key, IdempotencyKey: once, Body: d.Body})
		return err
	}
	err = c.Channel(os.Getenv("PESTLE_APP_TOPIC"), os.Getenv("PESTLE_APP_CHANNEL")).Consume(ctx, forward, client.Concurrency(4), client.Prefetch(8))
	return errors.Join(err, c.Close())
}
