package systems_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	natsgo "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kgo"

	"pestle/broker/nsq"
	"pestle/systems"
)

// destination says where a benchmark's client connects, and what it publishes. It consumes from the
// channel "ch" of the topic "t".
type destination struct {
	node    systems.Node
	payload []byte
	topics  []string
	next    int // index of the next topic
}

func (d *destination) nextTopic() string {
	d.next = (d.next + 1) % len(d.topics)
	return d.topics[d.next]
}

type opener func(destination) (peer, error)

// peer is a benchmark's client. To consume, it must also be a taker or a handlerRunner.
type peer interface {
	send(messages int) error // publishes messages, in a single write if the client can
	acked() (int, error)     // waits for acks and returns their number
	close()
}

type taker interface {
	take() (int, error) // waits for messages, finishes them and returns their number
}

// handlerRunner is a library that calls a handler for each message, until the context ends.
type handlerRunner interface {
	consume(ctx context.Context, note func(messages int)) error
}

// caller is a library with which goroutines publish and wait. With keys, only one may.
type caller interface{ publish() error }

// inFlight is the number of unfinished messages that a consumer allows.
const inFlight = 2000

// nsqPeer speaks the NSQ protocol.
type nsqPeer struct {
	destination
	sock    net.Conn
	session *nsq.Client
	block   []byte
	taking  bool
}

func openNSQ(to destination) (peer, error) {
	sock, err := net.Dial("tcp", to.node.TCP)
	if err != nil {
		return nil, err
	}
	// The broker would serve connections with the same ID in turns, as those of one client.
	session := nsq.NewClient(nsq.ClientConfig{ClientID: sock.LocalAddr().String()})
	return &nsqPeer{destination: to, sock: sock, session: session, block: make([]byte, 4<<10)}, nil
}

func (p *nsqPeer) write() error {
	out := p.session.TakeOutput()
	_, err := p.sock.Write(out)
	p.session.UseOutput(out)
	return err
}

func (p *nsqPeer) send(messages int) error {
	for range messages {
		p.session.Publish(p.nextTopic(), p.payload)
	}
	return p.write()
}

func (p *nsqPeer) acked() (int, error) { return p.count(nsq.NoticePublished) }

func (p *nsqPeer) take() (int, error) {
	if !p.taking {
		p.taking, p.block = true, make([]byte, 256<<10)
		p.session.Subscribe("t", "ch")
		p.session.Ready(inFlight)
		if err := p.write(); err != nil {
			return 0, err
		}
	}
	n, err := p.count(nsq.NoticeDelivered)
	if err != nil {
		return n, err
	}
	return n, p.write()
}

// count reads until the broker has sent at least one frame of the given kind, and returns
// how many arrived.
func (p *nsqPeer) count(kind nsq.NoticeKind) (n int, err error) {
	for n == 0 {
		read, err := p.sock.Read(p.block)
		if err != nil {
			return 0, err
		}
		p.session.Feed(p.block[:read])
		for notice, more := p.session.Next(); more; notice, more = p.session.Next() {
			switch notice.Kind {
			case kind:
				n++
				if kind == nsq.NoticeDelivered {
					p.session.Finish(notice.ID)
				}
			case nsq.NoticeRefused, nsq.NoticeFailed, nsq.NoticeBroken:
				return 0, fmt.Errorf("%v %s", notice.Code, notice.Text)
			}
		}
	}
	return n, nil
}

func (p *nsqPeer) close() { p.sock.Close() }

// natsPeer is a benchmark peer that uses the official NATS client.
type natsPeer struct {
	keys
	destination
	conn    *natsgo.Conn
	js      jetstream.JetStream
	waiting []jetstream.PubAckFuture
}

func openNATS(to destination) (peer, error) { return dialNATS(to, "") }

// keys generates idempotency keys, or empty ones if it has no prefix.
type keys struct {
	prefix string
	count  int
}

func (k *keys) nextKey() string {
	if k.prefix == "" {
		return ""
	}
	k.count++
	return k.prefix + strconv.Itoa(k.count)
}

func (p *natsPeer) create(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	stream, err := p.js.CreateStream(ctx, jetstream.StreamConfig{Name: "t", Replicas: 3, Storage: jetstream.FileStorage, Duplicates: 2 * time.Minute})
	if err == nil {
		_, err = stream.CreateOrUpdateConsumer(ctx, jetstream.ConsumerConfig{Durable: "ch"})
	}
	return err
}

func dialNATS(to destination, keyPrefix string, options ...natsgo.Option) (peer, error) {
	conn, err := natsgo.Connect("nats://"+to.node.TCP, append(options, natsgo.DontRandomize(), natsgo.IgnoreDiscoveredServers())...)
	if err != nil {
		return nil, err
	}
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncTimeout(natsAckTimeout))
	return &natsPeer{keys: keys{prefix: keyPrefix}, destination: to, conn: conn, js: js}, err
}

func (p *natsPeer) send(messages int) error {
	for range messages {
		future, err := p.js.PublishAsync(p.nextTopic(), p.payload, jetstream.WithMsgID(p.nextKey()))
		if err != nil {
			return err
		}
		p.waiting = append(p.waiting, future)
	}
	return nil
}

func (p *natsPeer) acked() (n int, err error) {
	select {
	case <-p.waiting[0].Ok():
	case err := <-p.waiting[0].Err():
		p.waiting = p.waiting[1:]
		return 0, err
	}
	for n = 1; n < len(p.waiting); n++ {
		select {
		case <-p.waiting[n].Ok():
			continue
		default:
		}
		break
	}
	p.waiting = append(p.waiting[:0], p.waiting[n:]...)
	return n, nil
}

func (p *natsPeer) publish() error {
	_, err := p.js.Publish(context.Background(), "t", p.payload, jetstream.WithMsgID(p.nextKey()))
	return err
}

func (p *natsPeer) consume(ctx context.Context, note func(int)) error {
	config := jetstream.ConsumerConfig{Durable: "ch", AckPolicy: jetstream.AckExplicitPolicy, MaxAckPending: 10 * inFlight}
	consumer, err := p.js.UpdateConsumer(ctx, "t", config)
	if err != nil {
		return err
	}
	running, err := consumer.Consume(func(m jetstream.Msg) {
		if m.Ack() == nil {
			note(1)
		}
	}, jetstream.PullMaxMessages(min(inFlight, natsPullBytes/len(p.payload))))
	if err != nil {
		return err
	}
	defer running.Stop()
	<-ctx.Done()
	return nil
}

// natsAckTimeout ends the wait for an acknowledgement that the server has dropped.
const natsAckTimeout = 5 * time.Second

// natsPullBytes limits what a consumer asks for, because the server drops one that has 64 MiB pending.
const natsPullBytes = 16 << 20

// addNATSSubjects adds subjects to the one stream, which costs NATS far less than a stream for each.
func addNATSSubjects(ctx context.Context, n systems.Node, _ []string) error {
	p, err := openNATS(destination{node: n})
	if err != nil {
		return err
	}
	defer p.close()
	js := p.(*natsPeer).js
	stream, err := js.Stream(ctx, "t")
	if err != nil {
		return err
	}
	config := stream.CachedInfo().Config
	config.Subjects = []string{"t", "t.*"}
	_, err = js.UpdateStream(ctx, config)
	return err
}

// findNATSDeliverer returns the name of the consumer's leader, which need not lead the stream.
func findNATSDeliverer(ctx context.Context, n systems.Node) (string, error) {
	p, err := openNATS(destination{node: n})
	if err != nil {
		return "", err
	}
	defer p.close()
	consumer, err := p.(*natsPeer).js.Consumer(ctx, "t", "ch")
	if err != nil {
		return "", err
	}
	return consumer.CachedInfo().Cluster.Leader, nil
}

func (p *natsPeer) close() { p.conn.Close() }

// redisPeer speaks Redis' protocol.
type redisPeer struct {
	destination
	sock net.Conn
	in   *bufio.Reader
	out  []byte
	name string
}

func openRedis(to destination) (peer, error) {
	sock, err := net.Dial("tcp", to.node.TCP)
	if err != nil {
		return nil, err
	}
	return &redisPeer{destination: to, sock: sock, in: bufio.NewReaderSize(sock, 256<<10), name: sock.LocalAddr().String()}, nil
}

func (p *redisPeer) command(words ...[]byte) {
	p.out = fmt.Appendf(p.out, "*%d\r\n", len(words))
	for _, w := range words {
		p.out = append(fmt.Appendf(p.out, "$%d\r\n", len(w)), w...)
		p.out = append(p.out, "\r\n"...)
	}
}

func (p *redisPeer) write() error {
	_, err := p.sock.Write(p.out)
	p.out = p.out[:0]
	return err
}

func (p *redisPeer) send(messages int) error {
	for range messages {
		p.command([]byte("XADD"), []byte("t"), []byte("*"), []byte("b"), p.payload)
	}
	return p.write()
}

func (p *redisPeer) acked() (n int, err error) {
	for n == 0 || p.in.Buffered() > 0 {
		if err := p.answer(func([]byte) {}); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// answer reads one Redis reply and passes every string in it to the callback.
func (p *redisPeer) answer(each func([]byte)) error {
	line, err := p.in.ReadSlice('\n')
	if err != nil {
		return err
	}
	count, _ := strconv.Atoi(string(bytes.TrimSpace(line[1:])))
	switch line[0] {
	case '-':
		return fmt.Errorf("%s", line)
	case '$':
		if count < 0 {
			return nil
		}
		text := make([]byte, count+2)
		if _, err := io.ReadFull(p.in, text); err != nil {
			return err
		}
		each(text[:count])
	case '*':
		for range count {
			if err := p.answer(each); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *redisPeer) take() (int, error) {
	p.command([]byte("XREADGROUP"), []byte("GROUP"), []byte("ch"), []byte(p.name), []byte("COUNT"), []byte("2000"), []byte("BLOCK"), []byte("1000"), []byte("STREAMS"), []byte("t"), []byte(">"))
	if err := p.write(); err != nil {
		return 0, err
	}
	words, texts := [][]byte{[]byte("XACK"), []byte("t"), []byte("ch")}, 0
	err := p.answer(func(text []byte) {
		if texts%3 == 1 { // keep entry IDs: the reply is the stream name, then an ID, field and body per entry
			words = append(words, text)
		}
		texts++
	})
	if err != nil || len(words) == 3 {
		return 0, err
	}
	p.command(words...)
	if err := p.write(); err != nil {
		return 0, err
	}
	return len(words) - 3, p.answer(func([]byte) {})
}

func (p *redisPeer) close() { p.sock.Close() }

// kafkaPeer uses franz-go with acks=all. As a consumer, it reads the one partition from its end
// and commits no offsets, which favors Kafka.
type kafkaPeer struct {
	destination
	client *kgo.Client
	acks   chan error
	taking bool
}

func openKafka(to destination) (peer, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(to.node.TCP), kgo.DefaultProduceTopic("t"), kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	const largestWindow = 256
	return &kafkaPeer{destination: to, client: client, acks: make(chan error, largestWindow)}, err
}

func (p *kafkaPeer) send(messages int) error {
	for range messages {
		p.client.Produce(context.Background(), &kgo.Record{Value: p.payload}, func(_ *kgo.Record, err error) { p.acks <- err })
	}
	return nil
}

func (p *kafkaPeer) acked() (n int, err error) {
	for err == nil && (n == 0 || len(p.acks) > 0) {
		err = <-p.acks
		n++
	}
	return n, err
}

func (p *kafkaPeer) take() (int, error) {
	if !p.taking {
		p.taking = true
		p.client.AddConsumePartitions(map[string]map[int32]kgo.Offset{"t": {0: kgo.NewOffset().AtEnd()}})
	}
	fetches := p.client.PollFetches(context.Background())
	return fetches.NumRecords(), fetches.Err()
}

func (p *kafkaPeer) close() { p.client.Close() }
