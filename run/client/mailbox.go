package client

import (
	"sync"

	"pestle/workload"
)

// mailbox queues the client's events for the main loop. put never blocks, because the loop
// may be waiting for the client at that moment. The plan bounds the queue: one response per
// pending send, and at most RDY deliveries.
type mailbox struct {
	mu     sync.Mutex
	events []workload.Event
	filled chan struct{} // receives a signal when events becomes non-empty
}

func newMailbox() *mailbox { return &mailbox{filled: make(chan struct{}, 1)} }

func (b *mailbox) put(e workload.Event) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.events = append(b.events, e)
	if len(b.events) == 1 {
		b.filled <- struct{}{}
	}
}

// take removes and returns all queued events, in order. Call it after receiving from
// filled.
func (b *mailbox) take() []workload.Event {
	b.mu.Lock()
	defer b.mu.Unlock()
	events := b.events
	b.events = nil
	return events
}
