package client

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// Message is a message to publish. It needs a Topic and a Body.
type Message struct {
	Topic string
	Body  []byte

	// Key selects the cluster and the partition. One client's messages with the same topic and
	// key are stored in the order of the calls. An empty key is no key.
	Key string
	// IdempotencyKey makes the broker ignore a repeated publish. Only with it does the client
	// retry after an unknown outcome.
	IdempotencyKey string
	Headers        map[string]string

	Delay time.Duration // the time before the first delivery
	TTL   time.Duration // the time after which the message expires; 0 for never

	Partition *int // if it is not nil, it overrides the partition of the key
}

// Receipt says where a message is stored. With nsqd, it has only the Cluster.
type Receipt struct {
	Cluster   string // the name in Config.Clusters
	ID        string
	Partition int
	Offset    uint64
	Duplicate bool // the broker knew the idempotency key, and the other fields describe the first publish
}

// Publish stores a message and waits for the acknowledgement. It retries temporary failures until
// the context ends. An error wraps ErrNotStored or ErrOutcomeUnknown.
func (c *Client) Publish(ctx context.Context, m Message) (Receipt, error) {
	p := &publish{ctx: ctx}
	err := c.submit(p, &m)
	return p.receipt, err
}

// PublishAsync is like Publish, but copies the message and waits only while the buffer is full.
// The context applies until the publish has a result, so it must outlive this call. That of a
// Handler does.
//
// Unless PublishAsync returns an error, it passes the result to done exactly once. Callbacks run
// one at a time, and must not wait for another publish or Flush. If done is nil, a failure
// is logged, and Flush returns it. To wait for certain publishes, use a Batch.
//
// If a Handler calls it, or it has a running handler's context, the answer to that delivery waits
// for the result. If PublishAsync returns an error, the delivery is retried, unless the handler
// takes that error from Flush or rejects the message with it.
func (c *Client) PublishAsync(ctx context.Context, m Message, done func(Receipt, error)) error {
	return c.submitAsync(&publish{ctx: ctx, callback: done}, &m)
}

func (c *Client) submitAsync(p *publish, m *Message) error {
	p.async, p.owner, p.moment = true, outputsOf(p.ctx), moments.Add(1)
	if p.owner != nil {
		p.owner.unstored.Add(1)
	}
	if a := awaitedOfCaller(p.ctx); a.add() {
		p.awaited = a
	} else if p.batch != nil && p.batch.creator.add() {
		p.awaited = p.batch.creator
	}
	isLeftToFlush := p.callback == nil && p.batch == nil && p.awaited == nil
	if isLeftToFlush {
		p.goroutine = goroutineID()
	}
	err := c.submit(p, m)
	if err != nil { // it was not accepted
		p.awaited.noteRefusal(p.batch, err)
	}
	return err
}

// submit validates a message, starts its publish, and waits until the caller may return.
func (c *Client) submit(p *publish, m *Message) error {
	p.sequence, p.body, p.delayMS, p.extension = sequence{m.Topic, m.Key}, m.Body, milliseconds(m.Delay), m.extension()
	if err := m.check(&p.extension); err != nil {
		c.counters.notStored.Add(1)
		return p.describe(err)
	}
	if p.partition = -1; m.Partition != nil {
		p.partition = *m.Partition
	}
	p.traced, p.size, p.returned = TraceOf(p.ctx).appendHeaders(p.extension.Headers), len(m.Body), make(chan error, 1)
	p.size += len(m.Key) + len(m.IdempotencyKey)
	for _, h := range p.traced {
		p.size += len(h.Name) + len(h.Value)
	}
	c.publisher.submit(p)
	select {
	case err := <-p.returned:
		return err
	case <-p.ctx.Done():
		c.publisher.cancel(p)
		return <-p.returned
	}
}

func (m *Message) extension() nsq.Extension {
	x := nsq.Extension{IdempotencyKey: m.IdempotencyKey}
	if m.Key != "" {
		x.Key = []byte(m.Key)
	}
	if len(m.Headers) > 0 {
		for _, name := range slices.Sorted(maps.Keys(m.Headers)) {
			if m.sendsHeader(name) {
				x.Headers = append(x.Headers, header(name, m.Headers[name]))
			}
		}
	}
	if m.TTL > 0 {
		x.Headers = append(x.Headers, header(nsq.TTLHeader, strconv.FormatInt(milliseconds(m.TTL), 10)+"ms"))
	}
	return x
}

// check finds the mistakes for which the broker would close the connection, and so leave other
// publishes without a result.
func (m *Message) check(x *nsq.Extension) error {
	_, problem := x.Check()
	_, delayHeader := m.Headers[nsq.DelayField]
	switch {
	case len(m.Body) == 0:
		problem = "the body is empty"
	case !utf8.ValidString(m.IdempotencyKey):
		problem = "the idempotency key is not valid UTF-8; encode a binary key, for example in hex"
	case m.Partition != nil && (*m.Partition < 0 || *m.Partition > math.MaxInt32):
		problem = fmt.Sprintf("the partition is %d; partitions are numbered from 0", *m.Partition)
	case m.TTL < 0:
		problem = "the TTL is negative"
	case milliseconds(m.Delay) > nsq.MaxDelayMS:
		problem = "the delay is longer than 100 years"
	case delayHeader:
		problem = "the header " + nsq.DelayField + " is reserved; set Delay"
	case problem == "":
		return checkName("topic", m.Topic)
	}
	return fmt.Errorf("%w: %s", ErrInvalid, problem)
}

func header(name, value string) nsq.Header {
	return nsq.Header{Name: []byte(name), Value: []byte(value)}
}

// milliseconds rounds up, so that no message is early. A time in the past gives 0.
func milliseconds(d time.Duration) int64 {
	if d <= 0 {
		return 0
	}
	return (d - 1).Milliseconds() + 1
}

// sequence identifies the messages whose order the client keeps.
type sequence struct{ topic, key string }

// stage is the state of a publish; see the package comment.
type stage uint8

const (
	wantsRoom stage = iota // in the buffer; the publish is not accepted yet
	queued                 // behind an earlier publish of its sequence
	offline                // it waits for a connection
	sent                   // an attempt waits for its response, even if the caller has left
	backingOff
	over
)

// publish is a message on its way to a broker. Once it is submitted, the publisher's lock guards it.
type publish struct {
	sequence
	body      []byte
	extension nsq.Extension
	traced    []nsq.Header // the extension's headers with the context's trace
	delayMS   int64
	partition int // -1 lets the broker choose

	stage  stage
	number uint64 // counts the accepted publishes
	share  *share
	size   int  // the bytes that it takes in the buffer, until it is both over and reported
	heldUp bool // see buffer.holdUp

	pinned      *route // the only cluster that may store the message; nil for any
	last        *route // the cluster of the latest attempt
	failures    int
	lastFailure error
	maybeStored bool // an earlier attempt had an unknown outcome

	sentAt       time.Time     // of the latest attempt
	unknownSince time.Time     // when the first attempt with an unknown outcome was sent
	needs        time.Duration // the time that a retry must have left; 0 unless the node was busy

	ctx          context.Context
	stopWatching func() bool // ends the watch on the context; may be nil
	async        bool
	moment       uint64     // of the call of PublishAsync
	goroutine    string     // the caller of PublishAsync, if only a Flush can report a failure to it
	owner        *outputs   // nil unless PublishAsync had the context of a running handler
	awaited      *awaited   // nil unless the answer to a delivery waits for it
	batch        *Batch     // nil unless it was published through one
	returned     chan error // receives what Publish or PublishAsync returns
	callback     func(Receipt, error)
	decided      bool // receipt and err are final
	reported     bool // the caller has them
	receipt      Receipt
	err          error
}

// describe returns the error of a publish that ends for the given reason.
func (p *publish) describe(reason error) error {
	outcome := ErrNotStored
	if p.stage == sent || p.maybeStored {
		outcome = ErrOutcomeUnknown
	}
	return fmt.Errorf("publish to %.80s: %w: %w", p.topic, outcome, reason)
}

// send queues the command for the message, unless the broker cannot take it.
func (p *publish) send(conn *nsqconn.Conn) error {
	if len(p.traced) > len(p.extension.Headers) && p.sendWith(conn, p.traced) == nil {
		return nil
	}
	return p.sendWith(conn, p.extension.Headers) // a trace is not worth a failure
}

func (p *publish) sendWith(conn *nsqconn.Conn, headers []nsq.Header) error {
	x, delayMS, body := p.extension, p.delayMS, p.body
	x.Headers = headers
	if !conn.IsPestle() && (!x.IsZero() || p.partition >= 0) {
		return unsupported(conn, "keys, headers, idempotency keys, partitions or a TTL")
	}
	if conn.IsPestle() && delayMS > 0 {
		x.Headers = append(slices.Clip(x.Headers), header(nsq.DelayField, strconv.FormatInt(delayMS, 10)))
	}
	since := p.unknownSince
	tellsAge := p.maybeStored && conn.Server.Capabilities.Has(nsq.CapRetries)
	if tellsAge {
		x.AgeMS = max(1, milliseconds(time.Since(since)))
	}
	if size, limit := p.blockSize(&x), conn.Server.MaxMessageSize; limit > 0 && size > limit {
		return fmt.Errorf("%w: the message has %d bytes with its key and headers, and --max-msg-size is %d at %s", ErrInvalid, size, limit, conn.Address)
	}
	conn.SendLater(func(c *nsq.Client) {
		if tellsAge { // the command may have waited
			x.AgeMS = max(1, milliseconds(time.Since(since)))
		}
		switch {
		case p.partition >= 0:
			c.PublishToPartition(p.topic, p.partition, &x, body)
		case !x.IsZero():
			c.PublishExtended(p.topic, &x, body)
		case delayMS > 0:
			c.DeferredPublish(p.topic, delayMS, body)
		default:
			c.Publish(p.topic, body)
		}
	})
	return nil
}

// blockSize returns the size that the broker compares with its limit.
func (p *publish) blockSize(x *nsq.Extension) int64 {
	if x.IsZero() && p.partition < 0 {
		return int64(len(p.body))
	}
	const lengthField = 2
	return int64(lengthField + len(x.AppendJSON(make([]byte, 0, 256))) + len(p.body))
}
