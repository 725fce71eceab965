package server

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"pestle/broker/internal/access"
	"pestle/broker/internal/policy"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A route's rule covers only the topic and channel in its query. This file covers what a
// request reaches indirectly.

// ask submits a request to the event loop on behalf of the client in ctx, and waits for the
// reply. Statistics contain only what that client may see.
func (s *httpAPI) ask(ctx context.Context, req step.Request) (step.Reply, error) {
	who := access.From(ctx)
	if who == nil {
		return s.engine.submit(ctx, req)
	}
	if err := s.checkIndirect(ctx, who, req); err != nil {
		return step.Reply{}, err
	}
	reply, err := s.engine.submit(ctx, req)
	if c, _ := ctx.Value(callKey{}).(call); reply.Stats != nil {
		reply.Stats = visibleStats(*reply.Stats, who, c.need.permission)
	}
	if reply.Loop != nil {
		err = &httpError{http.StatusConflict, reply.Code, policy.LoopText(visibleNames(reply.Loop, who))}
	}
	return reply, err
}

// visibleNames replaces the names of the topics that a client may not look up.
func visibleNames(topics []string, who *access.Identity) []string {
	topics = slices.Clone(topics)
	for i, name := range topics {
		if !who.Sees(access.Lookup, name) {
			topics[i] = "another topic"
		}
	}
	return topics
}

// unrestricted returns a context whose requests are not checked or filtered for a client.
func unrestricted(ctx context.Context) context.Context { return access.With(ctx, nil) }

// checkIndirect returns an error if a request would reach a dead-letter topic that the client
// may not use, or would forge a dead letter. A value that does not parse is left for the core to refuse.
func (s *httpAPI) checkIndirect(ctx context.Context, who *access.Identity, req step.Request) error {
	switch {
	case req.Kind == step.ReqPublish:
		for _, topic := range state.ClaimedTopics(req.Topic, req.Extension) {
			if !who.MayAdminister(topic) {
				return denial(who, fmt.Sprintf("the grant admin:%.80s to set headers that start with dead-letter-", cmp.Or(topic, "*")))
			}
		}
	case req.Kind == step.ReqBatch:
		for _, item := range req.Batch {
			if err := s.checkIndirect(ctx, who, item); err != nil {
				return err
			}
		}
	case req.Kind == step.ReqPeek:
		return require(who, access.Read, req.Topic, req.Channel)
	case req.Kind == step.ReqSet && req.Setting == policy.Name:
		if p, err := policy.Parse(req.Topic, req.Value); err == nil && p.DeadLetterTopic != "" {
			return require(who, access.Publish, p.DeadLetterTopic, "")
		}
	case req.Kind == step.ReqSet && req.Setting == policy.RedriveName:
		current, err := s.readSetting(ctx, step.Request{Topic: req.Topic, Channel: req.Channel, Setting: policy.Name})
		if err != nil {
			return err
		}
		if r, err := policy.ParseRedrive(deadLetterTopicIn(current), req.Value); err == nil {
			return require(who, access.Subscribe, r.From, "")
		}
	}
	return nil
}

// checkWanted returns an error unless the client in ctx may apply all of the wanted topics.
func (s *httpAPI) checkWanted(ctx context.Context, wanted []wantedTopic) error {
	who := access.From(ctx)
	for _, t := range wanted {
		if err := require(who, access.Admin, t.Name, ""); err != nil {
			return err
		}
		for _, ch := range t.Channels {
			if ch.Policy == nil {
				continue
			}
			if err := s.checkIndirect(ctx, who, step.Request{Kind: step.ReqSet, Topic: t.Name, Channel: ch.Name, Setting: policy.Name, Value: ch.Policy}); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkStillAllowed returns an error if the client of a long request for all topics, such as
// a backup, has lost its permission since the request began.
func (s *httpAPI) checkStillAllowed(ctx context.Context) error {
	_, err := s.recheck(ctx, nil, "", "")
	return err
}

// recheck identifies the client of a request again, and returns an error unless it still has the
// route's permission on a topic and channel. The identity is nil without access control. A
// consumer passes its last identity, which is returned again if it outlasts an outage of the AUTH hook.
func (s *httpAPI) recheck(ctx context.Context, last *access.Identity, topic, channel string) (*access.Identity, error) {
	c, protected := ctx.Value(callKey{}).(call)
	if !protected {
		return nil, nil
	}
	who, err := s.cfg.Access.Recheck(ctx, c.credentials)
	if outlastsOutage(last, err) {
		who = last
	} else if err != nil {
		return nil, credentialsError(err)
	}
	return who, require(who, c.need.permission, topic, channel)
}

// visibleStats returns the statistics without the topics and channels on which the client has
// none of the permissions in p. Producers may publish anywhere, so only a client that may see
// all topics sees them.
func visibleStats(st step.Stats, who *access.Identity, p access.Permission) *step.Stats {
	if who.May(p, "", "") {
		return &st
	}
	all := st.Topics
	st.Topics, st.Producers = nil, nil
	for _, t := range all {
		if !who.Sees(p, t.Name) {
			continue
		}
		t.Channels, t.Partitions = visibleChannels(t.Name, t.Channels, who, p), slices.Clone(t.Partitions)
		for i := range t.Partitions {
			t.Partitions[i].Channels = visibleChannels(t.Name, t.Partitions[i].Channels, who, p)
		}
		st.Topics = append(st.Topics, t)
	}
	return &st
}

// visibleChannels is the part of visibleStats for one topic's channels. A consumer may also
// publish on its connection, to any topic.
func visibleChannels(topic string, channels []step.ChannelStats, who *access.Identity, p access.Permission) []step.ChannelStats {
	channels = slices.DeleteFunc(slices.Clone(channels), func(ch step.ChannelStats) bool { return !who.May(p, topic, ch.Name) })
	for i := range channels {
		clients := slices.Clone(channels[i].Clients)
		for j, c := range clients {
			if c.Published != nil {
				clients[j].Published = new(slices.DeleteFunc(slices.Clone(*c.Published), func(x step.PubCount) bool { return !who.Sees(p, x.Topic) }))
			}
		}
		channels[i].Clients = clients
	}
	return channels
}

// visibleTopics returns the topics and channels that a client may look up.
func visibleTopics(topics []step.ListedTopic, who *access.Identity) []step.ListedTopic {
	topics = slices.DeleteFunc(topics, func(t step.ListedTopic) bool { return !who.Sees(access.Lookup, t.Name) })
	for i, t := range topics {
		topics[i].Channels = slices.DeleteFunc(t.Channels, func(ch step.ListedChannel) bool { return !who.May(access.Lookup, t.Name, ch.Name) })
	}
	return topics
}
