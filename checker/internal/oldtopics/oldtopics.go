// Package oldtopics checks the side topics in a history of release 0.3.0. That release wrote notes (see
// history.NoteSideChannel) without the requests, delays and limits that the reference model needs.
// The checks learn of faults only through a Run, and report only to Findings.
package oldtopics

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
	"pestle/internal/runnote"
)

// Checks holds the state of the side topics, and the check of each property.
type Checks struct {
	topics map[string]*sideTopic

	conservation conservation
	spacing      retrySpacing
	keyOrder     orderByKey
	owners       oneOwner
	multicast    multicastCompleteness
	replay       replayCompleteness
	gone         staysGone
}

// New returns the checks for one history.
func New(r Run, causes Causes, findings func(Property) Findings) *Checks {
	shared := &run{r, causes}
	s := &Checks{}
	s.conservation.check = check{findings(Conservation), shared}
	s.spacing.check = check{findings(RetrySpacing), shared}
	s.keyOrder.check = check{findings(OrderByKey), shared}
	s.owners.check = check{findings(OneOwner), shared}
	s.multicast.check = check{findings(MulticastCompleteness), shared}
	s.replay.check = check{findings(ReplayCompleteness), shared}
	s.gone.check = check{findings(StaysGone), shared}
	return s
}

// Used reports whether the history has such a side topic.
func (s *Checks) Used() bool { return len(s.topics) > 0 }

type sideTopic struct {
	name     string
	channels map[string]*sideChannel
	byID     map[string]*sideMessage
	messages []*sideMessage // in the order in which they were sent
	keys     map[string]*sideKey
}

// sideMessage is what all channels share about a message. Its times are 0 until the event
// has happened.
type sideMessage struct {
	id                 string
	key                *sideKey // nil if the message has no key
	earlier            int      // the number of messages in key.acked when this one was sent
	sentAt, ackedAt    int64
	removing           bool // a request to remove the message was sent
	removedAt          int64
	deliveredSomewhere bool
}

type sideKey struct {
	name      string
	acked     []*sideMessage // in the order of their acks
	partition string         // "" until a message with the key is delivered
}

type sideChannel struct {
	topic                  *sideTopic
	name                   string
	settings               map[string]int64
	requestedAt, createdAt int64
	first                  bool                     // the topic had no channel before, so this one also gets the earlier messages
	deliveries             map[string]*sideDelivery // by message ID

	changedAt  int64                // when a consumer last joined or left
	consumers  map[string]*consumer // by name
	partitions map[string]*ownership
	reached    map[string]int // for each key, the index in acked of the first message that is owed and was not delivered
	counted    bool
	redriven   bool

	seekingAt, requestedSeek int64 // when the first and the latest seek were requested
	replayFrom, soughtAt     int64 // when the latest confirmed seek was requested and confirmed
	retention                int64
	seeks                    int // the number of seeks that were requested
}

func (ch *sideChannel) String() string { return ch.topic.name + "/" + ch.name }

// owes reports whether the channel must account for a message.
func (ch *sideChannel) owes(m *sideMessage) bool {
	return m.ackedAt != 0 && !m.removing && (ch.first || m.sentAt >= ch.createdAt)
}

// sideDelivery is the state of one message on one channel.
type sideDelivery struct {
	pos        string // position of the latest delivery; a redrive changes it
	positions  []string
	consumer   *consumer          // the consumer of the latest delivery
	overtaken  *finding.Violation // a later message with its key was delivered while this one was unfinished
	consumedAt int64              // time of the latest delivery
	failedAt   int64              // when a consumer failed the latest delivery, or 0
	ignored    bool               // that failure is a timeout
	failures   int64              // failures of all copies, including those that the target may have missed
	counted    int64              // failures at pos that the target has certainly counted
	finished   bool
	// finishedFrom and finishedAt are the times of the delivery and the FIN of the last finish.
	finishedFrom, finishedAt int64
	dead                     bool
	replays                  int // returns after a finish that a seek explains
}

// consumer is one consumer of a channel.
type consumer struct {
	changes []int64 // the times at which it joined or left, in order
}

func (c *consumer) changedBetween(from, to int64) bool {
	i, _ := slices.BinarySearch(c.changes, from)
	return i < len(c.changes) && c.changes[i] <= to
}

// consumer returns the consumer that an event names.
func (ch *sideChannel) consumer(e *history.Event) *consumer {
	if ch.consumers[e.Consumer] == nil {
		ch.consumers[e.Consumer] = &consumer{}
	}
	return ch.consumers[e.Consumer]
}

func (ch *sideChannel) delivery(m *sideMessage) *sideDelivery {
	d := ch.deliveries[m.id]
	if d == nil {
		d = &sideDelivery{}
		ch.deliveries[m.id] = d
	}
	return d
}

// Note handles a note about a side topic.
func (s *Checks) Note(e *history.Event) error {
	if e.What == history.NoteSideChannel {
		return s.addChannel(e)
	}
	t := s.topics[e.Topic]
	if t == nil {
		return fmt.Errorf("the side topic %q has no channel yet", e.Topic)
	}
	m := t.byID[e.ID]
	switch e.What {
	case history.NoteSideSent:
		if m != nil {
			return fmt.Errorf("the message was already sent")
		}
		t.send(e)
		return nil
	case history.NoteSideAcked, history.NoteSideRemoving, history.NoteSideRemoved:
		if m == nil {
			return fmt.Errorf("the message was never sent")
		}
		m.record(e)
		s.gone.record(e)
		return nil
	}
	ch := t.channels[e.Channel]
	if ch == nil {
		return fmt.Errorf("the side topic %s has no channel %q", t.name, e.Channel)
	}
	s.channelNote(ch, m, e)
	return nil
}

func (s *Checks) addChannel(e *history.Event) error {
	n := runnote.Read[runnote.SideChannel](e)
	ch := &sideChannel{
		name: e.Channel, settings: map[string]int64{}, requestedAt: e.T - n.Took, createdAt: e.T,
		deliveries: map[string]*sideDelivery{}, partitions: map[string]*ownership{},
		consumers: map[string]*consumer{}, reached: map[string]int{},
	}
	for pair := range strings.FieldsSeq(n.Settings) {
		name, text, _ := strings.Cut(pair, "=")
		value, err := strconv.ParseInt(text, 10, 64)
		if err != nil || value < 0 {
			return fmt.Errorf("the setting %q must have the form name=number", pair)
		}
		ch.settings[name] = value
	}
	if s.topics == nil {
		s.topics = map[string]*sideTopic{}
	}
	if ch.first = s.topics[e.Topic] == nil; ch.first {
		s.topics[e.Topic] = &sideTopic{name: e.Topic, channels: map[string]*sideChannel{}, byID: map[string]*sideMessage{}, keys: map[string]*sideKey{}}
	}
	ch.topic = s.topics[e.Topic]
	ch.topic.channels[e.Channel] = ch
	s.conservation.all = append(s.conservation.all, ch)
	return nil
}

func (t *sideTopic) send(e *history.Event) {
	m := &sideMessage{id: e.ID, sentAt: e.T}
	if e.Text != "" {
		if t.keys[e.Text] == nil {
			t.keys[e.Text] = &sideKey{name: e.Text}
		}
		m.key = t.keys[e.Text]
		m.earlier = len(m.key.acked)
	}
	t.byID[e.ID], t.messages = m, append(t.messages, m)
}

func (m *sideMessage) record(e *history.Event) {
	switch e.What {
	case history.NoteSideAcked:
		if m.ackedAt = e.T; m.key != nil {
			m.key.acked = append(m.key.acked, m)
		}
	case history.NoteSideRemoving:
		m.removing = true
	case history.NoteSideRemoved:
		m.removing, m.removedAt = true, e.T
	}
}

// channelNote handles a note about a channel. The message is nil if the note names none, or
// one that was never sent.
func (s *Checks) channelNote(ch *sideChannel, m *sideMessage, e *history.Event) {
	switch e.What {
	case history.NoteSideJoined, history.NoteSideLeft:
		ch.changedAt = e.T
		by := ch.consumer(e)
		by.changes = append(by.changes, e.T)
		s.owners.left(ch, e)
	case history.NoteSideRedrive:
		ch.redriven = true
	case history.NoteSideSeeking:
		s.replay.used = true
		ch.seeks++
		ch.seekingAt, ch.requestedSeek = cmp.Or(ch.seekingAt, e.T), e.T
	case history.NoteSideSought:
		if ch.seekingAt != 0 {
			ch.replayFrom, ch.soughtAt, ch.retention = ch.requestedSeek, e.T, runnote.Read[runnote.SideSought](e).Retention
		}
	case history.NoteSideCounted:
		missed := s.conservation.counted(ch, e)
		s.multicast.counted(ch, missed, e)
		s.replay.counted(ch, e)
	case history.NoteSideConsumed, history.NoteSideDead:
		switch {
		case m == nil:
			s.conservation.Add(finding.New(e, model.NeverSent, "%s holds the message %q, which was never sent to its topic", ch, e.ID))
		case e.What == history.NoteSideDead:
			s.conservation.dead(ch, m, e)
			s.spacing.dead(ch, m, e)
		default:
			s.consumed(ch, m, e)
		}
	case history.NoteSideFinished, history.NoteSideRequeued, history.NoteSideIgnored:
		if d := ch.deliveries[e.ID]; d != nil {
			s.owners.answered(ch, e)
			d.answered(e)
		}
	}
}

func (s *Checks) consumed(ch *sideChannel, m *sideMessage, e *history.Event) {
	d := ch.delivery(m)
	s.conservation.consumed(ch, d, e)
	s.spacing.consumed(ch, d, e)
	s.keyOrder.consumed(ch, m, d, e)
	s.owners.consumed(ch, e)
	s.multicast.consumed(ch, m, d, e)
	s.gone.consumed(ch, m, e)
	m.deliveredSomewhere = true
	d.pos, d.consumer, d.consumedAt, d.failedAt = e.Pos, ch.consumer(e), e.T, 0
}

func (d *sideDelivery) answered(e *history.Event) {
	if e.What == history.NoteSideFinished {
		d.finished, d.finishedFrom, d.finishedAt = true, d.consumedAt, e.T
		return
	}
	if d.failures++; e.Pos == d.pos {
		d.failedAt, d.ignored = e.T, e.What == history.NoteSideIgnored
	}
}

// sidePartition returns the partition of a position on a side topic.
func sidePartition(pos string) string {
	partition, _, _ := strings.Cut(pos, ":")
	return partition
}
