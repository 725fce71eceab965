package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// repeatAbortMarker imitates a request from the transaction coordinator that the network has
// delayed past its retry. It sends a partition's leader the marker that aborted the producer's
// previous transaction once more. With either transaction protocol, that marker has the epoch of
// the current transaction. Like a late duplicate, the request may fail without anyone noticing.
func (t *transactor) repeatAbortMarker(ctx context.Context, topic string, partition int) {
	leader, partitions := t.leaders[partition], []int32{int32(partition)}
	answer, err := t.send(ctx, leader, &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: partitions}}})
	if err != nil {
		return
	}
	marker := kmsg.WriteTxnMarkersRequestMarker{
		ProducerID: t.producerID, ProducerEpoch: t.epoch, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: partitions}},
	}
	if t.newer {
		marker.TransactionVersion = newTransactions
	}
	for _, one := range answer.(*kmsg.DescribeProducersResponse).Topics {
		for _, p := range one.Partitions {
			for _, active := range p.ActiveProducers {
				if active.ProducerID == t.producerID {
					marker.CoordinatorEpoch = active.CoordinatorEpoch
					_, _ = t.send(ctx, leader, &kmsg.WriteTxnMarkersRequest{Version: t.markerVersion, Markers: []kmsg.WriteTxnMarkersRequestMarker{marker}})
				}
			}
		}
	}
}
