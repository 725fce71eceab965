package main

import (
	"context"
	"log"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	sessionTimeout = 6 * time.Second
	heartbeatEvery = 500 * time.Millisecond
	commitTimeout  = 2 * time.Second
)

type record struct {
	partition int
	offset    int64
	value     []byte
}

// library is a member of a consumer group.
type library interface {
	// poll returns the next records, or none when ctx is done.
	poll(ctx context.Context, most int) []record
	// commit commits the records of the latest poll.
	commit(ctx context.Context) error
	close()
}

// consumer works like a simple application: it polls, waits until every record is finished,
// commits, and polls again.
type consumer struct {
	library
	unfinished int
}

// newConsumer returns a consumer that uses the library in the setting "library". With the
// setting rejoin: false, a consumer that is restarted stays out of the group.
func newConsumer(hello request) *consumer {
	if hello.Settings["rejoin"] == "false" && len(hello.Consumed) > 0 {
		return &consumer{library: retired{}}
	}
	if hello.Settings["library"] == "kafka-go" {
		return &consumer{library: newKafkaGo(hello)}
	}
	return &consumer{library: newFranzGo(hello)}
}

func (c *consumer) handle(r request) {
	answer := line{"id": r.ID}
	switch {
	case r.Op == "fetch" && c.unfinished == 0:
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(r.WaitMS)*time.Millisecond)
		defer cancel()
		var deliveries []line
		for _, one := range c.poll(ctx, r.Most) {
			at := position(one.partition, one.offset)
			deliveries = append(deliveries, line{"handle": at, "position": at, "body": one.value})
		}
		answer["deliveries"], c.unfinished = deliveries, len(deliveries)
	case r.Op == "finish":
		if c.unfinished--; c.unfinished == 0 {
			ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
			defer cancel()
			if err := c.commit(ctx); err != nil {
				log.Print("commit: ", err)
			}
		}
	}
	write(answer)
}

// retired is a consumer that has left its group for good.
type retired struct{}

func (retired) poll(ctx context.Context, _ int) []record {
	<-ctx.Done()
	return nil
}

func (retired) commit(context.Context) error { return nil }

func (retired) close() {}

type franzGo struct {
	client *kgo.Client
	next   map[int32]int64 // the offset after the latest delivery of each partition
}

// newFranzGo returns a consumer with the range balancer. The consumer whose name ends with the
// setting "cooperative" prefers the cooperative balancer, as in the first step of a migration.
func newFranzGo(hello request) franzGo {
	balancers := []kgo.GroupBalancer{kgo.RangeBalancer()}
	if suffix := hello.Settings["cooperative"]; suffix != "" && strings.HasSuffix(hello.Name, suffix) {
		balancers = []kgo.GroupBalancer{kgo.CooperativeStickyBalancer(), kgo.RangeBalancer()}
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(hello.addresses()...), kgo.ClientID(hello.Name), kgo.ConsumeTopics(hello.Topic),
		kgo.ConsumerGroup(hello.Topic+"."+hello.Channel), kgo.Balancers(balancers...), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(sessionTimeout), kgo.HeartbeatInterval(heartbeatEvery),
		kgo.FetchMaxWait(heartbeatEvery), kgo.MetadataMinAge(heartbeatEvery), kgo.WithLogger(kgo.BasicLogger(log.Writer(), kgo.LogLevelInfo, nil)))
	if err != nil {
		log.Fatal(err)
	}
	return franzGo{client, map[int32]int64{}}
}

func (f franzGo) poll(ctx context.Context, most int) (records []record) {
	f.client.PollRecords(ctx, most).EachRecord(func(r *kgo.Record) {
		if next, known := f.next[r.Partition]; !known || r.Offset != next {
			write(line{"event": "assigned", "position": position(int(r.Partition), r.Offset)})
		}
		f.next[r.Partition] = r.Offset + 1
		records = append(records, record{int(r.Partition), r.Offset, r.Value})
	})
	return records
}

func (f franzGo) commit(ctx context.Context) error { return f.client.CommitUncommittedOffsets(ctx) }

func (f franzGo) close() { f.client.Close() }

type kafkaGo struct {
	reader *kafka.Reader
	last   kafka.Message
	next   map[int]int64 // the offset after the latest delivery of each partition, while every commit succeeds
}

func newKafkaGo(hello request) *kafkaGo {
	return &kafkaGo{next: map[int]int64{}, reader: kafka.NewReader(kafka.ReaderConfig{
		Brokers: hello.addresses(), Topic: hello.Topic, GroupID: hello.Topic + "." + hello.Channel, MaxWait: heartbeatEvery,
		SessionTimeout: sessionTimeout, RebalanceTimeout: sessionTimeout, HeartbeatInterval: heartbeatEvery, JoinGroupBackoff: heartbeatEvery,
	})}
}

func (k *kafkaGo) poll(ctx context.Context, _ int) []record {
	m, err := k.reader.FetchMessage(ctx)
	if err != nil {
		return nil
	}
	// The Reader does not report assignments. A partition may come back at a later offset
	// after another consumer has read it, but never at one that this consumer has committed.
	if next, known := k.next[m.Partition]; !known || m.Offset > next {
		write(line{"event": "assigned", "position": position(m.Partition, m.Offset)})
	}
	k.last, k.next[m.Partition] = m, m.Offset+1
	return []record{{m.Partition, m.Offset, m.Value}}
}

func (k *kafkaGo) commit(ctx context.Context) error {
	err := k.reader.CommitMessages(ctx, k.last)
	if err != nil {
		clear(k.next)
	}
	return err
}

func (k *kafkaGo) close() {
	if err := k.reader.Close(); err != nil {
		log.Print("close: ", err)
	}
}
