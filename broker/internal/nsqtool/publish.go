package nsqtool

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// Limits of one MPUB. A larger message is sent alone.
const (
	batchMessages = 1000
	batchBytes    = 256 << 10
)

// Publisher publishes the lines of a stream, in order.
type Publisher struct {
	Client
	Source    Source
	Topic     string
	Delimiter byte
	Rate      int64         // messages a second; 0 for no limit
	Failover  bool          // publish to one broker that works, instead of to each cluster
	RetryFor  time.Duration // how long to repeat a publish that failed for a temporary reason

	Progress func(acknowledged int64) // is called after each batch; may be nil

	destinations []*destination
}

// destination receives one copy of each message, at any of its addresses.
type destination struct {
	addresses []string      // the first is in use
	conn      *nsqconn.Conn // nil if it is not connected
	most      int           // the most messages in a batch, after the server has refused a larger one; 0 for any
}

// line is a message and its position in the input.
type line struct {
	number int64
	body   []byte
}

// Run publishes until the input or the context ends, and returns the number of messages that
// were acknowledged. It stops with an error at the first message that was not.
func (p *Publisher) Run(ctx context.Context, in io.Reader) (acknowledged int64, err error) {
	defer func() {
		for _, d := range p.destinations {
			d.disconnect()
		}
	}()
	if err := p.connect(ctx); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	batches := make(chan []line)
	var readErr error
	go func() {
		defer close(batches)
		readErr = p.read(ctx, in, batches)
	}()
	for next, last := time.Now(), int64(0); ; {
		select {
		case <-ctx.Done():
			return acknowledged, fmt.Errorf("interrupted; nothing after line %d was published", last)
		case batch, open := <-batches:
			if !open {
				return acknowledged, readErr
			}
			if p.Rate > 0 {
				if !sleep(ctx, time.Until(next)) {
					continue
				}
				if time.Since(next) > retryInterval/10 {
					next = time.Now() // a pause in the input earns no burst
				}
				next = next.Add(time.Duration(len(batch)) * time.Second / time.Duration(p.Rate))
			}
			n, err := p.publish(ctx, batch)
			if acknowledged += int64(n); err != nil {
				return acknowledged, fmt.Errorf("line %d and the rest of the input were not acknowledged: %w", batch[n].number, err)
			}
			if last = batch[n-1].number; p.Progress != nil {
				p.Progress(acknowledged)
			}
		}
	}
}

// sleep waits for some time, and reports whether the context is still active.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// connect connects to every destination, so that a wrong address fails before any input is read.
func (p *Publisher) connect(ctx context.Context) error {
	addresses, err := p.Source.brokers(ctx, p.Topic, false)
	if err == nil && len(addresses) == 0 {
		addresses, err = p.Source.brokers(ctx, "", false) // the topic is new
	}
	if err != nil {
		return err
	} else if len(addresses) == 0 {
		return errors.New("the directory lists no broker")
	}
	if p.Failover {
		p.destinations = []*destination{{addresses: addresses}}
		return p.reconnect(ctx, p.destinations[0])
	}
	return p.connectToEachCluster(ctx, addresses)
}

// connectToEachCluster makes one destination of the nodes of each cluster, and one of each nsqd.
// A node whose cluster is not certain is one too, because a second copy is better than none.
func (p *Publisher) connectToEachCluster(ctx context.Context, addresses []string) error {
	p.Watch = true // a node names its cluster only to a client that may watch
	clusters := map[uint32]*destination{}
	for _, address := range addresses {
		conn, err := p.dial(ctx, address, -1)
		if err != nil {
			return err
		}
		tag := conn.Server.ClusterTag
		if d := clusters[tag]; d != nil && conn.Server.HasUniqueTag() {
			conn.Close()
			d.addresses = append(d.addresses, address)
			continue
		}
		clusters[tag] = &destination{addresses: []string{address}, conn: conn}
		p.destinations = append(p.destinations, clusters[tag])
	}
	if len(p.destinations) > 1 {
		p.Log.Info("the addresses lead to several clusters or brokers, and each gets a copy of each message", "copies", len(p.destinations))
	}
	for _, d := range p.destinations {
		if len(d.addresses) > 1 {
			p.Log.Info("these nodes are one cluster, which gets one copy of each message", "addresses", strings.Join(d.addresses, " "))
		}
	}
	return nil
}

// reconnect tries each address of a destination once, unless it is connected.
func (p *Publisher) reconnect(ctx context.Context, d *destination) error {
	var errs []error
	for d.conn == nil && len(errs) < len(d.addresses) {
		var err error
		if d.conn, err = p.dial(ctx, d.addresses[0], -1); err != nil {
			errs = append(errs, err)
			d.disconnect()
		}
	}
	if d.conn != nil {
		return nil
	}
	return errors.Join(errs...)
}

// disconnect closes the connection, and moves on to the next address.
func (d *destination) disconnect() {
	if d.conn != nil {
		d.conn.Close()
	}
	d.conn, d.addresses = nil, append(d.addresses[1:], d.addresses[0])
}

// read splits the input into batches. A batch ends when no further line is available without
// waiting. Empty lines are skipped.
func (p *Publisher) read(ctx context.Context, in io.Reader, batches chan<- []line) error {
	most := int64(batchMessages)
	if p.Rate > 0 {
		most = min(most, 1+p.Rate/100)
	}
	reader := bufio.NewReaderSize(in, batchBytes)
	var batch []line
	for number, size := int64(1), 0; ; number++ {
		body, err := readLine(reader, p.Delimiter)
		if len(body) > 0 {
			batch, size = append(batch, line{number, body}), size+len(body)
		}
		buffered, _ := reader.Peek(reader.Buffered()) // this never reads
		if next := bytes.IndexByte(buffered, p.Delimiter); len(batch) > 0 && (err != nil || next < 0 || size+next > batchBytes || int64(len(batch)) >= most) {
			select {
			case batches <- batch:
				batch, size = nil, 0
			case <-ctx.Done():
				return fmt.Errorf("interrupted; line %d and the rest of the input were not published", batch[0].number)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("line %d and the rest of the input were not published: %w", number, err)
		}
	}
}

// readLine returns the bytes before the next delimiter or the end of the input.
func readLine(reader *bufio.Reader, delimiter byte) (body []byte, err error) {
	for err = bufio.ErrBufferFull; errors.Is(err, bufio.ErrBufferFull); {
		var part []byte
		if part, err = reader.ReadSlice(delimiter); err == nil {
			part = part[:len(part)-1]
		}
		if body = append(body, part...); len(body) > nsqconn.MaxMessage {
			return nil, &nsqconn.Refusal{Text: "the line is longer than 64 MiB; check --delimiter"}
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return body, err
}

// publish sends a batch to all destinations, and returns how many of its first messages all
// have acknowledged. After a failure, the remaining destinations get only those.
func (p *Publisher) publish(ctx context.Context, batch []line) (int, error) {
	var failure error
	for _, d := range p.destinations {
		if n, err := p.publishTo(ctx, d, batch); err != nil {
			batch, failure = batch[:n], err
		}
	}
	return len(batch), failure
}

func (p *Publisher) publishTo(ctx context.Context, d *destination, batch []line) (done int, err error) {
	var failingSince time.Time
	for done < len(batch) {
		part := batch[done:]
		if d.most > 0 {
			part = part[:min(d.most, len(part))]
		}
		if err = p.reconnect(ctx, d); err == nil {
			err = p.send(ctx, d, part)
		}
		switch {
		case err == nil:
			done, failingSince = done+len(part), time.Time{}
		case len(part) > 1 && (strings.Contains(err.Error(), "E_BAD_MESSAGE") || strings.Contains(err.Error(), "E_BAD_BODY")):
			d.most = 1 // nothing was stored; find the message that is too large
		case len(part) > 1 && strings.Contains(err.Error(), "BATCH_TOO_BIG"):
			d.most = len(part) / 2 // nothing was stored; the topic's max_length is lower
		case !nsqconn.IsTemporary(err) || p.RetryFor == 0:
			return done, err
		case failingSince.IsZero():
			failingSince = time.Now()
			p.Log.Warn("a publish failed; repeating it may store its messages twice", "line", part[0].number, "messages", len(part), "error", err)
		case time.Since(failingSince) >= p.RetryFor || !sleep(ctx, retryInterval/4):
			return done, err
		}
	}
	return done, nil
}

// send publishes messages atomically, and disconnects if that fails.
func (p *Publisher) send(ctx context.Context, d *destination, lines []line) error {
	bodies := make([][]byte, len(lines))
	for i, l := range lines {
		bodies[i] = l.body
	}
	// An interrupted command still waits for the response, to report what was published.
	err := call(context.WithoutCancel(ctx), d.conn, nsq.NoticePublished, func(c *nsq.Client) {
		if len(bodies) == 1 {
			c.Publish(p.Topic, bodies[0])
		} else {
			c.MultiPublish(p.Topic, bodies)
		}
	})
	if err != nil {
		d.disconnect()
	}
	return err
}
