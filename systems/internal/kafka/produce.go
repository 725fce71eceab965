package kafka

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/protocol"
	"github.com/twmb/franz-go/pkg/kgo"

	"pestle/history"
	"pestle/systems/adapter"
	"pestle/workload"
)

const (
	// dialTimeout limits one connection attempt.
	dialTimeout = time.Second

	// metadataTTL is how often the client refreshes partition leaders. It is short because
	// kafka-go does not refresh them after an error.
	metadataTTL = 500 * time.Millisecond

	// produceTimeout is how long a broker may wait for its replicas if the call has no
	// earlier deadline. It exceeds the workload's send timeout, so it never hides an
	// outcome from the workload.
	produceTimeout = time.Minute

	// checksum is the name of the record header that holds the hex SHA-256 of the value.
	checksum = "checksum"
)

// producer publishes messages without transactions. It chooses the partition by hashing the
// record key.
type producer struct {
	client      *kafka.Client
	acks        kafka.RequiredAcks
	partitions  int
	compression kafka.Compression
	compressor  kgo.Compressor // the same codec, for the batches that encode builds; nil for none
}

// newClient returns a client that discovers partition leaders itself and never retries a
// request.
func newClient(addresses []string, by route) *kafka.Client {
	return &kafka.Client{Addr: kafka.TCP(addresses...), Timeout: produceTimeout, Transport: &kafka.Transport{
		Dial: by.dial, DialTimeout: by.timeout(), MetadataTTL: metadataTTL,
	}}
}

func addresses(brokers []workload.Broker) (list []string) {
	for _, b := range brokers {
		list = append(list, b.Address)
	}
	return list
}

// publish implements adapter.Publish. All messages of one send form a single batch, which
// goes to the first message's partition.
func (p *producer) publish(ctx context.Context, e workload.Effect) (positions []string, err error) {
	var records []kafka.Record
	for _, one := range e.Sends {
		r, err := recordOf(e.Topic, one)
		if err != nil {
			return nil, adapter.Refused(err)
		}
		records = append(records, r)
	}
	partition := p.partitionOf(e.Sends[0])
	answer, err := p.client.Produce(ctx, &kafka.ProduceRequest{
		Topic: e.Topic, Partition: partition, RequiredAcks: p.acks, Compression: p.compression, Records: kafka.NewRecordReader(records...),
	})
	switch {
	case err != nil && unsent(err):
		return nil, adapter.Refused(fmt.Errorf("not sent: %w", err))
	case err != nil:
		return nil, err
	case answer == nil: // with acks=0 the broker sends no response
		return nil, nil
	case answer.Error != nil && refused(answer.Error, p.acks):
		return nil, adapter.Refused(withErrorName(answer.Error))
	case answer.Error != nil:
		return nil, withErrorName(answer.Error)
	}
	for i := range e.Sends {
		positions = append(positions, position(partition, answer.BaseOffset+int64(i)))
	}
	return positions, nil
}

// recordKey returns the record key of a message: its own key if it has one, or else its ID.
func recordKey(s workload.Send) []byte { return []byte(cmp.Or(s.Key, s.ID.String())) }

// partitionOf returns the partition for a message, by hashing its record key.
func (p *producer) partitionOf(s workload.Send) int {
	all := make([]int, p.partitions)
	for i := range all {
		all[i] = i
	}
	return (&kafka.Hash{}).Balance(kafka.Message{Key: recordKey(s)}, all...)
}

// recordOf decodes a workload message into a Kafka record: the payload becomes the
// value, and the checksum a header.
func recordOf(topic string, s workload.Send) (kafka.Record, error) {
	value, err := valueOf(topic, s)
	if err != nil {
		return kafka.Record{}, err
	}
	return kafka.Record{
		Key: kafka.NewBytes(recordKey(s)), Value: kafka.NewBytes(value),
		Headers: []kafka.Header{{Key: checksum, Value: []byte(sumOf(value))}},
	}, nil
}

// valueOf returns a message's payload, or all of it if the record's key is not its ID. It is never nil, which
// compaction takes for a deletion.
func valueOf(topic string, s workload.Send) ([]byte, error) {
	if s.Key != "" || workload.IsMalformed(s.Body) {
		return append([]byte{}, s.Body...), nil
	}
	m, _, err := workload.Decode(topic, "", s.Body)
	if m.Payload == nil {
		return []byte{}, err
	}
	return m.Payload, err
}

func sumOf(value []byte) string {
	sum := sha256.Sum256(value)
	return hex.EncodeToString(sum[:])
}

// position formats a log position as "<partition>/<offset>".
func position(partition int, offset int64) string {
	return strconv.Itoa(partition) + "/" + strconv.FormatInt(offset, 10)
}

// unsent reports whether a client-side error proves that the request was never sent,
// because no leader is known or the dial failed.
func unsent(err error) bool {
	var dial *net.OpError
	var own kafka.Error // raised by the client; a broker's error would be in the response
	return errors.As(err, &own) || errors.As(err, &dial) && dial.Op == "dial" ||
		errors.Is(err, protocol.ErrNoTopic) || errors.Is(err, protocol.ErrNoPartition) || errors.Is(err, protocol.ErrNoLeader)
}

// refused reports whether a broker's error code proves that nothing was stored. With
// acks=all, "not leader" and "unknown partition" prove nothing: a leader also returns them
// if it loses the partition while it waits for its followers. A disk error proves nothing
// either, because the broker writes before it syncs (log.flush.interval.messages).
func refused(err error, acks kafka.RequiredAcks) bool {
	switch {
	case errors.Is(err, kafka.NotEnoughReplicas), errors.Is(err, kafka.InvalidMessage), errors.Is(err, kafka.MessageSizeTooLarge),
		errors.Is(err, kafka.InvalidRequiredAcks), errors.Is(err, kafka.InvalidRecord):
		return true
	case errors.Is(err, kafka.NotLeaderForPartition), errors.Is(err, kafka.UnknownTopicOrPartition):
		return acks != kafka.RequireAll
	}
	return false
}

// withErrorName prefixes a broker's error with the name of its code, in Kafka's UPPER_CASE
// style.
func withErrorName(err error) error {
	var code kafka.Error
	if !errors.As(err, &code) {
		return err
	}
	name := strings.ToUpper(strings.ReplaceAll(code.Title(), " ", "_"))
	return adapter.Because(history.CauseErrorCode, fmt.Errorf("%s %w", name, err))
}
