package nats

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
	"pestle/systems/target"
)

var (
	_ systems.Administrator   = System{}
	_ systems.DeliveryLimiter = System{}
)

// The names of the actions in the Kind of NATS.
const (
	actionStepDown         = "step-down"
	actionConsumerStepDown = "consumer-step-down"
	actionMetaStepDown     = "meta-step-down"
	actionPeerRemove       = "peer-remove"
	actionUpdateStream     = "update-stream"
	actionUpdateConsumer   = "update-consumer"
	actionExtraConsumer    = "extra-consumer"
	actionPurge            = "purge"
)

// fields are the fields of a configuration in JSON. Fields that only some releases have pass
// through an update unchanged.
type fields map[string]json.RawMessage

// RequestAction implements systems.Administrator.
func (s System) RequestAction(ctx context.Context, n systems.Node, a systems.Action) error {
	if s.LacksHTTP() {
		return errUnmonitored
	}
	if a.Name == actionMetaStepDown {
		return s.callAsSystem(ctx, n, "META.LEADER.STEPDOWN", nil)
	}
	js, err := dial(n)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	var objects []string // the streams or consumers that the action changes
	var change func(object string) error
	for _, config := range s.streams(a.Topic) {
		objects = append(objects, config.Name)
	}
	switch a.Name {
	case target.ActionSetReplicas:
		change = func(stream string) error {
			return updateStream(ctx, js, stream, fields{"num_replicas": fmt.Append(nil, a.Replicas)})
		}
	case target.ActionReassign, actionPeerRemove, actionStepDown:
		change = func(stream string) error { return s.reassign(ctx, js, n, stream, a) }
	case actionUpdateStream:
		objects, change = objects[:1], withFields(a, func(stream string, f fields) error { return updateStream(ctx, js, stream, f) })
	case actionUpdateConsumer:
		objects, change = a.Channels, withFields(a, func(consumer string, f fields) error { return updateConsumer(ctx, js, a.Topic, consumer, f) })
	case actionConsumerStepDown:
		objects, change = a.Channels, func(consumer string) error { return consumerStepDown(ctx, js, a.Topic, consumer) }
	case actionPurge:
		return s.purgeFinished(ctx, js, a)
	case actionExtraConsumer:
		return s.useExtraConsumer(ctx, js, a.Topic)
	default:
		return fmt.Errorf("%w: NATS has no action %s", systems.ErrUnsupported, a.Name)
	}
	if len(objects) == 0 {
		return fmt.Errorf("%w: stream %s has no consumer yet", systems.ErrRefused, a.Topic)
	}
	for _, object := range objects {
		if err := change(object); err != nil {
			return err
		}
	}
	return nil
}

// DeliveryLimit implements systems.DeliveryLimiter.
func (System) DeliveryLimit(a systems.Action) int {
	var changed struct {
		MaxDeliver int `json:"max_deliver"` // -1 means no limit
	}
	if a.Name != actionUpdateConsumer || json.Unmarshal([]byte(a.Value), &changed) != nil {
		return 0
	}
	return max(0, changed.MaxDeliver)
}

// withFields binds an update to the fields in the action's value. Without a value, the update
// changes the description.
func withFields(a systems.Action, update func(object string, changed fields) error) func(object string) error {
	return func(object string) error {
		if a.Value == "" {
			return update(object, fields{"description": fmt.Appendf(nil, `"update %d"`, a.ID)})
		}
		var changed fields
		if err := json.Unmarshal([]byte(a.Value), &changed); err != nil {
			return fmt.Errorf(`%w: the value of %s must be a JSON object, such as {"description": "new"}: %w`, systems.ErrUnsupported, a.Name, err)
		}
		err := update(object, changed)
		if hasCode(err, invalidJSON, invalidConfig, jetstream.JSErrCodeConsumerCreate) {
			return fmt.Errorf("%w: NATS rejects the value of %s: %w", systems.ErrUnsupported, a.Name, err)
		}
		return err
	}
}

// configWith returns the current configuration of a stream or consumer with some fields
// changed.
func configWith(ctx context.Context, js jetstream.JetStream, infoSubject string, changed fields) (fields, error) {
	info := struct {
		Config fields `json:"config"`
	}{fields{}}
	err := call(ctx, js, infoSubject, nil, &info)
	config := fields{}
	maps.Copy(config, info.Config)
	maps.Copy(config, changed)
	return config, err
}

func updateStream(ctx context.Context, js jetstream.JetStream, stream string, changed fields) error {
	config, err := configWith(ctx, js, "STREAM.INFO."+stream, changed)
	if err != nil {
		return err
	}
	return call(ctx, js, "STREAM.UPDATE."+stream, config, nil)
}

func updateConsumer(ctx context.Context, js jetstream.JetStream, stream, consumer string, changed fields) error {
	config, err := configWith(ctx, js, "CONSUMER.INFO."+stream+"."+consumer, changed)
	if err != nil {
		return err
	}
	return call(ctx, js, "CONSUMER.CREATE."+stream+"."+consumer, map[string]any{"stream_name": stream, "config": config}, nil)
}

func consumerStepDown(ctx context.Context, js jetstream.JetStream, stream, consumer string) error {
	var info consumerStatus
	if err := call(ctx, js, "CONSUMER.INFO."+stream+"."+consumer, nil, &info); err != nil {
		return err
	}
	if len(info.Group.Peers) == 0 {
		return fmt.Errorf("%w: consumer %s has only one replica", systems.ErrRefused, consumer)
	}
	return call(ctx, js, "CONSUMER.LEADER.STEPDOWN."+stream+"."+consumer, nil, nil)
}

// useExtraConsumer creates a durable consumer beside the workload's, takes a message without
// acknowledging it, and deletes the consumer. That must not affect the other consumers. A
// stream with interest retention must then remove the messages that it held for it.
func (s System) useExtraConsumer(ctx context.Context, js jetstream.JetStream, stream string) error {
	const name = "pestle-extra"
	if s.retention() == jetstream.WorkQueuePolicy {
		return fmt.Errorf("%w: a work queue allows only one durable consumer for a subject", systems.ErrRefused)
	}
	consumer, err := js.CreateOrUpdateConsumer(ctx, stream, consumerConfig(name, 0))
	if err != nil {
		return err
	}
	_, _ = consumer.Next(jetstream.FetchMaxWait(fetchWait)) // the stream may be empty
	return js.DeleteConsumer(ctx, stream, name)
}

// reassign takes a stream's replica or leadership away from a server. A replica can move
// only if some member has none.
func (s System) reassign(ctx context.Context, js jetstream.JetStream, n systems.Node, name string, a systems.Action) error {
	var stream streamStatus
	if err := call(ctx, js, "STREAM.INFO."+name, nil, &stream); err != nil {
		return err
	}
	stream.Name = name // unlike /jsz, this response has the name only in the configuration
	group, replicas := stream.Group, stream.Config.Replicas
	room := len(a.Members) > replicas
	switch {
	case group.Leader == "":
		return fmt.Errorf("stream %s has no leader", name)
	case a.Name == actionStepDown && replicas == 1, a.Name == actionPeerRemove && replicas == 1:
		return fmt.Errorf("%w: stream %s has only one replica", systems.ErrRefused, name)
	case a.Name == actionPeerRemove && !room:
		return fmt.Errorf("%w: every server has a replica of stream %s; add a server first", systems.ErrRefused, name)
	case a.Name == actionStepDown, !room && group.Leader == a.Node.Name:
		return call(ctx, js, "STREAM.LEADER.STEPDOWN."+name, nil, nil)
	case !room, !group.has(a.Node.Name):
		return nil
	case a.Name == actionPeerRemove:
		if err := call(ctx, js, "STREAM.PEER.REMOVE."+name, map[string]string{"peer": a.Node.Name}, nil); !hasCode(err, notStreamPeer) {
			return err
		}
		return nil
	}
	return s.move(ctx, n, stream, a.Node)
}

// move asks the cluster to copy a stream to a server that has no replica, and then to drop
// the replica on the given server. It does nothing if a move is under way.
func (s System) move(ctx context.Context, n systems.Node, stream streamStatus, from systems.Node) error {
	if len(stream.Group.Peers) >= stream.Config.Replicas || stream.Group.Desired != nil {
		return nil
	}
	return s.callAsSystem(ctx, n, "ACCOUNT.STREAM.MOVE.$G."+stream.Name, map[string]string{"server": from.Name})
}

// ActionPending implements systems.Administrator. After any action, the metadata, the streams
// and their consumers must have leaders. After a change of the replicas, those must also be
// where they belong and have caught up.
func (s System) ActionPending(ctx context.Context, a systems.Action) string {
	cluster := s.status(ctx, a.Members)
	if _, led := cluster.meta(); !led {
		return "the cluster has no metadata leader"
	}
	moves := a.Name == target.ActionReassign || a.Name == actionPeerRemove
	for _, config := range s.streams(a.Topic) {
		stream, led := cluster.stream(config.Name)
		switch {
		case !led:
			return "stream " + config.Name + " has no leader"
		case a.Name == target.ActionSetReplicas && stream.Config.Replicas != a.Replicas:
			return fmt.Sprintf("stream %s is still configured with %d replicas", config.Name, stream.Config.Replicas)
		case moves && len(a.Members) > stream.Config.Replicas && stream.Group.has(a.Node.Name):
			return "stream " + config.Name + " still has a replica on " + a.Node.Name
		case moves || a.Name == target.ActionSetReplicas:
			if why := s.unsettled(ctx, a.Members, config.Name); why != "" {
				return why
			}
		}
	}
	consumers := cluster.consumers(a.Topic)
	if i := slices.IndexFunc(a.Channels, func(name string) bool { return consumers[name].Name == "" }); i >= 0 {
		return "consumer " + a.Channels[i] + " has no leader"
	}
	return ""
}
