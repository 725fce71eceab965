package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier.
func (*System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{`^SLF4J`, `log4j`, `^WARNING: .*(Unsafe|restricted method|native access)`},
		Serious: []string{
			`found a corrupted`, `found invalid messages`, `CorruptRecord`, `stray`, `non-monotonic`, `unclean leader election`, `below high watermark`, `OffsetsOutOfOrder`,
			`UnexpectedAppendOffset`, `fatal (fault|error|exception)`, `uncaught exception`, `all log dirs .* have failed`, `halting`,
			`unexpected error($|[^ ]| [^h])`, // not "unexpected error handling request", which every election causes
		},
		Expected: []string{
			`could not be established`, `disconnected`, `connection to .* failed`, `error connecting to node`, `error in response for fetch`, `error sending fetch request`,
			`NOT_LEADER_OR_FOLLOWER`, `NotLeaderOrFollower`, `NOT_CONTROLLER`, `NotController`, `NotEnoughReplicas`, `FENCED_LEADER_EPOCH`, `UNKNOWN_LEADER_EPOCH`, `UNKNOWN_TOPIC_(ID|OR_PARTITION)`,
			`unable to (send a heartbeat|register)`, `DUPLICATE_BROKER_REGISTRATION`, `DuplicateBrokerRegistration`, `renouncing the leadership`, `performing controller activation`, `TOPIC_ALREADY_EXISTS`,
		},
		Variable: []string{`^\[.*?\] (WARN|ERROR) `, `\b[\w-]{22}\b`}, // thread names and UUIDs
	}
}

const (
	// debuggingReplica is the replica ID for which any replica reports its own offsets.
	debuggingReplica = -2

	// earliestOffset and latestOffset ask for the start and the end of a log.
	earliestOffset, latestOffset = -2, -1
)

// inspector asks one broker about a topic.
type inspector struct {
	route route
	systems.View
	address, topic string
	ends           map[int32]int64  // log end offsets of the broker's own replicas
	peers          map[int32]string // addresses of the other brokers that are being asked, by ID
}

// Inspect implements systems.Inspector.
func (s *System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (systems.View, error) {
	if of.All {
		return inspectAll(ctx, s.direct(), n, of)
	}
	var groups []string
	for _, channel := range of.Channels {
		groups = append(groups, s.groupName(of.Topic, channel))
	}
	return inspectTopic(ctx, s.direct(), n, of, groups)
}

func inspectTopic(ctx context.Context, by route, n systems.Node, of systems.Inspection, groups []string) (systems.View, error) {
	in := inspector{route: by, address: n.TCP, topic: of.Topic, ends: map[int32]int64{}, peers: map[int32]string{}}
	request := kmsg.NewPtrMetadataRequest()
	request.Version, request.Topics = 7, []kmsg.MetadataRequestTopic{{Topic: &of.Topic}}
	answer, err := by.roundTrip(ctx, n.TCP, request)
	if err != nil {
		return in.View, err
	}
	metadata := answer.(*kmsg.MetadataResponse)
	in.Keep("Metadata", metadata)
	self := int32(-1)
	for _, b := range metadata.Brokers {
		switch address := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))); {
		case address == n.Advertised():
			self = b.NodeID
		case slices.ContainsFunc(of.Nodes, func(peer systems.Node) bool { return peer.Advertised() == address }):
			in.peers[b.NodeID] = address
		}
	}
	if self < 0 {
		in.Addf("not in its own list of brokers: it is fenced or not registered")
	}
	var errs []error
	var partitions []int32
	for _, t := range metadata.Topics {
		if t.ErrorCode != 0 {
			in.Addf("topic %s: %s", of.Topic, kerr.TypedErrorForCode(t.ErrorCode).Message)
		}
		slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
		for _, p := range t.Partitions {
			partitions = append(partitions, p.Partition)
			errs = append(errs, in.partition(ctx, p, self, of.Compare))
		}
	}
	for _, group := range groups {
		errs = append(errs, in.group(ctx, group, partitions))
	}
	if leader := controller(ctx, by, n.TCP); leader >= 0 {
		in.Addf("active controller: %d", leader)
	} else {
		in.Addf("active controller: unknown")
	}
	return in.View, errors.Join(errs...)
}

// partition describes a partition and, if the broker self has one, its replica.
func (in *inspector) partition(ctx context.Context, p kmsg.MetadataResponseTopicPartition, self int32, compare bool) error {
	line := fmt.Sprintf("partition %d: leader %d in epoch %d, replicas %v, ISR %v", p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR)
	defer func() { in.Addf("%s", line) }()
	if !slices.Contains(p.Replicas, self) {
		return nil
	}
	start, err := in.offset(ctx, in.address, p.Partition, earliestOffset)
	if err != nil {
		return err
	}
	end, err := in.offset(ctx, in.address, p.Partition, latestOffset)
	if err != nil {
		return err
	}
	in.ends[p.Partition] = end
	line += fmt.Sprintf(", own log %d to %d", start, end)
	replica := systems.Replica{Of: fmt.Sprint("partition ", p.Partition), Current: slices.Contains(p.ISR, self), Position: fmt.Sprint("log end offset ", end), Exact: true}
	if compare && len(p.Replicas) > 1 {
		scope, content, err := in.digest(ctx, p, start, end)
		if err != nil {
			line += fmt.Sprintf(", content not compared: %v", err)
		}
		replica.Position, replica.Content = replica.Position+scope, content
	}
	in.Replicas = append(in.Replicas, replica)
	return nil
}

// offset returns the start or the end of a broker's own log of a partition.
func (in *inspector) offset(ctx context.Context, address string, partition int32, which int64) (int64, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.Version, request.ReplicaID = 1, debuggingReplica
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: in.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: partition, Timestamp: which}}}}
	answer, err := in.route.roundTrip(ctx, address, request)
	if err != nil {
		return 0, err
	}
	err = errors.New("no answer")
	for _, t := range answer.(*kmsg.ListOffsetsResponse).Topics {
		for _, p := range t.Partitions {
			if err = kerr.ErrorForCode(p.ErrorCode); err == nil {
				return p.Offset, nil
			}
		}
	}
	return 0, fmt.Errorf("offsets of partition %d: %w", partition, err)
}

// group describes a consumer group, if the broker is its coordinator.
func (in *inspector) group(ctx context.Context, name string, partitions []int32) error {
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Groups = []string{name}
	answer, err := in.route.roundTrip(ctx, in.address, describe)
	if err != nil {
		return err
	}
	groups := answer.(*kmsg.DescribeGroupsResponse).Groups
	if len(groups) != 1 || groups[0].ErrorCode == kerr.NotCoordinator.Code {
		return nil
	}
	if code := groups[0].ErrorCode; code != 0 {
		in.Addf("group %s: %s", name, kerr.TypedErrorForCode(code).Message)
		return nil
	}
	in.Keep("DescribeGroups "+name, groups[0])
	line := fmt.Sprintf("group %s: %s, members %d", name, groups[0].State, len(groups[0].Members))
	if groups[0].State == "Dead" { // the request knows only classic groups
		line = fmt.Sprintf("group %s: unknown or not a classic group", name)
	}
	defer func() { in.Addf("%s", line) }()
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group, fetch.Topics = 3, name, []kmsg.OffsetFetchRequestTopic{{Topic: in.topic, Partitions: partitions}}
	if answer, err = in.route.roundTrip(ctx, in.address, fetch); err != nil {
		return err
	}
	in.Keep("OffsetFetch "+name, answer)
	var committed []string
	for _, t := range answer.(*kmsg.OffsetFetchResponse).Topics {
		for _, p := range t.Partitions {
			if p.Offset < 0 && groups[0].State == "Dead" { // a share group commits no offsets
				continue
			}
			text := fmt.Sprintf("%d/%d", p.Partition, p.Offset)
			if end, ok := in.ends[p.Partition]; ok && end != max(0, p.Offset) {
				text += fmt.Sprintf(" (lag %d)", end-max(0, p.Offset))
			}
			committed = append(committed, text)
		}
	}
	if len(committed) > 0 {
		line += ", committed " + strings.Join(committed, ", ")
	}
	return nil
}
