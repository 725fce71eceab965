package driver

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/systems"
)

// topicBatch is the number of messages in each publish to a side topic.
const topicBatch = 4

// adminTopic is a topic that the "topics" faults of a run create and delete.
type adminTopic struct {
	name   string
	state  topicState
	unread bool            // messages were published since the topic was last read
	found  map[string]bool // the bodies that were read since the topic was last deleted

	// partner is the topic whose name collides with this one's, or nil. Of the two, the
	// one that has the turn is created first and deleted next.
	partner *adminTopic
	hasTurn bool
}

type topicState uint8

const (
	unused    topicState = iota // no call has created the topic
	uncertain                   // a call that creates or deletes the topic has no outcome
	present
	deleted
)

// topicsOf returns the side topics that f concerns. Of each colliding pair, it returns the
// topic that has the turn.
func (t *task) topicsOf(f faults.Fault) (list []*adminTopic) {
	// An external cluster outlives the run. The workload's topic is then unique to the run.
	run := crc32.ChecksumIEEE([]byte(t.Plan.Workload.Topic))
	for i := range max(1, f.Count) {
		if f.Names != faults.NamesColliding {
			list = append(list, t.topicNamed(fmt.Sprintf("side-%08x-%d", run, i+1)))
			continue
		}
		first, second := t.topicAdmin().CollidingNames(fmt.Sprintf("pair-%08x-%d", run, i+1))
		a, b := t.topicNamed(first), t.topicNamed(second)
		if a.partner, b.partner = b, a; b.hasTurn {
			a = b
		}
		list = append(list, a)
	}
	return list
}

func (t *task) topicAdmin() systems.TopicAdmin {
	return t.system.(systems.TopicAdmin) // checked by cannotAdminister
}

func (t *task) topicNamed(name string) *adminTopic {
	i := slices.IndexFunc(t.topics, func(s *adminTopic) bool { return s.name == name })
	if i >= 0 {
		return t.topics[i]
	}
	s := &adminTopic{name: name, found: map[string]bool{}}
	t.topics = append(t.topics, s)
	return s
}

// createTopics creates the side topics of f. The witnesses are the nodes that must see each
// change before the next call.
func (t *task) createTopics(f faults.Fault, witnesses []systems.Node) error {
	for _, s := range t.topicsOf(f) {
		if err := t.createPair(s, witnesses); err != nil {
			return err
		}
	}
	return nil
}

// createPair creates a side topic, and then the topic whose name collides with it, if any.
// The system may refuse one of the two.
func (t *task) createPair(s *adminTopic, witnesses []systems.Node) error {
	err := t.createTopic(s, witnesses)
	if s.partner == nil || err != nil && !errors.Is(err, systems.ErrRefused) {
		return err
	}
	if second := t.createTopic(s.partner, witnesses); err != nil || !errors.Is(second, systems.ErrRefused) {
		return second
	}
	return nil
}

// createTopic creates a side topic unless it exists, checks that it has only its own
// messages, and leaves some unread.
func (t *task) createTopic(s *adminTopic, witnesses []systems.Node) error {
	if s.state == present {
		return t.publish(s)
	}
	before := s.state
	s.state = uncertain
	err := t.perform(call{
		name: history.CallCreateTopic, topic: s.name, refusable: true,
		request: func(ctx context.Context, n systems.Node) error { return t.topicAdmin().CreateTopic(ctx, n, s.name) },
		pending: func(ctx context.Context) string { return t.disagreement(ctx, witnesses, s.name, true, false) },
	})
	if errors.Is(err, systems.ErrRefused) {
		s.state = before
	}
	if err != nil {
		return err
	}
	s.state = present
	for _, step := range []func(*adminTopic) error{t.publish, t.read, t.publish} {
		if err := step(s); err != nil {
			return err
		}
	}
	return nil
}

// deleteTopics deletes the side topics of f while they hold unread messages. It first creates
// those that do not exist.
func (t *task) deleteTopics(f faults.Fault, witnesses []systems.Node) error {
	for _, s := range t.topicsOf(f) {
		if s.state != present {
			if err := t.createPair(s, witnesses); err != nil {
				return err
			}
		}
		if s.state != present { // the system kept the partner, and refused this topic
			s = s.partner
		}
		if !s.unread {
			if err := t.publish(s); err != nil {
				return err
			}
		}
		if s.state = uncertain; s.partner != nil {
			s.hasTurn, s.partner.hasTurn = false, true
		}
		err := t.perform(call{
			name: history.CallDeleteTopic, topic: s.name,
			request: func(ctx context.Context, n systems.Node) error { return t.topicAdmin().DeleteTopic(ctx, n, s.name) },
			pending: func(ctx context.Context) string { return t.disagreement(ctx, witnesses, s.name, false, false) },
		})
		if err != nil {
			return err
		}
		s.state = deleted
		clear(s.found)
	}
	return nil
}

// disagreement returns "" if the nodes agree that a topic exists, or that it does not.
// Otherwise it describes a node that does not agree. Unless strict is set, a node that cannot
// be asked is ignored.
func (t *task) disagreement(ctx context.Context, nodes []systems.Node, topic string, exists, strict bool) string {
	for _, n := range nodes {
		switch listed, err := t.topicAdmin().ListTopics(ctx, n); {
		case err != nil && strict:
			return fmt.Sprintf("%s does not answer with its topics: %v", n.Name, err)
		case err != nil, slices.Contains(listed, topic) == exists:
		case exists:
			return n.Name + " does not list the topic"
		default:
			return n.Name + " still lists the topic"
		}
	}
	return ""
}

// publish publishes a batch of messages whose bodies are unique within the run.
func (t *task) publish(s *adminTopic) error {
	var bodies []string
	for range topicBatch {
		t.topicMessages++
		bodies = append(bodies, fmt.Sprintf("side-message-%d", t.topicMessages))
	}
	t.noteMessages(history.NoteAdminSent, s, bodies)
	err := t.perform(call{name: history.CallPublish, topic: s.name, request: func(ctx context.Context, n systems.Node) error {
		return t.topicAdmin().PublishTo(ctx, n, s.name, bodies)
	}})
	if err == nil {
		s.unread = true
		t.noteMessages(history.NoteAdminStored, s, bodies)
	}
	return err
}

// read reads a side topic to its end, and records the messages that are new.
func (t *task) read(s *adminTopic) error {
	s.unread = false
	return t.perform(call{name: history.CallRead, topic: s.name, request: func(ctx context.Context, n systems.Node) error {
		bodies, err := t.topicAdmin().ReadTopic(ctx, n, s.name)
		var fresh []string
		for _, body := range bodies {
			if !s.found[body] {
				s.found[body], fresh = true, append(fresh, body)
			}
		}
		t.noteMessages(history.NoteAdminFound, s, fresh)
		return err
	}})
}

// noteMessages writes a note for each message, even if the task has been abandoned.
func (t *task) noteMessages(what string, s *adminTopic, bodies []string) {
	t.post(func() {
		for _, body := range bodies {
			t.check(t.history.note(history.Event{Ev: history.Note, What: what, Topic: s.name, Text: body}))
		}
	})
}

// auditTopic checks that all the nodes agree on whether a side topic exists, and reads it
// if it does.
func (t *task) auditTopic(s *adminTopic, nodes []systems.Node) error {
	if s.state != present && s.state != deleted {
		return nil
	}
	name := history.CallCheckDeleted
	if s.state == present {
		name = history.CallCheckExists
	}
	err := t.perform(call{name: name, topic: s.name, request: func(ctx context.Context, _ systems.Node) error {
		if why := t.disagreement(ctx, nodes, s.name, s.state == present, true); why != "" {
			return finding(why)
		}
		return nil
	}})
	if err != nil || s.state == deleted {
		return err
	}
	return t.read(s)
}
