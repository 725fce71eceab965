package nats

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/internal/failed"
	"pestle/systems"
	"pestle/systems/internal/deadletter"
)

// This file looks for an application's inputs among its dead letters.

// Locate implements systems.Locator. It finds only dead letters.
func (s System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	streams, err := s.ListTopics(ctx, n)
	if err != nil {
		return nil, err
	}
	js, err := dial(n)
	if err != nil {
		return nil, err
	}
	defer js.Conn().Close()
	for _, name := range streams {
		more, streamErr := searchStream(ctx, js, name, idsIn)
		found = append(found, more...)
		err = errors.Join(err, streamErr)
	}
	return found, err
}

// searchStream searches the subjects for dead letters in a stream, or else the stream if it is for them.
func searchStream(ctx context.Context, js jetstream.JetStream, name string, idsIn func([]byte) []string) ([]systems.Location, error) {
	stream, err := js.Stream(ctx, name)
	if err != nil {
		return nil, err
	}
	info, err := stream.Info(ctx, jetstream.WithSubjectFilter(">"))
	if err != nil {
		return nil, err
	}
	if subjects := slices.Sorted(maps.Keys(info.State.Subjects)); slices.ContainsFunc(subjects, failed.IsPlace) {
		search := deadletter.Search{Place: "the subject %.120q of NATS", IDsIn: idsIn}
		return search.In(subjects, func(subject string) ([]string, error) { return readUnattended(ctx, stream, subject) })
	}
	search := deadletter.Search{Place: "the stream %.120q of NATS", IDsIn: idsIn}
	return search.In([]string{name}, func(string) ([]string, error) { return readUnattended(ctx, stream, ">") })
}

// readUnattended returns the messages that match a filter, apart from those that a consumer in use selects.
func readUnattended(ctx context.Context, stream jetstream.Stream, filter string) (bodies []string, err error) {
	var attended []string
	consumers := stream.ListConsumers(ctx)
	for c := range consumers.Info() {
		switch {
		case c.Delivered.Consumer == 0:
		case len(c.Config.FilterSubjects) > 0:
			attended = append(attended, c.Config.FilterSubjects...)
		default:
			attended = append(attended, c.Config.FilterSubject)
		}
	}
	if err := consumers.Err(); err != nil {
		return nil, err
	}
	next := uint64(1)
	for range deadletter.MostMessages {
		m, err := stream.GetMsg(ctx, next, jetstream.WithGetMsgSubject(filter))
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			break
		}
		if err != nil {
			return bodies, err
		}
		next = m.Sequence + 1
		if !slices.ContainsFunc(attended, func(each string) bool { return selectsSubject(each, m.Subject) }) {
			bodies = append(bodies, string(m.Data))
		}
	}
	return bodies, nil
}

// selectsSubject reports whether a consumer's filter, which may be empty, matches a subject.
func selectsSubject(filter, subject string) bool {
	wanted, tokens := strings.Split(filter, "."), strings.Split(subject, ".")
	if last := len(wanted) - 1; wanted[last] == ">" && len(tokens) > last {
		wanted, tokens = wanted[:last], tokens[:last]
	}
	return filter == "" || slices.EqualFunc(wanted, tokens, func(w, token string) bool { return w == "*" || w == token })
}
