package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

func withSettings(pairs ...string) *System {
	settings := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		settings[pairs[i]] = pairs[i+1]
	}
	return New(target.Target{Kind: "kafka", Settings: settings}.Complete())
}

// take finishes the next delivery, which must be the intact message with the given counter.
func (c client) take(counter uint64) workload.Delivery {
	c.t.Helper()
	d := c.next(workload.EvDelivery).Delivery
	if id, _ := workload.FindID(d.Body); id.Counter != counter || d.Damage != "" {
		c.t.Fatalf("got %s at %s with damage %q, want message %d", id, d.Position, d.Damage, counter)
	}
	c.Carry(workload.Effect{Kind: workload.FxFinish, Token: d.Token})
	return d
}

func idsIn(t *testing.T, s *System, nodes []systems.Node, topic string) string {
	t.Helper()
	var ids []string
	until(t, "the topic is read", func() error {
		ids = nil
		return s.Kept(t.Context(), nodes, topic, func(id, _ string) { ids = append(ids, id) })
	})
	return fmt.Sprint(ids)
}

func TestIdempotentRetriesStoreNothing(t *testing.T) {
	cluster, nodes := fake(t)
	s := withSettings()
	p := connectWith(t, s, nodes, workload.ClientConfig{Name: "producer-1", Idempotent: true})
	if first, again := p.publish(1), p.publish(1); first.Duplicate || !again.Duplicate || again.Position != first.Position {
		t.Errorf("a send and its retry ended in %+v and %+v", first, again)
	}
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) { return nil, errors.New("hang up"), true })
	p.publish(2)
	p.publish(1)

	// Under a new producer ID, a message with an unknown outcome could be stored twice.
	cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.OutOfOrderSequenceNumber})
	for range 2 {
		if p.send(3); p.next(0).Kind != workload.EvUnknown {
			t.Error("a message out of sequence got a definite outcome")
		}
	}
	p.publish(4)
	if got := idsIn(t, s, nodes, "orders"); got != "[producer-1-1 producer-1-2 producer-1-4]" {
		t.Errorf("the topic has %s", got)
	}
}

// The limits are those of src/v/kafka/server/handlers in Redpanda's source.
func TestIdempotentProducersUseOnlyVersionsThatRedpandaHas(t *testing.T) {
	cluster, nodes := fake(t)
	newest := map[kmsg.Key]int16{kmsg.Produce: 7, kmsg.InitProducerID: 1}
	for key, version := range newest {
		cluster.ControlKey(int16(key), func(r kmsg.Request) (kmsg.Response, error, bool) {
			if r.GetVersion() > version {
				t.Errorf("%s has version %d, but Redpanda stops at %d", key.Name(), r.GetVersion(), version)
			}
			return nil, nil, false
		})
	}
	connectWith(t, withSettings(), nodes, workload.ClientConfig{Name: "producer-1", Idempotent: true}).publish(1)
}

func TestEveryProducerCompresses(t *testing.T) {
	for name, codec := range codecs {
		for _, kind := range []string{"plain", "idempotent", "transactional"} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				cluster, nodes := fake(t)
				var used atomic.Int32
				cluster.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
					const attributesAt = 22
					used.Store(int32(r.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records[attributesAt] & 7))
					return nil, nil, false
				})
				s := withSettings("compression", name)
				if kind == "transactional" {
					s.Settings["transactions"] = "yes"
				}
				connectWith(t, s, nodes, workload.ClientConfig{Name: "producer-1", Idempotent: kind == "idempotent"}).publish(1)
				if got := idsIn(t, s, nodes, "orders"); got != "[producer-1-1]" || used.Load() != int32(codec.kafkaGo) {
					t.Errorf("the topic has %s, with codec %d", got, used.Load())
				}
			})
		}
	}
}

func TestNewerGroupsResumeAfterTheirFinishedMessages(t *testing.T) {
	testsize.Slow(t)
	for protocol, heartbeat := range map[string]kmsg.Key{consumerProtocol: kmsg.ConsumerGroupHeartbeat, shareProtocol: kmsg.ShareGroupHeartbeat} {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			cluster, nodes := fake(t)
			var beats atomic.Int32
			cluster.ControlKey(int16(heartbeat), func(kmsg.Request) (kmsg.Response, error, bool) { beats.Add(1); return nil, nil, false })
			s := withSettings("group_protocol", protocol)
			p := connect(t, s, nodes, "producer-1", "")
			for counter := uint64(1); counter <= 2; counter++ {
				p.publish(counter)
				c := connect(t, s, nodes, fmt.Sprint("consumer-a-", counter), "a")
				c.take(counter)
				until(t, "the group has no backlog", func() error {
					lags, _ := s.surveyGroups(t.Context(), nodes, "orders")
					if left, known := lags["a"]; !known || left > 0 {
						return fmt.Errorf("%d messages are left (known: %v)", left, known)
					}
					return nil
				})
				c.Stop()
				c.next(workload.EvStop)
			}
			if beats.Load() == 0 {
				t.Error("the consumers used another protocol")
			}
		})
	}
}

func TestOldBrokerRefusesNewerGroups(t *testing.T) {
	_, nodes := fake(t, kfake.MaxVersions(kversion.V3_9_0()))
	for _, protocol := range []string{consumerProtocol, shareProtocol} {
		if err := withSettings("group_protocol", protocol).Create(t.Context(), nodes[0], "orders", ""); !errors.Is(err, systems.ErrRefused) {
			t.Errorf("%s: %v, want a refusal", protocol, err)
		}
	}
}

func TestDeliveryNamesTheFollowerThatServedIt(t *testing.T) {
	cluster, nodes := fake(t, kfake.NumBrokers(2))
	leader := cluster.LeaderFor("orders", 0)
	cluster.SetFollowers("orders", 0, []int32{1 - leader})
	cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		answer := r.ResponseKind().(*kmsg.FetchResponse)
		answer.Topics = []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{{PreferredReadReplica: 1 - leader}}}}
		return answer, nil, cluster.CurrentNode() == leader && r.(*kmsg.FetchRequest).Rack == nodes[1-leader].Name
	})
	s := withSettings("read_from", "follower")
	connect(t, s, nodes, "producer-1", "").publish(1)
	c := connect(t, s, nodes, "consumer-a-1", "a")
	defer c.Stop()
	if d := c.take(1); d.Target != nodes[1-leader].Name {
		t.Errorf("%s served the message, want the follower", d.Target)
	}
}

func TestTransactionReportsItsReads(t *testing.T) {
	_, nodes := fake(t)
	p := connect(t, withSettings("transactions", "yes"), nodes, "producer-1", "")
	for counter := uint64(1); counter < pollEvery; counter++ {
		p.publish(counter)
	}
	p.send(pollEvery)
	read, commit := p.next(workload.EvTransactionRead), p.next(workload.EvCommitting)
	if read.ID.Counter != 1 || read.Try != commit.Try || read.At > commit.At || commit.Target != "broker-1" || commit.Position != p.next(workload.EvAck).Position {
		t.Errorf("the transaction reported %+v and %+v", read, commit)
	}
}

// Each message needs a transaction of its own, so the copier aborts one, and is then restarted.
func TestCopierCopiesEachMessageOnce(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	_, nodes := fake(t, kfake.SeedTopics(1, "copies"))
	s := withSettings("transactions", "yes")
	p := connect(t, s, nodes, "producer-1", "")
	out := connectWith(t, s, nodes, workload.ClientConfig{Name: "reader", Topic: "copies", Channel: "a", InFlight: 100})
	defer out.Stop()
	counter := uint64(0)
	for _, messages := range []int{abortEvery + 1, 1} {
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() {
			done <- s.Copy(ctx, workload.ClientConfig{Name: "application-1", Topic: "orders", Channel: "app", Brokers: []workload.Broker{{Address: nodes[0].TCP}}}, "copies")
		}()
		for range messages {
			counter++
			p.publish(counter)
			out.next(workload.EvDelivery)
		}
		stop()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	if originals, copies := idsIn(t, s, nodes, "orders"), idsIn(t, s, nodes, "copies"); originals != copies {
		t.Errorf("%s were copied as %s", originals, copies)
	}
}
