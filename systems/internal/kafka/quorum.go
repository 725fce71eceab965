package kafka

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

// dynamicQuorum reports whether the voters of the controller quorum change with the
// brokers. That needs Kafka 3.9, and is used only in runs that start further brokers. In
// all other runs the quorum is static, and a new node is only a broker.
func (s *System) dynamicQuorum(at systems.Site) bool {
	if s.Settings["controller"] == "apart" || len(founders(at)) == len(at.Nodes) {
		return false
	}
	home, _ := s.home() // Prepare reports a missing release
	jars, _ := filepath.Glob(filepath.Join(home, libs, "kafka-clients-*.jar"))
	return len(jars) > 0 && !systems.Before(strings.TrimPrefix(filepath.Base(jars[0]), "kafka-clients-"), "3.9")
}

// founders returns the nodes with which the cluster starts.
func founders(at systems.Site) []systems.Node {
	return slices.DeleteFunc(slices.Clone(at.Nodes), func(n systems.Node) bool { return n.Spare })
}

// newID returns a random ID in the form that Kafka uses for clusters and directories.
func newID() string {
	id := uuid.New()
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// initialVoters returns the value of the option --initial-controllers.
func initialVoters(at systems.Site) string {
	var list []string
	for _, n := range founders(at) {
		list = append(list, fmt.Sprintf("%d@%s:%s", n.Number, n.Peer, newID()))
	}
	return strings.Join(list, ",")
}

// checkQuorumSurvives returns systems.ErrUnsupported if a change would stop a voter that a
// static quorum needs for its majority.
func (s *System) checkQuorumSurvives(c systems.Change) error {
	at := s.cluster.Site()
	if c.Kind == target.AddNode || c.Node.Spare || s.Settings["controller"] == "apart" || s.dynamicQuorum(at) {
		return nil
	}
	left := 0
	for _, n := range s.cluster.Members() {
		if !n.Spare && n.Number != c.Node.Number {
			left++
		}
	}
	if left < majority(len(founders(at))) {
		return fmt.Errorf("%w: the static controller quorum needs %s for its majority; set target.settings.controller to apart", systems.ErrUnsupported, c.Node.Name)
	}
	return nil
}

// changeVoters makes the new node of a change a voter of a dynamic quorum, and then takes
// the vote from the old node. It returns nil once there is nothing left to do.
func (s *System) changeVoters(ctx context.Context, n systems.Node, m metadata, c systems.Change) error {
	if !s.dynamicQuorum(s.cluster.Site()) {
		return nil
	}
	response, err := ask[*kmsg.DescribeQuorumResponse](ctx, s.direct(), n.TCP, 2, describeQuorum())
	if err != nil {
		return err
	}
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return errors.Join(errNoPartition, errorOf(response.ErrorCode, response.ErrorMessage))
	}
	quorum := response.Topics[0].Partitions[0]
	if err := errorOf(quorum.ErrorCode, quorum.ErrorMessage); err != nil {
		return err
	}
	if _, votes := directoryOf(quorum.CurrentVoters, c.New); c.Kind != target.RemoveNode && !votes {
		directory, observes := directoryOf(quorum.Observers, c.New)
		if !observes {
			return fmt.Errorf("%s does not follow the controller quorum yet", c.New.Name)
		}
		if err := addVoter(ctx, s.direct(), n, m, c.New, directory); err != nil {
			return err
		}
	}
	directory, votes := directoryOf(quorum.CurrentVoters, c.Node)
	if c.Kind == target.AddNode || !votes {
		return nil
	}
	request := kmsg.NewPtrRemoveRaftVoterRequest()
	request.ClusterID, request.VoterID, request.VoterDirectoryID = m.ClusterID, int32(c.Node.Number), directory
	removed, err := ask[*kmsg.RemoveRaftVoterResponse](ctx, s.direct(), n.TCP, 0, request)
	if err != nil {
		return err
	}
	return errorOf(removed.ErrorCode, removed.ErrorMessage, kerr.VoterNotFound)
}

// directoryOf returns the ID of a node's metadata directory, if the list has the node.
func directoryOf(list []kmsg.DescribeQuorumResponseTopicPartitionReplicaState, n systems.Node) (id [16]byte, listed bool) {
	for _, r := range list {
		if int(r.ReplicaID) == n.Number {
			return r.ReplicaDirectoryID, true
		}
	}
	return id, false
}

// addVoter asks the node n to make another node a voter.
func addVoter(ctx context.Context, by route, n systems.Node, m metadata, voter systems.Node, directory [16]byte) error {
	peer, err := netip.ParseAddrPort(voter.Peer)
	if err != nil {
		return err
	}
	request := kmsg.NewPtrAddRaftVoterRequest()
	request.ClusterID, request.TimeoutMillis, request.VoterID, request.VoterDirectoryID = m.ClusterID, adminTimeoutMillis, int32(voter.Number), directory
	request.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: "CONTROLLER", Host: peer.Addr().String(), Port: peer.Port()}}
	response, err := ask[*kmsg.AddRaftVoterResponse](ctx, by, n.TCP, 0, request)
	if err != nil {
		return err
	}
	return errorOf(response.ErrorCode, response.ErrorMessage, kerr.DuplicateVoter)
}
