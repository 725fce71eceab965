package systems_test

import (
	"context"
	"crypto/rand"

	"pestle/client"
)

// libraryPeer uses Pestle's Go library.
type libraryPeer struct {
	*client.Client
	keys
	destination
	outcomes chan error
}

// openLibrary gives each message an idempotency key if there are credentials.
func (c credentials) openLibrary(to destination) (peer, error) {
	library, err := client.Dial(context.Background(), client.Config{Addresses: []string{to.node.TCP}, TLS: c.tls, Token: c.token})
	p := &libraryPeer{Client: library, destination: to, outcomes: make(chan error, 1024)}
	if c.token != "" {
		p.prefix = rand.Text()
	}
	return p, err
}

func (p *libraryPeer) send(messages int) (err error) {
	done := func(_ client.Receipt, err error) { p.outcomes <- err }
	for ; messages > 0 && err == nil; messages-- {
		err = p.PublishAsync(context.Background(), client.Message{Topic: "t", Body: p.payload, IdempotencyKey: p.nextKey()}, done)
	}
	return err
}

func (p *libraryPeer) acked() (n int, err error) {
	for ; err == nil && (n == 0 || len(p.outcomes) > 0); n++ {
		err = <-p.outcomes
	}
	return n, err
}

func (p *libraryPeer) publish() error {
	_, err := p.Publish(context.Background(), client.Message{Topic: "t", Body: p.payload, IdempotencyKey: p.nextKey()})
	return err
}

func (p *libraryPeer) consume(ctx context.Context, note func(int)) error {
	handle := func(context.Context, *client.Delivery) error {
		note(1)
		return nil
	}
	return p.Channel("t", "ch").Consume(ctx, handle, client.Prefetch(inFlight))
}

func (p *libraryPeer) close() { _ = p.Close() } // it fails only for publishes that no longer count
