package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/workload"
)

// This file consumes through a share group (KIP-932), whose members share every partition and
// acknowledge each message by itself.

// shareLock is how long Pestle's brokers reserve a message for the member that fetched it.
const shareLock = 5 * time.Second

// sharer is a member of the channel's share group.
type sharer struct {
	consumer
	names   sync.Map // name of each broker, by ID
	servers sync.Map // name of the broker that last served each partition
}

// readShared implements adapter.Read.
func (c consumer) readShared(ctx context.Context, to workload.Broker) error {
	if err := c.configureShareGroup(ctx, to); err != nil {
		return fmt.Errorf("configure the share group: %w", err)
	}
	s := &sharer{consumer: c}
	closing, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	client, err := kgo.NewClient(append(c.route.clientOptions(c.Name), kgo.WithContext(closing), kgo.WithHooks(s), kgo.ConsumeTopics(c.Topic),
		kgo.ShareGroup(groupOf(c.Topic, c.Channel)), kgo.ShareMaxRecords(int32(c.InFlight)), kgo.ShareMaxRecordsStrict(), kgo.ShareAckCallback(s.acknowledged))...)
	if err != nil {
		return err
	}
	for s.poll(ctx, client) {
	}
	<-c.Settled()
	defer time.AfterFunc(requestTimeout, abandon).Stop()
	client.Close()
	return ctx.Err()
}

// configureShareGroup makes the group start at the first message, and skip aborted ones.
func (c consumer) configureShareGroup(ctx context.Context, to workload.Broker) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: groupOf(c.Topic, c.Channel),
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")}, {Name: "share.isolation.level", Value: new("read_committed")},
		},
	}}
	answer, err := c.route.roundTrip(ctx, to.Address, request)
	if err != nil {
		return err
	}
	for _, r := range answer.(*kmsg.IncrementalAlterConfigsResponse).Resources {
		err = errors.Join(err, errorOf(r.ErrorCode, r.ErrorMessage))
	}
	return err
}

// poll delivers the messages of one fetch, and waits until the workload has finished them,
// because the next poll would acknowledge them all. It reports false if the consumer is stopping.
func (s *sharer) poll(ctx context.Context, client *kgo.Client) bool {
	records := client.PollFetches(ctx).Records() // the client retries after errors
	for _, r := range records {
		s.noteServer(client, r.Partition)
	}
	finished := make(chan struct{}, len(records))
	for _, r := range records {
		if s.Room() == 0 {
			return false
		}
		body, damage := bodyOf(messageOf(r))
		server := s.serverOf(r.Partition)
		s.Up(server)
		s.Deliver(workload.Delivery{
			Target: server, Position: position(int(r.Partition), r.Offset), Attempts: max(1, int(r.DeliveryCount())), Body: body, Damage: damage,
		}, func(context.Context, workload.Effect) error {
			r.Ack(kgo.AckAccept)
			finished <- struct{}{}
			return nil
		})
	}
	for range records {
		select {
		case <-finished:
		case <-ctx.Done():
			return false
		}
	}
	within, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if client.FlushAcks(within) != nil {
		for _, r := range records {
			s.Down(s.serverOf(r.Partition), "an acknowledgement was not confirmed in time")
		}
	}
	return ctx.Err() == nil
}

// acknowledged reports a failed acknowledgement as a lost connection, which explains the
// redelivery that follows.
func (s *sharer) acknowledged(_ *kgo.Client, results kgo.ShareAckResults) {
	for _, r := range results {
		if r.Err != nil {
			s.Down(s.serverOf(r.Partition), "an acknowledgement failed: "+r.Err.Error())
		}
	}
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (s *sharer) OnBrokerConnect(to kgo.BrokerMetadata, _ time.Duration, _ net.Conn, _ error) {
	s.names.Store(to.NodeID, s.route.nameAt(net.JoinHostPort(to.Host, strconv.Itoa(int(to.Port)))))
}

// noteServer records that a partition's leader has just served it.
func (s *sharer) noteServer(client *kgo.Client, partition int32) {
	id, _, _ := client.PartitionLeader(s.Topic, partition)
	if name, known := s.names.Load(id); known {
		s.servers.Store(partition, name)
	}
}

func (s *sharer) serverOf(partition int32) string {
	known, _ := s.servers.Load(partition)
	name, _ := known.(string)
	return name
}

// shareLag returns the number of messages that a share group has not finished. coordinator is the
// address of its coordinator, and ends has the offsets of the topic's partitions.
func shareLag(ctx context.Context, by route, coordinator, group, topic string, ends []kafka.PartitionOffsets) (lag int64, err error) {
	asked, sizes := kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: topic}, map[int32]int64{}
	for _, end := range ends {
		err = cmp.Or(err, end.Error)
		asked.Partitions, sizes[int32(end.Partition)] = append(asked.Partitions, int32(end.Partition)), end.LastOffset-max(0, end.FirstOffset)
	}
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: group, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{asked}}}
	answer, failed := ask[*kmsg.DescribeShareGroupOffsetsResponse](ctx, by, coordinator, 1, request)
	if failed != nil {
		return 0, failed
	}
	for _, g := range answer.Groups {
		err = cmp.Or(err, errorOf(g.ErrorCode, g.ErrorMessage))
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if err = cmp.Or(err, errorOf(p.ErrorCode, p.ErrorMessage)); p.Lag >= 0 { // a partition without any acknowledgement has none
					sizes[p.Partition] = p.Lag
				}
			}
		}
	}
	for _, size := range sizes {
		lag += size
	}
	return lag, err
}
