package rabbitmq

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rabbitmq/amqp091-go"

	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
	"pestle/workload"
)

func TestOneNode(t *testing.T) {
	for _, queues := range []string{"quorum", "classic"} {
		t.Run(queues, func(t *testing.T) {
			t.Parallel()
			systemtest.Run(t, New(target.Target{Kind: "rabbitmq", Settings: map[string]string{"queues": queues}}.Complete()), 1, workload.FxRequeue)
		})
	}
}

func TestCluster(t *testing.T) {
	systemtest.Run(t, New(target.Target{Kind: "rabbitmq", Nodes: 3}.Complete()), 3, workload.FxRequeue)
}

func TestStream(t *testing.T) {
	systemtest.Run(t, &keptStreams{Streams: NewStreams(target.Target{Kind: "rabbitmq-stream"}.Complete())}, 1, workload.FxFinish)
}

// keptStreams wraps Streams so that Create succeeds only once the stream would survive a
// kill of its node. For the first stream, RabbitMQ 4.2.5 needs several seconds: see
// docs/results/findings.md.
type keptStreams struct {
	*Streams
	data string
}

func (s *keptStreams) Prepare(ctx context.Context, at systems.Site) error {
	s.data = at.Data(at.Nodes[0])
	return s.Streams.Prepare(ctx, at)
}

func (s *keptStreams) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if err := s.Streams.Create(ctx, n, topic, channel); err != nil {
		return err
	}
	names, err := filepath.Glob(filepath.Join(s.data, "*/coordination/*/names.dets"))
	if err != nil || len(names) != 1 {
		return fmt.Errorf("which groups a node is in stands in %d files: %w", len(names), err)
	}
	known, err := os.ReadFile(names[0])
	if err == nil && !bytes.Contains(known, []byte("rabbit_stream_coordinator")) {
		err = errors.New("the node has not written down that it coordinates streams")
	}
	return err
}

// A release without consumer groups on streams is rejected, because it would deliver every
// message to every consumer.
func TestStreamWithoutGroups(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"rabbitmq_version":"3.10.8"}`) }))
	defer server.Close()
	n := systems.Node{Endpoints: systems.Endpoints{Call: strings.TrimPrefix(server.URL, "http://")}}
	err := NewStreams(target.Target{Kind: "rabbitmq-stream"}.Complete()).Create(t.Context(), n, "orders", "")
	if !errors.Is(err, systems.ErrRefused) || !strings.Contains(err.Error(), "3.11") {
		t.Errorf("it says %v", err)
	}
}

// Concurrent runs must use different ports, because Erlang binds some ports on all
// addresses.
func TestRunsShareNoPort(t *testing.T) {
	used := map[string]bool{}
	for _, peer := range []string{"127.64.0.1:4152", "127.64.0.2:4152"} {
		n := systems.Node{Endpoints: systems.Endpoints{Peer: peer}}
		_, epmd := epmdAddress(n, systems.Site{Nodes: []systems.Node{n}})
		used[epmd], used[distribution(n)] = true, true
	}
	if len(used) != 4 {
		t.Errorf("two runs with a node and an epmd each use %d ports, want 4", len(used))
	}
}

// The header that holds the delivery count depends on the RabbitMQ release.
func TestAttempts(t *testing.T) {
	for _, c := range []struct {
		headers amqp091.Table
		again   bool
		want    int
	}{
		{nil, false, 1},
		{nil, true, 2}, // a classic queue
		{amqp091.Table{"x-delivery-count": int64(2)}, true, 3},
		{amqp091.Table{"x-acquired-count": int64(2)}, true, 3}, // 4.3, after two nacks
		{amqp091.Table{"x-acquired-count": int64(3), "x-delivery-count": int64(1)}, true, 4},
	} {
		if got := attempts(amqp091.Delivery{Headers: c.headers, Redelivered: c.again}); got != c.want {
			t.Errorf("with %v, delivered before: %t, it is attempt %d, want %d", c.headers, c.again, got, c.want)
		}
	}
}

// Survey handles external nodes, which have their own Erlang names and refresh queue
// statistics only every 5 seconds.
func TestSurveyOfRunningNodes(t *testing.T) {
	var nodes []systems.Node
	for i, name := range []string{"rabbit@west", "rabbit@east"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/api/overview" {
				fmt.Fprintf(w, `{"node":%q}`, name)
				return
			}
			fmt.Fprint(w, `[{"name":"orders.new","leader":"rabbit@east","messages":0},{"name":"orders.old","leader":"rabbit@east","messages":0},{"name":"orders.unwatched","leader":"rabbit@east","messages":0}]`)
		}))
		defer server.Close()
		nodes = append(nodes, systems.Node{Name: fmt.Sprintf("broker-%d", i+1), Endpoints: systems.Endpoints{Call: strings.TrimPrefix(server.URL, "http://")}})
	}
	s := New(target.Target{Kind: "rabbitmq", Nodes: 2, Running: slices.Repeat([]target.Node{{HTTP: "mq:15672"}}, 2)}.Complete())
	now := time.Now()
	s.empty = map[string]span{
		"orders.new": {now.Add(-5 * time.Second), now}, "orders.old": {now.Add(-time.Minute), now},
		"orders.unwatched": {now.Add(-time.Minute), now.Add(-30 * time.Second)}, // stale: the queue may have filled since the last poll
	}
	want := history.Survey{Leader: "broker-2", Metadata: "broker-2", Left: map[string]int64{"old": 0}}
	want.Channels = map[string]string{"new": "broker-2", "old": "broker-2", "unwatched": "broker-2"}
	if found := s.Survey(t.Context(), nodes, "orders"); !reflect.DeepEqual(found, want) {
		t.Errorf("they say %+v, want %+v", found, want)
	}
}

func TestAConsumerDoesNotHideALostChannel(t *testing.T) {
	systemtest.Recreated(t, New(target.Target{Kind: "rabbitmq"}.Complete()))
}
