package nats

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/internal/sidetopic"
	"pestle/systems"
	"pestle/systems/target"
)

// This file implements systems.TopicOperator. A lane is the subject STREAM.LANE.x, and its consumer is
// a durable pull consumer with a filter.

var _ systems.TopicOperator = System{}

const (
	laneAckWait   = 2 * time.Second
	laneFetchWait = 300 * time.Millisecond

	noMessage jetstream.ErrorCode = 10043 // the sequence to delete is not in the stream
)

// TopicRules implements systems.TopicOperator.
func (s System) TopicRules(t systems.SideTopic) []string {
	rules := []string{sidetopic.RuleLazyFinish}
	switch retentionNamed(t.Settings["retention"]) {
	case jetstream.InterestPolicy:
		rules = append(rules, sidetopic.RuleRemovesFinished, sidetopic.RuleNeedsConsumer)
	case jetstream.WorkQueuePolicy:
		rules = append(rules, sidetopic.RuleRemovesFinished)
	}
	if t.Settings["limit"] != "none" {
		rules = append(rules, sidetopic.RuleLimit)
	}
	if interval := s.Choice("sync_interval"); interval == "2m" || interval == "default" {
		rules = append(rules, sidetopic.RuleUnsynced)
	}
	return rules
}

// LanesIn implements systems.TopicOperator. A stream has no partitions.
func (System) LanesIn(string) []string { return sidetopic.Lanes() }

// OpenTopic implements systems.TopicOperator.
func (s System) OpenTopic(_ context.Context, n systems.Node, t systems.SideTopic) (systems.TopicSession, error) {
	js, err := dial(n, nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}))
	if err != nil {
		return nil, err
	}
	return topicSession{system: s, node: n, js: js, SideTopic: t}, nil
}

type topicSession struct {
	systems.SideTopic
	system System
	node   systems.Node
	js     jetstream.JetStream
}

func (t topicSession) Close() { t.js.Conn().Close() }

func (t topicSession) subjectOf(lane string) string { return t.Name + "." + lane + ".x" }

func (t topicSession) Send(ctx context.Context, lane, body string) (int64, error) {
	ack, err := t.js.Publish(ctx, t.subjectOf(lane), []byte(body), jetstream.WithRetryAttempts(0))
	if err != nil {
		return 0, err
	}
	return int64(ack.Sequence), nil
}

func (t topicSession) Receive(ctx context.Context, lane string, most int) (deliveries []systems.TopicDelivery, err error) {
	consumer, err := t.js.Consumer(ctx, t.Name, lane)
	if err != nil {
		return nil, err
	}
	batch, err := consumer.Fetch(most, jetstream.FetchMaxWait(laneFetchWait))
	if err != nil {
		return nil, err
	}
	for m := range batch.Messages() {
		about, err := m.Metadata()
		if err != nil {
			return deliveries, err
		}
		finish := func(ctx context.Context) error { return markRefused(m.DoubleAck(ctx)) }
		deliveries = append(deliveries, systems.TopicDelivery{Body: string(m.Data()), Position: int64(about.Sequence.Stream), Finish: finish})
	}
	return deliveries, batch.Error()
}

// Backlog accepts only the answer of the consumer's leader, because the others do not count.
func (t topicSession) Backlog(ctx context.Context, lane string) (int64, error) {
	var info consumerStatus
	if err := call(ctx, t.js, "CONSUMER.INFO."+t.Name+"."+lane, nil, &info); err != nil {
		return 0, err
	}
	if t.system.Size() > 1 && info.Group.Leader == "" {
		return 0, fmt.Errorf("consumer %s of stream %s has no leader", lane, t.Name)
	}
	return info.Pending + info.Unacked, nil
}

// Request first asks the leader that has to answer a harmless question. A cluster without that
// leader answers nothing, so the request itself would have an unknown outcome.
func (t topicSession) Request(ctx context.Context, r systems.TopicRequest) error {
	question, filter := "STREAM.NAMES", any(map[string]string{"subject": t.subjectOf(sidetopic.LaneFast)})
	if r.Name == sidetopic.Trim || r.Name == sidetopic.DeleteMessage {
		question, filter = "STREAM.INFO."+t.Name, nil
	}
	asking, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := call(asking, t.js, question, filter, nil); err != nil {
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	err := t.request(ctx, r)
	isDeletion := r.Name == sidetopic.DeleteTopic || r.Name == sidetopic.DeleteConsumer
	if isDeletion && hasCode(err, jetstream.JSErrCodeStreamNotFound, jetstream.JSErrCodeConsumerNotFound) {
		return systems.ErrAbsent
	}
	return markRefused(err)
}

func (t topicSession) request(ctx context.Context, r systems.TopicRequest) error {
	switch r.Name {
	case sidetopic.CreateTopic:
		return t.create(ctx, r.Replicas)
	case sidetopic.DeleteTopic:
		return call(ctx, t.js, "STREAM.DELETE."+t.Name, nil, nil)
	case sidetopic.CreateConsumer:
		return t.putConsumer(ctx, r.Lane, "*")
	case sidetopic.DeleteConsumer:
		return call(ctx, t.js, "CONSUMER.DELETE."+t.Name+"."+r.Lane, nil, nil)
	case sidetopic.ChangeFilter:
		return t.changeFilter(ctx, r.Lane)
	case sidetopic.DeleteMessage:
		return call(ctx, t.js, "STREAM.MSG.DELETE."+t.Name, map[string]any{"seq": r.Position, "no_erase": r.Turn%2 == 0}, nil)
	case sidetopic.Trim:
		return t.trim(ctx, r)
	case sidetopic.Scale:
		return updateStream(ctx, t.js, t.Name, fields{"num_replicas": fmt.Append(nil, r.Replicas)})
	case sidetopic.Reassign:
		return t.leaveLeader(ctx, target.ActionReassign, r.Members)
	case sidetopic.Elect:
		return t.leaveLeader(ctx, actionStepDown, r.Members)
	case sidetopic.ElectConsumer:
		return consumerStepDown(ctx, t.js, t.Name, r.Lane)
	}
	return fmt.Errorf("%w: NATS has no operation %s", systems.ErrUnsupported, r.Name)
}

// leaveLeader takes the stream's replica or its leadership from the server that leads it.
func (t topicSession) leaveLeader(ctx context.Context, action string, members []systems.Node) error {
	var stream streamStatus
	if err := call(ctx, t.js, "STREAM.INFO."+t.Name, nil, &stream); err != nil {
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	leader := systems.Node{Name: stream.Group.Leader}
	return t.system.reassign(ctx, t.js, t.node, t.Name, systems.Action{Name: action, Members: members, Node: leader})
}

func (t topicSession) create(ctx context.Context, replicas int) error {
	config := jetstream.StreamConfig{
		Name: t.Name, Subjects: []string{t.Name + ".>"}, Replicas: replicas, Retention: retentionNamed(t.Settings["retention"]),
	}
	switch t.Settings["limit"] {
	case "stream":
		config.MaxMsgs = sidetopic.Limit
	case "subject":
		config.MaxMsgsPerSubject = sidetopic.Limit
	}
	if _, err := t.js.CreateStream(ctx, config); !errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return err
	}
	return nil
}

// putConsumer creates or updates a lane's consumer. Its filter ends with the wildcard.
func (t topicSession) putConsumer(ctx context.Context, lane, wildcard string) error {
	config := consumerConfig(lane, laneAckWait)
	config.FilterSubject = t.Name + "." + lane + "." + wildcard
	return call(ctx, t.js, "CONSUMER.DURABLE.CREATE."+t.Name+"."+lane, map[string]any{"stream_name": t.Name, "config": config}, nil)
}

// changeFilter gives a consumer the other one of two wildcards, which select the same messages.
func (t topicSession) changeFilter(ctx context.Context, lane string) error {
	var info struct{ Config jetstream.ConsumerConfig }
	if err := call(ctx, t.js, "CONSUMER.INFO."+t.Name+"."+lane, nil, &info); err != nil {
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	if info.Config.FilterSubject == t.Name+"."+lane+".*" {
		return t.putConsumer(ctx, lane, ">")
	}
	return t.putConsumer(ctx, lane, "*")
}

func (t topicSession) trim(ctx context.Context, r systems.TopicRequest) error {
	if r.Position <= 1 { // NATS would take that for no limit at all
		return fmt.Errorf("%w: no message comes before sequence %d", systems.ErrRefused, r.Position)
	}
	return call(ctx, t.js, "STREAM.PURGE."+t.Name, map[string]any{"seq": r.Position, "filter": t.subjectOf(r.Lane)}, nil)
}

// markRefused wraps systems.ErrRefused around an error that shows that no server took the request on. A
// server without a leader answers 503 although the real leader may execute the request.
func markRefused(err error) error {
	answer, isAnswer := errors.AsType[*jetstream.APIError](err)
	isRejection := isAnswer && (answer.Code < http.StatusInternalServerError || answer.ErrorCode == noMessage)
	if isRejection || errors.Is(err, nats.ErrNoResponders) {
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	return err
}
