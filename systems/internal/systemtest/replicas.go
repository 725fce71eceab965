package systemtest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"pestle/systems"
	"pestle/workload"
)

// readReplicas checks that every node of a systems.ReplicaReader has an unfinished message.
func (s *site) readReplicas(body string) {
	s.Helper()
	for _, r := range s.replicas() {
		if !has(r, body) {
			s.Errorf("a replica lacks %q: %+v", body, r)
		}
	}
}

// replicas returns the replicas of the channel, or nil if the system cannot read them.
func (s *site) replicas() []systems.ReplicaContent {
	s.Helper()
	reader, reads := s.System.(systems.ReplicaReader)
	if !reads || len(s.Nodes) == 1 {
		return nil
	}
	replicas, err := reader.ReadReplicas(s.Context(), s.Nodes, "orders", []string{"shared"})
	if errors.Is(err, systems.ErrUnsupported) {
		return nil
	}
	s.must(err)
	if len(replicas) != len(s.Nodes) {
		s.Errorf("it has %d replicas on %d nodes", len(replicas), len(s.Nodes))
	}
	return replicas
}

func has(r systems.ReplicaContent, body string) bool {
	return slices.ContainsFunc(r.Messages, func(m systems.StoredMessage) bool { return m.Body == body })
}

// fixedCluster is a systems.Cluster whose members never change.
type fixedCluster struct{ site systems.Site }

func (c fixedCluster) Site() systems.Site         { return c.site }
func (c fixedCluster) Members() []systems.Node    { return c.site.Nodes }
func (fixedCluster) Release(systems.Node) string  { return "" }
func (fixedCluster) Workload() (string, []string) { return "orders", []string{"shared"} }

// Diverged checks that a read of the replicas shows a follower that has lost its backlog. The function
// drop must remove the waiting messages of the channel "shared" from that node alone.
func Diverged(t *testing.T, system systems.System, drop func(context.Context, systems.Node) error) {
	s := startSite(t, system, 3)
	if aware, ok := system.(systems.ClusterAware); ok {
		aware.UseCluster(fixedCluster{s.Site})
	}
	for _, channel := range []string{"", "shared"} {
		s.eventually("create the topic and its channel", func(ctx context.Context) error { return system.Create(ctx, s.Nodes[0], "orders", channel) })
	}
	producer := s.connect(workload.ClientConfig{Name: "producer-1", Channels: []string{"shared"}})
	producer.publish(1)
	producer.publish(2)
	consumer := s.connect(workload.ClientConfig{Name: "consumer-1", Topic: "orders", Channel: "shared", InFlight: 1, MsgTimeout: int64(time.Minute)})
	defer consumer.stop()
	consumer.delivery(1)
	s.readReplicas("message 1") // in flight
	s.readReplicas("message 2") // waiting

	var follower systems.Node
	s.eventually("find a follower", func(ctx context.Context) error {
		leader := system.Survey(ctx, s.Nodes, "orders").Leader
		if leader == "" {
			return errors.New("there is no leader")
		}
		follower = s.Nodes[slices.IndexFunc(s.Nodes, func(n systems.Node) bool { return n.Name != leader })]
		return nil
	})
	s.must(drop(t.Context(), follower))
	replicas := s.replicas()
	if replicas == nil {
		t.Fatal("the system cannot read its replicas")
	}
	for _, r := range replicas {
		if r.Unread != "" || has(r, "message 2") == (r.Node == follower.Name) {
			t.Errorf("after %s has lost its backlog, a replica is %+v", follower.Name, r)
		}
	}
}
