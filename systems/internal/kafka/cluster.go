package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// The administrative requests of this package have fixed protocol versions, which every
// release since Kafka 3.3 supports.

// adminTimeout limits one administrative request. The controller gets a little less, so
// that its own error arrives in time.
const (
	adminTimeout       = 10 * time.Second
	adminTimeoutMillis = 8000
)

// ask sends an administrative request to one broker and returns the response, of type R.
// The broker forwards the request to the controller if necessary.
func ask[R kmsg.Response](ctx context.Context, by route, address string, version int16, request kmsg.Request) (response R, err error) {
	if by.external {
		switch newest, err := by.newestVersion(ctx, address, request); {
		case err != nil:
			return response, err
		case request.Key() == kmsg.Metadata.Int16():
			version = min(version, newest)
		case newest < version:
			return response, fmt.Errorf("%w: the broker lacks version %d of %s", systems.ErrUnsupported, version, kmsg.NameForKey(request.Key()))
		}
	}
	request.SetVersion(version)
	answer, err := by.roundTripWithin(ctx, adminTimeout, address, request)
	if err != nil {
		return response, fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), cmp.Or(ctx.Err(), err))
	}
	return answer.(R), nil
}

// errorOf converts an error code of a response and its optional message to an error. It
// returns nil for success and for the codes listed as harmless.
func errorOf(code int16, message *string, harmless ...*kerr.Error) error {
	known := kerr.TypedErrorForCode(code)
	switch {
	case known == nil || slices.Contains(harmless, known):
		return nil
	case message == nil || *message == "":
		return known
	}
	return &brokerError{known, *message}
}

// brokerError is an error code with the broker's own explanation.
type brokerError struct {
	code    *kerr.Error
	message string
}

func (e *brokerError) Error() string { return e.code.Message + ": " + e.message }
func (e *brokerError) Unwrap() error { return e.code }

// metadata is one broker's view of the cluster. It may be out of date.
type metadata struct{ *kmsg.MetadataResponse }

// describe returns the view of the broker at an address. It asks for all topics, because
// naming one could create it.
func describe(ctx context.Context, by route, address string) (metadata, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := ask[*kmsg.MetadataResponse](ctx, by, address, 12, kmsg.NewPtrMetadataRequest())
	return metadata{response}, err
}

// describeAny returns the view of the first member that answers and is in the cluster. It
// starts with another member each time, so that one outdated view cannot block a caller
// that polls.
func (s *System) describeAny(ctx context.Context, members []systems.Node) (metadata, systems.Node, error) {
	err := errors.New("the cluster has no member")
	first := int(s.turn.Add(1))
	for i := range members {
		n := members[(first+i)%len(members)]
		var m metadata
		if m, err = describe(ctx, s.direct(), n.TCP); err == nil && m.lists(n) {
			return m, n, nil
		} else if err == nil {
			err = fmt.Errorf("%s is not in the cluster's list of brokers", n.Name)
		}
	}
	return metadata{}, systems.Node{}, err
}

// lists reports whether a node is a live broker.
func (m metadata) lists(n systems.Node) bool { return m.idOf(n) >= 0 }

// idOf returns the ID of the live broker at a node's address, or -1.
func (m metadata) idOf(n systems.Node) int32 {
	for _, b := range m.Brokers {
		if m.addressOf(b.NodeID) == n.Advertised() {
			return b.NodeID
		}
	}
	return -1
}

// addressOf returns the address of a live broker, or "".
func (m metadata) addressOf(id int32) string {
	for _, b := range m.Brokers {
		if b.NodeID == id {
			return net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
		}
	}
	return ""
}

// topic returns a topic with its partitions in order, and reports whether it exists.
func (m metadata) topic(name string) (kmsg.MetadataResponseTopic, bool) {
	for _, t := range m.Topics {
		if t.Topic != nil && *t.Topic == name {
			slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
			return t, true
		}
	}
	return kmsg.MetadataResponseTopic{}, false
}

// names returns the sorted names of the topics, or of the internal ones only.
func (m metadata) names(internalOnly bool) (list []string) {
	for _, t := range m.Topics {
		if t.Topic != nil && (t.IsInternal || !internalOnly) {
			list = append(list, *t.Topic)
		}
	}
	slices.Sort(list)
	return list
}

// idOf returns a node's broker ID. Pestle gives its own brokers their node number. The ID
// of an external broker is known only once the broker has been seen alive, and is -1 before.
func (s *System) idOf(m metadata, n systems.Node) int32 {
	if !s.ConfiguredElsewhere() {
		return int32(n.Number)
	}
	if id := m.idOf(n); id >= 0 {
		s.externalIDs.Store(n.TCP, id)
	}
	if id, ok := s.externalIDs.Load(n.TCP); ok {
		return id.(int32)
	}
	return -1
}

// idsOf returns the broker IDs of the nodes.
func (s *System) idsOf(m metadata, nodes []systems.Node) (ids []int32, err error) {
	for _, n := range nodes {
		id := s.idOf(m, n)
		if id < 0 {
			return nil, fmt.Errorf("%s is not in the cluster's list of brokers", n.Name)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

var _ systems.ClusterAware = (*System)(nil)

// UseCluster implements systems.ClusterAware.
func (s *System) UseCluster(c systems.Cluster) { s.cluster = c }

// remembered returns the value that compute gave for this key in an earlier call, and
// otherwise calls it. It keeps the repetitions of a request identical.
func remembered[V any](s *System, key any, compute func() (V, error)) (V, error) {
	if v, ok := s.requested.Load(key); ok {
		return v.(V), nil
	}
	v, err := compute()
	if err == nil {
		s.requested.Store(key, v)
	}
	return v, err
}
