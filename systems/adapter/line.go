package adapter

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"pestle/workload"
)

// dialTimeout limits one connection attempt.
const dialTimeout = 3 * time.Second

// Line manages a producer's connection for libraries that do not reconnect by themselves.
// It dials on demand, and tries the next broker if a dial fails. Set the exported fields
// before first use; the methods are safe for concurrent use.
type Line[C io.Closer] struct {
	Links   *Links
	Brokers []workload.Broker
	Dial    func(ctx context.Context, to workload.Broker) (C, error)

	mu         sync.Mutex
	turn       int // index of the current broker, modulo len(Brokers)
	connected  bool
	conn       C
	generation int // number of connections opened so far; identifies the current one
}

// Get returns the connection, dialing if necessary, and a generation number to pass to
// Lost. Errors are marked with Refused, because nothing was sent.
func (l *Line[C]) Get(ctx context.Context) (conn C, generation int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for range l.Brokers {
		if l.connected {
			break
		}
		if err = l.dial(ctx); err != nil {
			l.turn++
		}
	}
	if !l.connected {
		return conn, 0, Refused(fmt.Errorf("not sent: %w", err))
	}
	return l.conn, l.generation, nil
}

func (l *Line[C]) dial(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	to := l.Brokers[l.turn%len(l.Brokers)]
	conn, err := l.Dial(ctx, to)
	if err != nil {
		return err
	}
	l.conn, l.connected = conn, true
	l.generation++
	l.Links.Up(to.Name)
	return nil
}

// Lost closes the connection of the given generation, if it is still the current one. The
// next Get dials the next broker.
func (l *Line[C]) Lost(generation int, why error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.connected || generation != l.generation {
		return
	}
	l.connected = false
	l.Links.Down(l.Brokers[l.turn%len(l.Brokers)].Name, why.Error())
	l.turn++
	go l.conn.Close() // Close may block on the broker
}
