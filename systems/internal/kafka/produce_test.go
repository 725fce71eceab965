package kafka

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

// fake starts a fake Kafka cluster, for testing responses that a real broker rarely sends.
func fake(t *testing.T, options ...kfake.Opt) (c *kfake.Cluster, nodes []systems.Node) {
	t.Helper()
	c, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(1), kfake.GroupMinSessionTimeout(sessionTimeout), kfake.SeedTopics(1, "orders")}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	for i, address := range c.ListenAddrs() {
		nodes = append(nodes, systems.Node{Name: fmt.Sprint("broker-", i+1), Number: i + 1, Endpoints: systems.Endpoints{TCP: address}})
	}
	return c, nodes
}

// Whether an error code means a failed or an unknown send depends on whether the leader may
// have appended the message first.
func TestSendOutcomeByErrorCode(t *testing.T) {
	const failed, unknown = workload.EvFail, workload.EvUnknown
	for _, c := range []struct {
		answer            *kerr.Error
		all, leader, none workload.EventKind // expected outcome for each acks setting
	}{
		{kerr.NotEnoughReplicas, failed, failed, workload.EvAck},
		{kerr.NotEnoughReplicasAfterAppend, unknown, unknown, workload.EvAck},
		{kerr.RequestTimedOut, unknown, unknown, workload.EvAck},
		{kerr.NotLeaderForPartition, unknown, failed, workload.EvAck},
		{kerr.UnknownTopicOrPartition, unknown, failed, workload.EvAck},
		{kerr.KafkaStorageError, unknown, unknown, workload.EvAck},
		{kerr.CorruptMessage, failed, failed, workload.EvAck},
		{kerr.MessageTooLarge, failed, failed, workload.EvAck},
	} {
		for acks, want := range map[string]workload.EventKind{"all": c.all, "leader": c.leader, "none": c.none} {
			cluster, nodes := fake(t)
			cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: c.answer})
			p := connect(t, New(target.Target{Kind: "kafka", Settings: map[string]string{"acks": acks}}.Complete()), nodes, "producer-1", "")
			p.send(1)
			e := p.next(0)
			code, _, answered := strings.Cut(e.Text, " ")
			if e.Kind != want || answered && strings.ToUpper(code) != code {
				t.Errorf("%s with acks %s: event %d, %q; want event %d", c.answer.Message, acks, e.Kind, e.Text, want)
			}
		}
	}
}

// A send that gets no response counts as failed if it never left the client. Otherwise its
// outcome is unknown.
func TestSendWithoutAnAnswer(t *testing.T) {
	cluster, nodes := fake(t)
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		return nil, errors.New("hang up"), true
	})
	p := connect(t, New(target.Target{Kind: "kafka"}.Complete()), nodes, "producer-1", "")
	p.send(1)
	if e := p.next(0); e.Kind != workload.EvUnknown {
		t.Errorf("the connection was closed: %+v, want unknown", e)
	}
	cluster.Close()
	p.send(2)
	if e := p.next(0); e.Kind != workload.EvFail {
		t.Errorf("nobody listens: %+v, want fail", e)
	}
}
