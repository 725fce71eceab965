package kafka

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

// fixedCluster is a systems.Cluster whose members do not change.
type fixedCluster struct{ members []systems.Node }

func (c fixedCluster) Site() systems.Site         { return systems.Site{Nodes: c.members} }
func (c fixedCluster) Members() []systems.Node    { return c.members }
func (fixedCluster) Release(systems.Node) string  { return "" }
func (fixedCluster) Workload() (string, []string) { return "orders", nil }

// clusterOf returns a system with three initial brokers, and the first size brokers as its
// members.
func clusterOf(size int, settings map[string]string) (*System, []systems.Node) {
	var nodes []systems.Node
	for i := 1; i <= size; i++ {
		nodes = append(nodes, systems.Node{Name: fmt.Sprintf("broker-%d", i), Number: i, Spare: i > 3,
			Endpoints: systems.Endpoints{TCP: fmt.Sprintf("127.0.0.1:%d0", i), Peer: fmt.Sprintf("127.0.0.1:%d2", i)}})
	}
	s := New(target.Target{Kind: "kafka", Version: "0.0.0", Nodes: 3, Settings: settings}.Complete())
	s.UseCluster(fixedCluster{nodes})
	return s, nodes
}

// viewOf returns metadata in which the topic "orders" has these replicas, all in sync.
func viewOf(replicas ...[]int32) metadata {
	t := kmsg.MetadataResponseTopic{Topic: kmsg.StringPtr("orders")}
	for i, ids := range replicas {
		t.Partitions = append(t.Partitions, kmsg.MetadataResponseTopicPartition{Partition: int32(i), Leader: ids[0], Replicas: ids, ISR: slices.Clone(ids)})
	}
	return metadata{&kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{t}}}
}

func TestPlacementOfActions(t *testing.T) {
	full, pairs := [][]int32{{1, 2, 3}, {2, 3, 1}}, [][]int32{{1, 2}, {2, 3}}
	for name, test := range map[string]struct {
		size     int
		action   systems.Action
		from, to [][]int32
	}{
		"only leadership can move": {3, systems.Action{Name: target.ActionReassign}, full, [][]int32{{2, 3, 1}, {2, 3, 1}}},
		"a free broker takes over": {4, systems.Action{Name: target.ActionReassign}, full, [][]int32{{2, 3, 4}, {2, 3, 4}}},
		"other partitions stay":    {3, systems.Action{Name: target.ActionReassign}, pairs, [][]int32{{2, 3}, {2, 3}}},
		"fewer replicas":           {3, systems.Action{Name: target.ActionSetReplicas, Replicas: 1}, full, [][]int32{{1}, {2}}},
		"more replicas":            {3, systems.Action{Name: target.ActionSetReplicas, Replicas: 3}, pairs, full},
	} {
		s, nodes := clusterOf(test.size, nil)
		test.action.Topic, test.action.Node, test.action.Members = "orders", nodes[0], nodes
		got, err := s.placementFor(viewOf(test.from...), test.action)
		if err != nil || !reflect.DeepEqual(got["orders"], test.to) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, test.to)
		}
	}
	s, nodes := clusterOf(3, nil)
	if _, err := s.placementFor(viewOf(full...), systems.Action{Name: target.ActionSetReplicas, Replicas: 4, Members: nodes}); !errors.Is(err, systems.ErrRefused) {
		t.Errorf("four replicas on three brokers: %v", err)
	}
}

func TestPlacementAfterAChangeOfBrokers(t *testing.T) {
	s, four := clusterOf(4, nil)
	view := viewOf([]int32{1, 2, 3}, []int32{2, 3, 1})
	for change, want := range map[systems.Change][][]int32{
		{Kind: target.AddNode, New: four[3]}:                    {{4, 2, 3}, {2, 3, 1}},
		{Kind: target.RemoveNode, Node: four[1]}:                {{1, 3, 4}, {3, 1, 4}},
		{Kind: target.ReplaceNode, Node: four[1], New: four[3]}: {{1, 4, 3}, {4, 3, 1}},
	} {
		if got, err := s.placementAfter(view, change); err != nil || !reflect.DeepEqual(got["orders"], want) {
			t.Errorf("%s: got %v, %v; want %v", change.Kind, got, err, want)
		}
	}
}

func TestAReplicaOutOfSyncLagsAndDelaysAPlacement(t *testing.T) {
	s, nodes := clusterOf(3, nil)
	view, goal := viewOf([]int32{1, 2, 3}), placement{"orders": {{1, 2, 3}}}
	if lags, err := s.lagsIn(view, nodes[0], nodes, "orders"), goal.reached(view); len(lags) > 0 || err != nil {
		t.Errorf("all replicas are in sync, but got %v, %v", lags, err)
	}
	view.Topics[0].Partitions[0].ISR = []int32{1, 3}
	if lags := s.lagsIn(view, nodes[0], nodes, "orders"); len(lags) != 1 || lags[0].Node != "broker-2" || goal.reached(view) == nil {
		t.Errorf("broker-2 is out of sync, but got %v, %v", lags, goal.reached(view))
	}
	if lags := s.lagsIn(view, nodes[2], nodes, "side"); len(lags) != 1 || lags[0].Node != "broker-3" {
		t.Errorf("broker-3 does not know the topic, but got %v", lags)
	}
}

func TestAStaticQuorumKeepsItsMajority(t *testing.T) {
	for _, test := range []struct {
		controller string
		members    int
		want       error
	}{{"brokers", 3, nil}, {"brokers", 2, systems.ErrUnsupported}, {"apart", 2, nil}} {
		s, nodes := clusterOf(test.members, map[string]string{"controller": test.controller})
		if err := s.checkQuorumSurvives(systems.Change{Kind: target.RemoveNode, Node: nodes[0]}); !errors.Is(err, test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestASpareIsNoVoterOfAStaticQuorum(t *testing.T) {
	s, nodes := clusterOf(4, nil)
	got := s.properties(nodes[3], s.cluster.Site())
	for _, line := range []string{"process.roles=broker\n", "voters=1@127.0.0.1:12,2@127.0.0.1:22,3@127.0.0.1:32\n", "offsets.topic.replication.factor=3\n"} {
		if !strings.Contains(got, line) {
			t.Errorf("no %q in\n%s", line, got)
		}
	}
}
