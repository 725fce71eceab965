package nats

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

var _ systems.LeaderMover = System{}

// MoveLeader implements systems.LeaderMover.
func (System) MoveLeader(ctx context.Context, to systems.Node, topic string, channels []string) error {
	js, err := dial(to)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	server := js.Conn().ConnectedServerName()
	for _, channel := range channels {
		err = errors.Join(err, moveGroup(ctx, js, "CONSUMER", topic+"."+channel, server))
	}
	return errors.Join(err, moveGroup(ctx, js, "STREAM", topic, server))
}

// moveGroup makes the leader of a stream or a consumer step down, unless it is the given server.
func moveGroup(ctx context.Context, js jetstream.JetStream, api, name, server string) error {
	var info struct {
		Group raftGroup `json:"cluster"`
	}
	err := call(ctx, js, api+".INFO."+name, nil, &info)
	if err != nil || info.Group.Leader == server {
		return err
	}
	return stepDown(ctx, js, api+".LEADER.STEPDOWN."+name, server)
}

// stepDown asks a leader to hand over to a server. Before 2.11, it picks its successor at random.
func stepDown(ctx context.Context, js jetstream.JetStream, subject, server string) error {
	err := call(ctx, js, subject, map[string]any{"placement": map[string]string{"preferred": server}}, nil)
	if hasCode(err, jetstream.JSErrCodeBadRequest) {
		return call(ctx, js, subject, nil, nil)
	}
	return err
}
