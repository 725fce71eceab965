package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/checker"
	"pestle/systems"
	"pestle/systems/internal/secure"
)

// Create implements systems.System.
func (s System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	err := withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		if s.Adopted && exists(ctx, js, topic, channel) {
			return nil
		}
		if channel != "" {
			config := s.withDelivery(topic, consumerConfig(channel, 0))
			config.FilterSubject = s.filterOf(topic)
			_, err := js.CreateOrUpdateConsumer(ctx, topic, config)
			return err
		}
		for _, config := range s.streams(topic) {
			if _, err := js.CreateOrUpdateStream(ctx, config); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, nats.ErrPermissionViolation) {
		return secure.CreationDenied(cmp.Or(channel, topic), err)
	}
	if failure, ok := errors.AsType[*jetstream.APIError](err); ok && failure.Code == http.StatusBadRequest && failure.ErrorCode != noPeers {
		return fmt.Errorf("%w: create %s %s: %w", systems.ErrRefused, topic, channel, err)
	}
	return err
}

// exists reports whether a stream or, if channel is not "", its consumer is known to exist.
func exists(ctx context.Context, js jetstream.JetStream, topic, channel string) bool {
	stream, err := js.Stream(ctx, topic)
	if err == nil && channel != "" {
		_, err = stream.Consumer(ctx, channel)
	}
	return err == nil || errors.Is(err, jetstream.ErrNotPullConsumer)
}

// filterOf returns the subject to which Pestle's consumers of a topic are limited, or "". An
// application's own stream may have other subjects too.
func (s System) filterOf(topic string) string {
	if !s.Adopted {
		return ""
	}
	return s.NamesOf(topic).Subject
}

// TopicWithSubject returns the name of the stream that stores a subject, or "" if none is known to.
func (System) TopicWithSubject(ctx context.Context, n systems.Node, subject string) (topic string) {
	_ = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) (err error) { // an error leaves the name empty
		topic, err = js.StreamNameBySubject(ctx, subject)
		return err
	})
	return topic
}

// streams returns the streams of the workload's topic. Producers publish to the first, and
// consumers read the last.
func (s System) streams(topic string) []jetstream.StreamConfig {
	read := s.plainStream(topic)
	limits := s.limits()
	read.Retention, read.MaxAge, read.MaxMsgs = s.retention(), time.Duration(limits.Age), limits.Messages
	if !s.sourced() {
		return []jetstream.StreamConfig{s.withBlockSize(read)}
	}
	source := s.plainStream(topic)
	source.Name, source.Retention = sourceOf(topic), retentionNamed(s.Settings["source"])
	read.Subjects, read.Sources = nil, []*jetstream.StreamSource{{Name: source.Name}}
	return []jetstream.StreamConfig{s.withBlockSize(source), s.withBlockSize(read)}
}

// subjectOf returns the subject of a topic: its name, unless an application has another.
func (s System) subjectOf(topic string) string { return cmp.Or(s.NamesOf(topic).Subject, topic) }

// plainStream returns a stream that retains all messages of its subject.
func (s System) plainStream(name string) jetstream.StreamConfig {
	config := jetstream.StreamConfig{Name: name, Subjects: []string{s.subjectOf(name)}, Replicas: 1}
	wanted := s.Wanted()
	config.Duplicates, _ = time.ParseDuration(wanted.Value(idWindow)) // 0 leaves it to the server
	if wanted.Value(persistMode) == "async" {
		config.PersistMode = jetstream.AsyncPersistMode
	}
	if wanted.Value(storage) == "memory" {
		config.Storage = jetstream.MemoryStorage
	}
	if s.Settings["compression"] == "s2" {
		config.Compression = jetstream.S2Compression
	}
	if count, err := strconv.Atoi(wanted.Value(replicaCount)); err == nil {
		config.Replicas = count
	}
	return config
}

// limits returns the limits beyond which the topic's stream discards its oldest messages.
func (s System) limits() checker.Retention {
	number := func(setting string) int64 {
		n, _ := strconv.ParseInt(s.Settings[setting], 10, 64) // a missing setting means no limit
		return n
	}
	return checker.Retention{Age: number("max_age_seconds") * int64(time.Second), Messages: number("max_messages")}
}

// duplicateWindow is how long a stream remembers a message ID, unless its own window, its server's
// limit or its maximum age is shorter.
const duplicateWindow = 2 * time.Minute

// duplication returns the limits of deduplication in the stream to which producers publish. A
// server restores the IDs from the messages that the stream still has.
func (s System) duplication() checker.Duplication {
	stream := s.streams("")[0]
	return checker.Duplication{
		KeyWindow:       int64(min(duplicateWindow, cmp.Or(stream.Duplicates, stream.MaxAge, duplicateWindow))),
		ForgetsConsumed: stream.Retention != jetstream.LimitsPolicy || s.allowsPurges() && !s.sourced(),
		// A work queue that is a source removes a message before any consumer has it.
		ForgetsAny: isLimit(stream.MaxMsgs) || stream.Storage == jetstream.MemoryStorage || s.Settings["source"] == "workqueue",
	}
}

func (s System) retention() jetstream.RetentionPolicy { return retentionNamed(s.Setting("retention")) }

func retentionNamed(name string) jetstream.RetentionPolicy {
	switch name {
	case "interest":
		return jetstream.InterestPolicy
	case "workqueue":
		return jetstream.WorkQueuePolicy
	}
	return jetstream.LimitsPolicy
}

// sourced reports whether the topic's stream copies its messages from a second stream.
func (s System) sourced() bool { return s.Settings["source"] != "" && s.Settings["source"] != "none" }

// sourceOf returns the name of the stream from which a topic's stream copies its messages.
func sourceOf(topic string) string { return topic + "-source" }

// positionOf formats a stream sequence number as a position in a single-partition log.
func positionOf(sequence uint64) string { return "0/" + strconv.FormatUint(sequence, 10) }

// positionIn returns the position that a message's producer was told. A message that was
// copied from a source has it in a header, after the name of the source.
func positionIn(header nats.Header, sequence uint64) string {
	if fields := strings.Fields(header.Get("Nats-Stream-Source")); len(fields) > 1 {
		if original, err := strconv.ParseUint(fields[1], 10, 64); err == nil {
			return positionOf(original)
		}
	}
	return positionOf(sequence)
}
