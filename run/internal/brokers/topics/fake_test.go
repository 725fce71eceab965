package topics

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"

	"pestle/internal/sidetopic"
	"pestle/systems"
)

// The defects that the cluster can have.
const (
	discardsAfterFilterChange = "a follower discards messages after a filter change"
	losesOnGrowth             = "a change of the replica count loses the messages"
	forgetsFinishes           = "a consumer's new leader forgets the finishes"
	skipsAfterRecreation      = "a new consumer starts at the end"
	ignoresRemovals           = "a removal has no effect"
	keepsDeletedTopic         = "a deleted topic keeps its messages"
	stallsAfterReassignment   = "a reassignment stops the topic"
	reusesPositions           = "an election reuses a position"
	inventsMessages           = "an election adds a message"
)

// cluster is a system of three replicas with limits retention. While it is flaky, it executes some
// calls without answering them.
type cluster struct {
	defect string

	mu     sync.Mutex
	flaky  bool
	calls  int
	topics map[string]*storedTopic
}

type storedTopic struct {
	last      int64
	messages  map[int64]storedMessage
	finished  map[string]map[int64]bool // by consumer
	discards  bool
	isStalled bool
}

type storedMessage struct {
	lane, body string
	discarded  bool // the last replica lacks it
}

var errNoAnswer = errors.New("no answer")

func (*cluster) TopicRules(systems.SideTopic) []string { return nil }
func (*cluster) LanesIn(string) []string               { return sidetopic.Lanes() }

func (c *cluster) OpenTopic(_ context.Context, _ systems.Node, t systems.SideTopic) (systems.TopicSession, error) {
	return session{c, t.Name}, nil
}

func (c *cluster) setFlaky(flaky bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.flaky = flaky
}

func (c *cluster) ReadReplicas(_ context.Context, members []systems.Node, name string, _ []string) (list []systems.ReplicaContent, err error) {
	err = session{c, name}.with(func(t *storedTopic) error {
		for i, n := range members {
			content := systems.ReplicaContent{Node: n.Name}
			for _, position := range slices.Sorted(maps.Keys(t.messages)) {
				if m := t.messages[position]; !m.discarded || i < len(members)-1 {
					content.Messages = append(content.Messages, systems.StoredMessage{Body: m.body, Position: "0/" + strconv.FormatInt(position, 10)})
				}
			}
			list = append(list, content)
		}
		return nil
	})
	return list, err
}

type session struct {
	*cluster
	name string
}

func (session) Close() {}

// call runs a call, and may lose its answer.
func (s session) call(do func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls++
	err := do()
	if err == nil && s.flaky && s.calls%9 == 0 {
		return errNoAnswer
	}
	return err
}

func (s session) with(do func(*storedTopic) error) error {
	return s.call(func() error {
		if t := s.topics[s.name]; t != nil && !t.isStalled {
			return do(t)
		}
		return systems.ErrRefused
	})
}

func (s session) Send(_ context.Context, lane, body string) (position int64, err error) {
	err = s.with(func(t *storedTopic) error {
		t.last++
		position = t.last
		t.messages[position] = storedMessage{lane, body, t.discards}
		return nil
	})
	return position, err
}

func (t *storedTopic) backlog(lane string) []int64 {
	isOther := func(position int64) bool { return t.messages[position].lane != lane || t.finished[lane][position] }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.messages)), isOther)
}

func (s session) Receive(_ context.Context, lane string, most int) (list []systems.TopicDelivery, err error) {
	err = s.with(func(t *storedTopic) error {
		backlog := t.backlog(lane)
		for _, position := range backlog[:min(most, len(backlog))] {
			finish := func(context.Context) error {
				return s.with(func(t *storedTopic) error {
					t.finished[lane][position] = true
					return nil
				})
			}
			list = append(list, systems.TopicDelivery{Body: t.messages[position].body, Position: position, Finish: finish})
		}
		return nil
	})
	return list, err
}

func (s session) Backlog(_ context.Context, lane string) (n int64, err error) {
	err = s.with(func(t *storedTopic) error {
		n = int64(len(t.backlog(lane)))
		return nil
	})
	return n, err
}

func (s session) Request(_ context.Context, r systems.TopicRequest) error {
	switch r.Name {
	case sidetopic.CreateTopic:
		return s.call(s.create)
	case sidetopic.DeleteTopic:
		return s.call(s.delete)
	}
	return s.with(func(t *storedTopic) error {
		t.apply(r, s.defect)
		return nil
	})
}

func (s session) create() error {
	if s.topics[s.name] == nil {
		s.topics[s.name] = &storedTopic{messages: map[int64]storedMessage{}, finished: map[string]map[int64]bool{}}
	}
	return nil
}

func (s session) delete() error {
	if s.topics[s.name] == nil {
		return systems.ErrAbsent
	}
	if s.defect != keepsDeletedTopic {
		delete(s.topics, s.name)
	}
	return nil
}

func (t *storedTopic) apply(r systems.TopicRequest, defect string) {
	switch r.Name {
	case sidetopic.CreateConsumer:
		t.finished[r.Lane] = map[int64]bool{}
		for _, position := range t.backlog(r.Lane) {
			t.finished[r.Lane][position] = defect == skipsAfterRecreation
		}
	case sidetopic.DeleteMessage, sidetopic.Trim:
		maps.DeleteFunc(t.messages, func(position int64, m storedMessage) bool {
			isNamed := r.Name == sidetopic.DeleteMessage && position == r.Position || r.Name == sidetopic.Trim && m.lane == r.Lane && position < r.Position
			return isNamed && defect != ignoresRemovals
		})
	case sidetopic.ChangeFilter:
		t.discards = defect == discardsAfterFilterChange
	case sidetopic.Reassign:
		t.isStalled = defect == stallsAfterReassignment
	default:
		t.misbehave(r, defect)
	}
}

func (t *storedTopic) misbehave(r systems.TopicRequest, defect string) {
	switch {
	case r.Name == sidetopic.Scale && defect == losesOnGrowth:
		clear(t.messages)
	case r.Name == sidetopic.ElectConsumer && defect == forgetsFinishes:
		clear(t.finished[r.Lane])
	case r.Name == sidetopic.Elect && defect == reusesPositions:
		t.last = 0
	case r.Name == sidetopic.Elect && defect == inventsMessages:
		t.last++
		t.messages[t.last] = storedMessage{lane: sidetopic.LaneUnread, body: "\xff\n"}
	}
}
