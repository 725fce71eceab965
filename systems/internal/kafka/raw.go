package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// maxResponse is the largest response that roundTrip accepts, in bytes.
const maxResponse = 16 << 20

// roundTrip sends a request over a new connection and returns the response. It is for
// requests that kafka-go does not support.
func (r route) roundTrip(ctx context.Context, address string, request kmsg.Request) (kmsg.Response, error) {
	return r.roundTripWithin(ctx, requestTimeout, address, request)
}

// roundTripWithin is roundTrip with another timeout.
func (r route) roundTripWithin(ctx context.Context, timeout time.Duration, address string, request kmsg.Request) (kmsg.Response, error) {
	conn, err := r.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return exchange(ctx, conn, timeout, request)
}

// exchange sends a request over an idle connection and returns the response. It closes the
// connection if ctx ends meanwhile.
func exchange(ctx context.Context, conn net.Conn, timeout time.Duration, request kmsg.Request) (kmsg.Response, error) {
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("pestle")).AppendRequest(nil, request, 1)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > maxResponse {
		return nil, fmt.Errorf("the response has %d bytes, but the limit is %d", size, maxResponse)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(conn, body); err != nil {
		return nil, err
	}
	reader := kbin.Reader{Src: body}
	reader.Int32() // skip the correlation ID; only one request is outstanding
	answer := request.ResponseKind()
	if answer.IsFlexible() && answer.Key() != int16(kmsg.ApiVersions) { // ApiVersions response headers have no tags, so that old clients can parse them
		kmsg.SkipTags(&reader)
	}
	if err := reader.Complete(); err != nil {
		return nil, err
	}
	return answer, answer.ReadFrom(reader.Src)
}

// describeQuorum returns the request for the state of the metadata quorum.
func describeQuorum() *kmsg.DescribeQuorumRequest {
	request := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = []kmsg.DescribeQuorumRequestTopicPartition{kmsg.NewDescribeQuorumRequestTopicPartition()}
	request.Topics = []kmsg.DescribeQuorumRequestTopic{topic}
	return request
}

// newestVersion returns a broker's newest version of a request, or -1 if it lacks the request.
func (r route) newestVersion(ctx context.Context, address string, request kmsg.Request) (int16, error) {
	answer, err := r.roundTrip(ctx, address, kmsg.NewPtrApiVersionsRequest())
	if err != nil {
		return 0, err
	}
	for _, known := range answer.(*kmsg.ApiVersionsResponse).ApiKeys {
		if known.ApiKey == request.Key() {
			return known.MaxVersion, nil
		}
	}
	return -1, nil
}

// controller asks a node for the ID of the active controller. It returns -1 if that is unknown.
func controller(ctx context.Context, by route, address string) int {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	quorum, err := ask[*kmsg.DescribeQuorumResponse](ctx, by, address, 0, describeQuorum())
	if errors.Is(err, systems.ErrUnsupported) { // only without KRaft does the metadata name the real controller
		if m, err := describe(ctx, by, address); err == nil {
			return int(m.ControllerID)
		}
	}
	if err != nil {
		return -1
	}
	for _, t := range quorum.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				return int(p.LeaderID)
			}
		}
	}
	return -1
}
