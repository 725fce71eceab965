package kafka

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// readLogs serves each log from its own broker, of which the first leads, and returns what
// ReadReplicas says about the second. The brokers call onRequest before they answer.
func readLogs(ctx context.Context, t *testing.T, isr []int32, onRequest func(kmsg.Request), logs ...scriptedLog) systems.ReplicaContent {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(len(logs)))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var nodes []systems.Node
	for i, address := range c.ListenAddrs() {
		nodes = append(nodes, systems.Node{Name: fmt.Sprint("broker-", i), Number: i, Endpoints: systems.Endpoints{TCP: address}})
	}
	metadata, err := route{}.roundTrip(t.Context(), nodes[0].TCP, kmsg.NewPtrMetadataRequest())
	if err != nil {
		t.Fatal(err)
	}
	c.Control(func(request kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		onRequest(request)
		answer := logs[c.CurrentNode()].answer(request, "delete", metadata.(*kmsg.MetadataResponse).Brokers)
		if m, ok := answer.(*kmsg.MetadataResponse); ok {
			m.Topics[0].Partitions[0].ISR = isr
		}
		return answer, nil, answer != nil
	})
	replicas, err := new(System).ReadReplicas(ctx, nodes, "orders", nil)
	if err != nil || len(replicas) != len(logs) {
		t.Fatalf("got %+v and error %v, want %d replicas", replicas, err, len(logs))
	}
	return replicas[1]
}

func TestAFollowerIsReadFromItsOwnLog(t *testing.T) {
	record := func(offset int64) stored {
		return stored{offset: offset, key: fmt.Sprint("producer-1-", offset+1), value: "v"}
	}
	whole := scriptedLog{0, []stored{record(0), record(1), record(2), record(3)}}
	for name, c := range map[string]struct {
		follower scriptedLog
		want     string
	}{
		"it has everything":             {whole, "0/0 0/1 0/2 0/3"},
		"it lacks a record":             {scriptedLog{0, []stored{record(0), record(2), record(3)}}, "0/0 0/2 0/3"},
		"it has deleted old records":    {scriptedLog{2, whole.batches}, "0/2 0/3"},
		"it has compacted its last one": {scriptedLog{0, whole.batches[:3]}, "0/0 0/1 0/2"},
	} {
		replica := readLogs(t.Context(), t, []int32{0, 1}, func(kmsg.Request) {}, whole, c.follower)
		var positions []string
		for _, m := range replica.Messages {
			positions = append(positions, m.Position)
		}
		if got := strings.Join(positions, " "); got != c.want || replica.Unread != "" {
			t.Errorf("%s: got %q, unread because %q; want %q", name, got, replica.Unread, c.want)
		}
	}
}

func TestAFollowerOutsideTheISRIsNotRead(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	fetched := false
	cancelSecondRound := func(request kmsg.Request) { // ReadReplicas would wait for the follower to catch up
		switch request.(type) {
		case *kmsg.FetchRequest:
			fetched = true
		case *kmsg.MetadataRequest:
			if fetched {
				cancel()
			}
		}
	}
	log := scriptedLog{0, []stored{{offset: 3, key: "a", value: "1"}}}
	if replica := readLogs(ctx, t, []int32{0}, cancelSecondRound, log, log); replica.Unread != "it is not in the ISR" {
		t.Errorf("it was read, or left out for another reason: %+v", replica)
	}
}

func TestEveryReplicaOfARealClusterIsRead(t *testing.T) {
	s, nodes := start(t, 3, nil)
	bodies := []string{"a", "b", "c"} // one for each partition
	until(t, "the side topic is there", func() error { return s.CreateTopic(t.Context(), nodes[0], "side") })
	until(t, "the messages are stored", func() error { return s.PublishTo(t.Context(), nodes[0], "side", bodies) })
	replicas, err := s.ReadReplicas(t.Context(), nodes, "side", nil)
	if err != nil || len(replicas) != sidePartitions*len(nodes) {
		t.Fatalf("got %+v and error %v", replicas, err)
	}
	for i, r := range replicas {
		if !slices.ContainsFunc(r.Messages, func(m systems.StoredMessage) bool { return m.Body == bodies[i/len(nodes)] }) {
			t.Errorf("a replica lacks its message: %+v", r)
		}
	}
}
