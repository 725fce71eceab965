package client

import (
	"slices"
	"testing"

	"pestle/broker/state"
)

func TestPublishWithoutAKeyKeepsItsPartitionWhileItWaits(t *testing.T) {
	topic := &state.Topic{Others: make([]state.Placement, 2)}
	first, second := &operation{}, &operation{}
	var got []int
	for _, op := range []*operation{first, second, first} {
		number, _ := op.route(topic)
		got = append(got, number)
	}
	if want := []int{0, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("the partitions are %v, want %v", got, want)
	}
}
