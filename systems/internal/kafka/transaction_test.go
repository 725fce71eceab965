package kafka

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

// Consumers see committed transactions and never aborted ones, even if requests of an
// aborted transaction arrive late. The fake broker bumps the epoch for every transaction.
func TestTransactions(t *testing.T) {
	for _, setting := range []string{"yes", late, lateMessages, lateEnds} {
		t.Run(setting, func(t *testing.T) {
			_, nodes := fake(t)
			s := New(target.Target{Kind: "kafka", Settings: map[string]string{"transactions": setting}}.Complete())
			p := connect(t, s, nodes, "producer-1", "")
			committed := map[string]string{}
			for counter := uint64(1); counter <= 2*abortEvery+1; counter++ {
				p.send(counter)
				id := workload.ID{Producer: 1, Counter: counter}.String()
				switch e := p.next(0); {
				case counter%abortEvery == 0 && e.Kind != workload.EvFail:
					t.Errorf("transaction %d ended in %+v, want it aborted", counter, e)
				case counter%abortEvery == 0:
				case e.Kind != workload.EvAck:
					t.Errorf("transaction %d ended in %+v, want it committed", counter, e)
				default:
					committed[id] = e.Position
				}
			}
			if err := s.Kept(t.Context(), nodes, "orders", func(id, position string) {
				if at, ok := committed[id]; !ok || at != position {
					t.Errorf("%s was read at %s, want it at %q", id, position, at)
				}
				delete(committed, id)
			}); err != nil {
				t.Error(err)
			}
			if len(committed) > 0 {
				t.Errorf("committed and not read: %v", committed)
			}
		})
	}
}

// commitAndRead commits two transactions through the given brokers, and expects to read each
// message once from the cluster.
func commitAndRead(t *testing.T, brokers, cluster []systems.Node) {
	t.Helper()
	s := New(target.Target{Kind: "kafka", Settings: map[string]string{"transactions": "yes"}}.Complete())
	p := connect(t, s, brokers, "producer-1", "")
	for counter := uint64(1); counter <= 2; counter++ {
		p.send(counter)
		if e := p.next(0); e.Kind != workload.EvAck {
			t.Fatalf("transaction %d ended in %+v, want it committed", counter, e)
		}
	}
	read := 0
	if err := s.Kept(t.Context(), cluster, "orders", func(string, string) { read++ }); err != nil || read != 2 {
		t.Errorf("read %d messages with error %v, want 2", read, err)
	}
}

func TestTransactionsCommitWhileTheFirstBrokerIsDown(t *testing.T) {
	_, nodes := fake(t)
	down, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { down.Close() })
	go func() {
		for conn, err := down.Accept(); err == nil; conn, err = down.Accept() {
			conn.Close()
		}
	}()
	first := systems.Node{Name: "broker-2", Number: 2, Endpoints: systems.Endpoints{TCP: down.Addr().String()}}
	commitAndRead(t, append([]systems.Node{first}, nodes...), nodes)
}

func TestWriteIsRetriedWhileThePreviousTransactionCompletes(t *testing.T) {
	cluster, nodes := fake(t)
	var requests atomic.Int32
	cluster.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if requests.Add(1)%3 == 0 {
			return nil, nil, false
		}
		answer := request.ResponseKind().(*kmsg.ProduceResponse)
		answer.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: kerr.ConcurrentTransactions.Code}}}}
		return answer, nil, true
	})
	commitAndRead(t, nodes, nodes)
}
