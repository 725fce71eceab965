package stream

import (
	"context"
	"errors"
	"fmt"
)

var (
	errOverCredit = errors.New("the node sent more chunks than its credit allows")
	errReplaced   = errors.New("another member of the group became the active consumer")
)

// From is the starting position of a subscription.
type From struct {
	kind   uint16
	offset uint64
}

// Last starts a subscription at the newest chunk that has messages.
var Last = From{kind: 2}

// At starts a subscription at the chunk that contains offset, or else at the next chunk.
func At(offset uint64) From { return From{at, offset} }

const at = 4

func (from From) write(f frame) frame {
	f = f.u16(from.kind)
	if from.kind == at {
		f = f.u64(from.offset)
	}
	return f
}

// initialCredit is the number of chunks that a node may send ahead of calls to Next.
const initialCredit = 2

// Subscription receives the chunks of one stream from a node.
type Subscription struct {
	conn   *Conn
	id     uint8
	chunks chan []Message
	turns  chan uint32 // correlation IDs of requests that make this member the active consumer
}

// Subscribe starts reading a stream. The node must have a replica of the stream.
func (c *Conn) Subscribe(ctx context.Context, stream string, from From) (*Subscription, error) {
	return c.subscribe(ctx, stream, from)
}

// Join subscribes as a member of a single-active-consumer group. The subscription receives
// no messages until Turn has returned.
func (c *Conn) Join(ctx context.Context, stream, group string) (*Subscription, error) {
	return c.subscribe(ctx, stream, At(0), "name", group, "single-active-consumer", "true")
}

func (c *Conn) subscribe(ctx context.Context, stream string, from From, properties ...string) (*Subscription, error) {
	c.mu.Lock()
	s := &Subscription{conn: c, id: uint8(len(c.subscriptions)), chunks: make(chan []Message, initialCredit), turns: make(chan uint32, 1)}
	c.subscriptions = append(c.subscriptions, s)
	c.mu.Unlock()
	_, err := c.request(ctx, subscribe, func(f frame) frame {
		return from.write(f.u8(s.id).text(stream)).u16(initialCredit).properties(properties...)
	})
	return s, err
}

// handleSubscriptionFrame routes a deliver or consumerUpdate frame to its subscription.
func (c *Conn) handleSubscriptionFrame(command uint16, f fields) error {
	number := uint32(0)
	if command == consumerUpdate {
		number = f.u32()
	}
	id := int(f.u8())
	c.mu.Lock()
	if id >= len(c.subscriptions) {
		c.mu.Unlock()
		return fmt.Errorf("the node sent a frame for the unknown subscription %d", id)
	}
	s := c.subscriptions[id]
	c.mu.Unlock()
	if command == consumerUpdate {
		if f.u8() == 0 {
			return errReplaced
		}
		return offer(s.turns, number, f.err())
	}
	chunk, err := readChunk(f)
	return offer(s.chunks, chunk, err)
}

// offer sends a value to a channel without blocking. A full channel means that the node
// exceeded its credit, and returns errOverCredit. A non-nil err is returned unchanged.
func offer[T any](to chan T, what T, err error) error {
	if err != nil {
		return err
	}
	select {
	case to <- what:
		return nil
	default:
		return errOverCredit
	}
}

// Turn waits until this member becomes the group's active consumer, and then starts reading
// at the position that the callback returns.
func (s *Subscription) Turn(ctx context.Context, at func() (From, error)) error {
	number, err := receive(ctx, s.conn, s.turns)
	if err != nil {
		return err
	}
	from, err := at()
	if err != nil {
		return err
	}
	return s.conn.write(from.write(newFrame(consumerUpdate | responseBit).u32(number).u16(uint16(ok))))
}

// Next waits for the next chunk and returns its messages. The first chunk may start before
// the requested offset.
func (s *Subscription) Next(ctx context.Context) ([]Message, error) {
	chunk, err := receive(ctx, s.conn, s.chunks)
	if err != nil {
		return nil, err
	}
	return chunk, s.conn.write(newFrame(credit).u8(s.id).u16(1))
}

func receive[T any](ctx context.Context, c *Conn, from chan T) (what T, err error) {
	select {
	case what = <-from:
		return what, nil
	case <-c.Ended():
		return what, c.Err()
	case <-ctx.Done():
		return what, ctx.Err()
	}
}
