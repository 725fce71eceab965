package nats

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/history"
	"pestle/systems"
)

// This file asks external servers that have no monitoring port through the JetStream API.

// surveyByAPI is Survey without the leader of a cluster's metadata, which only the system
// account can ask for.
func (s System) surveyByAPI(ctx context.Context, nodes []systems.Node, topic string) (found history.Survey) {
	answers, serverNames := make([]history.Survey, len(nodes)), make([]string, len(nodes))
	var polls sync.WaitGroup
	for i, n := range nodes {
		polls.Go(func() {
			_ = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) (err error) { // a server that fails is left out
				serverNames[i] = js.Conn().ConnectedServerName()
				answers[i], err = s.askStream(ctx, js, topic)
				return err
			})
		})
	}
	polls.Wait()
	for i, answer := range answers {
		if len(answer.Left) > len(found.Left) {
			found.Left = answer.Left
		}
		switch {
		case serverNames[i] == "":
		case s.Size() == 1:
			found.Leader, found.Metadata = nodes[i].Name, nodes[i].Name
		case answer.Leader == serverNames[i]:
			found.Leader = nodes[i].Name
		}
	}
	return found
}

// askStream returns the server name of a stream's leader, and the backlog of its consumers.
func (s System) askStream(ctx context.Context, js jetstream.JetStream, topic string) (found history.Survey, err error) {
	var stream, source streamStatus
	if err := call(ctx, js, "STREAM.INFO."+topic, nil, &stream); err != nil {
		return found, err
	}
	found = history.Survey{Leader: stream.Group.Leader, Left: map[string]int64{}}
	if s.sourced() {
		if err := call(ctx, js, "STREAM.INFO."+sourceOf(topic), nil, &source); err != nil {
			return found, err
		}
	}
	var names struct{ Consumers []string }
	if err := call(ctx, js, "CONSUMER.NAMES."+topic, nil, &names); err != nil {
		return found, err
	}
	for _, name := range names.Consumers {
		var c consumerStatus
		if call(ctx, js, "CONSUMER.INFO."+topic+"."+name, nil, &c) == nil && (c.Group.Leader != "" || s.Size() == 1) {
			found.Left[name] = c.Pending + c.Unacked + max(0, int64(source.State.Last)-int64(stream.State.Last))
		}
	}
	return found, nil
}

// inspectByAPI is Inspect with the backlogs only.
func (s System) inspectByAPI(ctx context.Context, n systems.Node, topic string) (v systems.View, err error) {
	err = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		found, err := s.askStream(ctx, js, topic)
		for _, name := range slices.Sorted(maps.Keys(found.Left)) {
			v.Addf("consumer %s: unfinished messages %d", name, found.Left[name])
		}
		return err
	})
	return v, err
}

var errUnmonitored = fmt.Errorf("%w: it needs the monitoring port; give each broker of target.running its http address", systems.ErrUnsupported)
