package kafka

import (
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

func TestASideTopicStartsEmptyWhenItIsCreatedAgain(t *testing.T) {
	_, nodes := fake(t)
	s, n, ctx := New(target.Target{Kind: "kafka"}.Complete()), nodes[0], t.Context()
	for _, bodies := range [][]string{{"a", "b", "c", "d"}, {"e"}} {
		for range 2 { // each call can be repeated
			until(t, "the topic is created", func() error { return s.CreateTopic(ctx, n, "side") })
		}
		until(t, "the messages are published", func() error { return s.PublishTo(ctx, n, "side", bodies) })
		var got []string
		until(t, "the topic is read", func() (err error) { got, err = s.ReadTopic(ctx, n, "side"); return err })
		if slices.Sort(got); !slices.Equal(slices.Compact(got), bodies) {
			t.Errorf("read %v, want %v", got, bodies)
		}
		for range 2 {
			until(t, "the topic is deleted", func() error { return s.DeleteTopic(ctx, n, "side") })
		}
		until(t, "the topics are listed", func() (err error) { got, err = s.ListTopics(ctx, n); return err })
		if !slices.Equal(got, []string{"orders"}) {
			t.Errorf("the topics are %v after the deletion", got)
		}
	}
}

// A collision with a topic that no longer exists is a defect of the broker, not a refusal.
func TestOnlyARealCollisionIsARefusal(t *testing.T) {
	cluster, nodes := fake(t)
	s, n, ctx := New(target.Target{Kind: "kafka"}.Complete()), nodes[0], t.Context()
	until(t, "the topic is created", func() error { return s.CreateTopic(ctx, n, "a.x") })
	cluster.ControlKey(int16(kmsg.CreateTopics), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := request.ResponseKind().(*kmsg.CreateTopicsResponse)
		response.Topics = []kmsg.CreateTopicsResponseTopic{{ErrorCode: kerr.InvalidTopicException.Code}}
		return response, nil, true
	})
	for topic, refused := range map[string]bool{"a_x": true, "b_x": false} {
		var err error
		until(t, "the broker answers", func() error {
			if err = s.CreateTopic(ctx, n, topic); errors.Is(err, kerr.InvalidTopicException) {
				return nil
			}
			return err
		})
		if err == nil || errors.Is(err, systems.ErrRefused) != refused {
			t.Errorf("%s: got %v", topic, err)
		}
	}
}
