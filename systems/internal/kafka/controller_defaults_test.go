package kafka

import (
	"encoding/binary"
	"io"
	"maps"
	"net"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

// describedBroker serves a broker's configuration and topics of one replica. Its controller chooses six
// partitions, two replicas and unclean elections.
func describedBroker(t *testing.T, own config, topics ...string) (*System, systems.Node) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	view := &kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1, Host: "127.0.0.1", Port: int32(listener.Addr().(*net.TCPAddr).Port)}}}
	configs := &kmsg.DescribeConfigsResponse{}
	for _, name := range append([]string{"1"}, topics...) {
		configs.Resources = append(configs.Resources, kmsg.DescribeConfigsResponseResource{ResourceName: name, Configs: slices.Collect(maps.Values(own))})
	}
	for _, name := range topics {
		view.Topics = append(view.Topics, kmsg.MetadataResponseTopic{Topic: &name, Partitions: []kmsg.MetadataResponseTopicPartition{{Replicas: []int32{1}}}})
	}
	created := &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{
		NumPartitions: 6, ReplicationFactor: 2, Configs: []kmsg.CreateTopicsResponseTopicConfig{{Name: uncleanElection, Value: new("true")}},
	}}}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			answerOnce(conn, view, configs, created)
		}
	}()
	s := New(target.Target{Kind: "kafka", Config: &target.Config{}}.Complete())
	return s, systems.Node{Name: "broker-1", Endpoints: systems.Endpoints{TCP: listener.Addr().String()}}
}

// answerOnce sends the response that has the key of a connection's first request.
func answerOnce(conn net.Conn, responses ...kmsg.Response) {
	defer conn.Close()
	var head struct {
		Size         int32
		Key, Version int16
	}
	if binary.Read(conn, binary.BigEndian, &head) != nil {
		return
	}
	_, _ = io.CopyN(io.Discard, conn, int64(head.Size)-4) // the client reports a failure
	for _, r := range responses {
		if r.Key() != head.Key {
			continue
		}
		r.SetVersion(head.Version)
		body := make([]byte, 4) // the correlation ID
		if r.IsFlexible() {
			body = append(body, 0)
		}
		body = r.AppendTo(body)
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}

func TestTheControllerDecidesTheDefaultsOfATopic(t *testing.T) {
	for _, c := range []struct {
		replicas string
		source   kmsg.ConfigSource
		want     string
	}{{"3", kmsg.ConfigSourceStaticBrokerConfig, "2"}, {"1", kmsg.ConfigSourceDefaultConfig, "2"}, {"1", kmsg.ConfigSourceStaticBrokerConfig, "1"}} {
		own := brokerConfig("num.partitions=9 unclean.leader.election.enable=false")
		own["default.replication.factor"] = kmsg.DescribeConfigsResponseResourceConfig{Name: "default.replication.factor", Value: &c.replicas, Source: c.source}
		s, n := describedBroker(t, own, "orders")
		seen, err := s.ObserveTopics(t.Context(), n, "t")
		if err != nil || len(seen.Topics) != 1 {
			t.Fatal(seen, err)
		}
		if got := seen.Default.String(); got != "partitions=6, replication.factor="+c.want+", unclean.leader.election.enable=true" {
			t.Errorf("%+v: a new topic has %s", c, got)
		}
		if got := seen.Topics[0].Properties; got.Value(uncleanElection) != "true" {
			t.Errorf("the owner's topic has %s", got)
		}
	}
}

func TestTheReplicasOfExistingOffsetsCountAndNotTheirSetting(t *testing.T) {
	for want, topics := range map[string][]string{"3": {"t"}, "1": {"t", "__consumer_offsets"}} {
		s, n := describedBroker(t, brokerConfig(offsetCopies+"=3"), topics...)
		if got, err := s.ReadSettings(t.Context(), n, "t", ""); err != nil || got.Value(offsetCopies) != want {
			t.Errorf("with %s: got %s, %v", topics, got, err)
		}
	}
}
