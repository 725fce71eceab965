package kafka

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/internal/sidetopic"
	"pestle/systems"
)

// laneGroup is the consumer group of one lane of a side topic. All its requests go to one coordinator,
// so an offset that a former coordinator has reported is never committed to the present one.
type laneGroup struct {
	route       route
	coordinator string // address
	name, topic string
	partition   int32
}

func (t topicSession) groupOf(ctx context.Context, lane string) (laneGroup, error) {
	g := laneGroup{route: t.route, name: groupOf(t.Name, lane), topic: t.Name, partition: int32(slices.Index(sidetopic.Lanes(), lane))}
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.CoordinatorKey = g.name
	response, err := ask[*kmsg.FindCoordinatorResponse](ctx, t.route, t.node.TCP, 3, request)
	if err == nil {
		err = errorOf(response.ErrorCode, response.ErrorMessage)
	}
	if err != nil {
		return g, refusal(err)
	}
	g.coordinator = net.JoinHostPort(response.Host, strconv.Itoa(int(response.Port)))
	if _, err := g.committed(ctx); err != nil { // a coordinator that is down or loading would leave the next request's outcome unknown
		return g, refusal(err)
	}
	return g, nil
}

// committed returns the group's offset, or 0 if it has none.
func (g laneGroup) committed(ctx context.Context) (int64, error) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = g.name
	request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: g.topic, Partitions: []int32{g.partition}}}
	response, err := ask[*kmsg.OffsetFetchResponse](ctx, g.route, g.coordinator, 7, request)
	if err != nil {
		return 0, err
	}
	if err := errorOf(response.ErrorCode, nil); err != nil {
		return 0, err
	}
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return 0, errNoPartition
	}
	answer := response.Topics[0].Partitions[0]
	return max(0, answer.Offset), errorOf(answer.ErrorCode, nil)
}

func (g laneGroup) commit(ctx context.Context, offset int64) error {
	one := kmsg.NewOffsetCommitRequestTopicPartition()
	one.Partition, one.Offset = g.partition, offset
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = g.name
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: g.topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{one}}}
	response, err := ask[*kmsg.OffsetCommitResponse](ctx, g.route, g.coordinator, 8, request)
	if err != nil {
		return err
	}
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return errNoPartition
	}
	err = errorOf(response.Topics[0].Partitions[0].ErrorCode, nil)
	if errors.Is(err, kerr.UnknownTopicOrPartition) { // the coordinator does not know a new topic yet
		return refusal(err)
	}
	return err
}

func (g laneGroup) delete(ctx context.Context) error {
	request := kmsg.NewPtrDeleteGroupsRequest()
	request.Groups = []string{g.name}
	response, err := ask[*kmsg.DeleteGroupsResponse](ctx, g.route, g.coordinator, 2, request)
	if err != nil {
		return err
	}
	for _, result := range response.Groups {
		err = errors.Join(err, errorOf(result.ErrorCode, nil))
	}
	if errors.Is(err, kerr.GroupIDNotFound) {
		return systems.ErrAbsent
	}
	return err
}
