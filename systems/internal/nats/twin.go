package nats

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
	"pestle/systems/internal/web"
	"pestle/systems/target"
)

// This file reports the properties of the owner's streams, and says which the workload's stream gets.

var _ systems.Imitator = System{}

// Properties of a stream, and the last one of a server.
const (
	storage      = "storage"
	replicaCount = "num_replicas"
	retention    = "retention"
	persistMode  = "persist_mode"
	idWindow     = "duplicate_window" // only if it is shorter than duplicateWindow
	syncInterval = "sync_interval"
)

// Wanted implements systems.SettingsReader.
func (s System) Wanted() target.Properties {
	replicas := 1
	if s.Setting("replicas") == "all" {
		replicas = s.Copies()
	}
	list := target.Properties{
		s.BySetting("storage", storage, s.Setting("storage")),
		s.BySetting("replicas", replicaCount, strconv.Itoa(replicas)),
		s.BySetting("retention", retention, s.Setting("retention")),
	}
	if interval, given := s.Settings[syncInterval]; given {
		reported := map[string]string{"always": "always"}[interval]
		if length, err := time.ParseDuration(interval); err == nil {
			reported = length.String()
		}
		list = append(list, s.BySetting(syncInterval, syncInterval, reported))
	}
	list = s.ByPrecedence(list)
	canBeAsync := list.Value(storage) == "file" && list.Value(replicaCount) == "1"
	canHaveFewerCopies := list.Value(retention) == "limits" && list.Value(replicaCount) != "1"
	window, _ := time.ParseDuration(list.Value(idWindow)) // 0 without the property
	isWithinAge := s.limits().Age == 0 || int64(window) <= s.limits().Age
	excluded := map[string]bool{persistMode: !canBeAsync, target.ConsumerCopies: !canHaveFewerCopies, idWindow: !isWithinAge}
	return list.Only(func(p target.Property) bool { return !excluded[p.Name] })
}

// ObserveTopics implements systems.Imitator.
func (s System) ObserveTopics(ctx context.Context, n systems.Node, topic string) (seen target.Observed, err error) {
	err = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		configs, err := s.listStreams(ctx, js)
		for _, c := range configs {
			if !isInternal(c) || c.Name == s.ExistingTopic {
				seen.Topics = append(seen.Topics, target.TopicKind{Topics: []string{c.Name}, Properties: propertiesOf(c), Uncopied: limitsOf(c)})
			}
		}
		return err
	})
	if errors.Is(err, nats.ErrPermissionViolation) {
		return target.Observed{Unseen: "the account may not list the streams"}, nil
	}
	for i := range min(len(seen.Topics), mostExamined) {
		examineConsumers(&seen.Topics[i], listConsumers(ctx, n, seen.Topics[i].Topics[0]))
	}
	if err == nil && s.ExistingTopic == "" {
		seen.Default = probeDefaults(ctx, n, topic+"-probe")
	}
	return seen, err
}

// probeDefaults returns a server's only default for a stream: a limit that shortens its window for message
// IDs. It creates a stream to see that, and deletes it again.
func probeDefaults(ctx context.Context, n systems.Node, name string) (list target.Properties) {
	_ = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error { // the account's limits may allow no such stream
		if _, err := js.Stream(ctx, name); !errors.Is(err, jetstream.ErrStreamNotFound) { // it may be the owner's
			return err
		}
		stream, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: name})
		if err != nil {
			return err
		}
		if window, isShort := propertiesOf(stream.CachedInfo().Config).Find(idWindow); isShort {
			list = target.Properties{systems.Reported(idWindow, window.Value)}
		}
		return js.DeleteStream(ctx, name)
	})
	return list
}

// mostExamined is the number of streams whose consumers are asked for their limits and replicas.
const mostExamined = 20

// listStreams returns the configuration of target.existing_topic, or else of every stream.
func (s System) listStreams(ctx context.Context, js jetstream.JetStream) (configs []jetstream.StreamConfig, err error) {
	if s.ExistingTopic != "" {
		stream, err := js.Stream(ctx, s.ExistingTopic)
		if errors.Is(err, jetstream.ErrStreamNotFound) || errors.Is(err, jetstream.ErrInvalidStreamName) { // Join reports it
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		return []jetstream.StreamConfig{stream.CachedInfo().Config}, nil
	}
	all := js.ListStreams(ctx)
	for info := range all.Info() {
		configs = append(configs, info.Config)
	}
	return configs, all.Err()
}

// isInternal reports whether a stream is a key-value bucket, an object store, the server's own or a mirror.
func isInternal(c jetstream.StreamConfig) bool {
	isReserved := func(subject string) bool { return strings.HasPrefix(subject, "$") }
	isBucket := strings.HasPrefix(c.Name, "KV_") && len(c.Subjects) == 0
	return c.Mirror != nil || isBucket || slices.ContainsFunc(c.Subjects, isReserved)
}

func ofStream(stream, name, value string) target.Property {
	return target.Property{Name: name, Value: value, Origin: target.FromTopic, Source: stream}
}

func propertiesOf(c jetstream.StreamConfig) target.Properties {
	list := target.Properties{
		ofStream(c.Name, storage, strings.ToLower(c.Storage.String())),
		ofStream(c.Name, replicaCount, strconv.Itoa(max(1, c.Replicas))),
		ofStream(c.Name, retention, strings.ToLower(c.Retention.String())),
	}
	if c.PersistMode == jetstream.AsyncPersistMode {
		list = append(list, ofStream(c.Name, persistMode, "async"))
	}
	if c.Duplicates > 0 && c.Duplicates < duplicateWindow {
		list = append(list, ofStream(c.Name, idWindow, c.Duplicates.String()))
	}
	return list
}

func limitsOf(c jetstream.StreamConfig) (list target.Properties) {
	if c.MaxAge > 0 {
		list = append(list, ofStream(c.Name, "max_age", c.MaxAge.String()))
	}
	for _, limit := range []struct {
		name  string
		value int64
	}{{"max_msgs", c.MaxMsgs}, {"max_bytes", c.MaxBytes}, {"max_msgs_per_subject", c.MaxMsgsPerSubject}} {
		if limit.value > 0 {
			list = append(list, ofStream(c.Name, limit.name, strconv.FormatInt(limit.value, 10)))
		}
	}
	return list
}

// listConsumers returns a stream's consumers, as far as they can be read.
func listConsumers(ctx context.Context, n systems.Node, stream string) []jetstream.ConsumerInfo {
	var answer struct{ Consumers []jetstream.ConsumerInfo }
	_ = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error { // an account may lack the permission
		return call(ctx, js, "CONSUMER.LIST."+stream, nil, &answer)
	})
	return answer.Consumers
}

// examineConsumers gives a stream the limits of its consumers, and the replicas of the durable one that has
// the fewest, if that has fewer than the stream.
func examineConsumers(kind *target.TopicKind, consumers []jetstream.ConsumerInfo) {
	stream := kind.Topics[0]
	replicas, _ := strconv.Atoi(kind.Properties.Value(replicaCount)) // propertiesOf wrote it
	var fewest target.Properties
	for _, c := range consumers {
		limit := ofStream(stream, "max_deliver", strconv.Itoa(c.Config.MaxDeliver))
		if c.Config.MaxDeliver > 0 && !slices.Contains(kind.Uncopied, limit) {
			kind.Uncopied = append(kind.Uncopied, limit)
		}
		if c.Config.Durable != "" && c.Config.Replicas > 0 && c.Config.Replicas < replicas {
			replicas = c.Config.Replicas
			fewest = target.Properties{ofStream("consumer "+c.Config.Durable+" of "+stream, target.ConsumerCopies, strconv.Itoa(replicas))}
		}
	}
	kind.Properties = append(kind.Properties, fewest...)
}

// consumerReplicas returns the number of replicas that a channel takes from the owner's consumers, or 0 for as
// many as its stream has.
func (s System) consumerReplicas() int {
	replicas, _ := strconv.Atoi(s.Wanted().Value(target.ConsumerCopies))
	return replicas
}

// ReadSettings implements systems.SettingsReader.
func (s System) ReadSettings(ctx context.Context, n systems.Node, topic, _ string) (list target.Properties, err error) {
	err = withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, topic)
		if err == nil {
			list = propertiesOf(stream.CachedInfo().Config)
		}
		return err
	})
	if errors.Is(err, nats.ErrPermissionViolation) {
		list, err = systems.Unread("the account may not read it", storage, replicaCount, retention), nil
	} else if err != nil {
		list = systems.Unread(err.Error(), storage, replicaCount, retention)
	}
	if copies, has := s.Wanted().Find(target.ConsumerCopies); has { // the channels may not exist yet
		list = append(list, copies)
	}
	interval, intervalErr := readSyncInterval(ctx, n)
	return append(list, interval...), errors.Join(err, intervalErr)
}

func readSyncInterval(ctx context.Context, n systems.Node) (target.Properties, error) {
	if n.Call == "" {
		return systems.Unread("only the monitoring port shows it", syncInterval), nil
	}
	var answer struct {
		Config struct {
			Dir      string        `json:"store_dir"`
			Interval time.Duration `json:"sync_interval"`
			Always   bool          `json:"sync_always"`
		}
	}
	err := web.Get(ctx, web.Anonymous(n), "/jsz", nil, &answer)
	switch c := answer.Config; {
	case errors.Is(err, systems.ErrRefused):
		return systems.Unread(err.Error(), syncInterval), nil
	case err != nil:
		return systems.Unread(err.Error(), syncInterval), err
	case c.Dir == "": // the server only routes
		return nil, nil
	case c.Always:
		return target.Properties{systems.Reported(syncInterval, "always")}, nil
	case c.Interval == 0:
		return systems.Unread("this release does not report it", syncInterval), nil
	}
	return target.Properties{systems.Reported(syncInterval, answer.Config.Interval.String())}, nil
}
