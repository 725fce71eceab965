// Package failover follows the clients through the outage of a broker, and says which of them the other
// brokers have served. The run ends the outage on that evidence, and the checker judges it. The package knows
// no deadline.
//
//	w := failover.New(began, []string{"producer-1"}, []string{"ordered"})
//	w.Observe(&event) // for each line of the history
//	if w.ServesProducers() && w.ServesChannel("ordered") {
//		restart()
//	}
//
// One ack or delivery proves little, because a broker may hold only some partitions of a topic. So a
// producer is served once Streak of its new messages in a row are acknowledged, and a channel once it has
// delivered those of every producer. The lines of one process must arrive in order, but a delivery may
// arrive before its send.
//
//det:ring0
package failover

import (
	"slices"
	"strings"

	"pestle/history"
)

// Streak is the number of messages in a row that must be acknowledged. If a third of the partitions is away,
// that happens by chance to one message in 400,000.
const Streak = 32

// Watch is the state of one outage. A nil Watch ignores events.
type Watch struct {
	began     int64
	producers []producer
	channels  []channel
	byID      map[string]*message
}

type producer struct {
	name     string
	sent     []*message // its new messages, in the order of their first sends
	servedAt int64      // 0 until it has a streak
}

type channel struct {
	name    string
	owed    int   // the number of messages of the streaks that it has not delivered
	movedAt int64 // when it last delivered one of those, or an earlier message
}

type message struct {
	place     int // in producer.sent, plus 1; 0 if it is not there
	acked     bool
	optional  bool // it is deferred, or its producer has aborted it
	inStreak  bool
	afterward bool   // it was first sent after its producer's streak
	delivered []bool // by channel
}

// New returns the Watch of an outage that began at a time in ns.
func New(began int64, producers, channels []string) *Watch {
	w := &Watch{began: began, byID: map[string]*message{}}
	for _, name := range producers {
		w.producers = append(w.producers, producer{name: name})
	}
	for _, name := range channels {
		w.channels = append(w.channels, channel{name: name})
	}
	return w
}

// Observe records a line of the history.
func (w *Watch) Observe(e *history.Event) {
	if w == nil || e.T < w.began {
		return
	}
	if e.Ev == history.Consume {
		w.deliver(e)
		return
	}
	p := w.producer(e.Src)
	switch {
	case p == nil:
	case e.Ev == history.Attempt && e.Try <= 1:
		w.send(p, e)
	case e.Ev == history.Ack || e.IsAbort():
		w.answer(p, e)
	}
}

func (w *Watch) producer(name string) *producer {
	i := slices.IndexFunc(w.producers, func(p producer) bool { return p.name == name })
	if i < 0 {
		return nil
	}
	return &w.producers[i]
}

func (w *Watch) channelIndex(name string) int {
	return slices.IndexFunc(w.channels, func(c channel) bool { return c.name == name })
}

func (w *Watch) message(id string) *message {
	m := w.byID[id]
	if m == nil {
		m = &message{delivered: make([]bool, len(w.channels))}
		w.byID[strings.Clone(id)] = m
	}
	return m
}

func (w *Watch) send(p *producer, e *history.Event) {
	m := w.message(e.ID)
	if p.servedAt != 0 {
		m.afterward = true
		return
	}
	p.sent = append(p.sent, m)
	m.place, m.optional = len(p.sent), e.Defer > 0
}

func (w *Watch) answer(p *producer, e *history.Event) {
	m := w.byID[e.ID]
	if m == nil || m.place == 0 || m.place > len(p.sent) {
		return
	}
	m.acked, m.optional = true, m.optional || e.IsAbort()
	first, end := m.place-1, m.place
	for first > 0 && p.sent[first-1].acked {
		first--
	}
	for end < len(p.sent) && p.sent[end].acked {
		end++
	}
	if end-first >= Streak {
		w.owe(p.sent[first : first+Streak])
		p.servedAt, p.sent = e.T, nil
	}
}

// owe makes the channels owe the messages of a streak.
func (w *Watch) owe(streak []*message) {
	for _, m := range streak {
		m.inStreak = !m.optional
		for i, delivered := range m.delivered {
			if m.inStreak && !delivered {
				w.channels[i].owed++
			}
		}
	}
}

func (w *Watch) deliver(e *history.Event) {
	i := w.channelIndex(e.Channel)
	if i < 0 {
		return
	}
	m, c := w.message(e.ID), &w.channels[i]
	if m.delivered[i] || m.afterward {
		return
	}
	m.delivered[i], c.movedAt = true, max(c.movedAt, e.T)
	if m.inStreak {
		c.owed--
	}
}

// Began returns the time that New was given.
func (w *Watch) Began() int64 { return w.began }

// ServesProducer reports whether a producer has had its streak.
func (w *Watch) ServesProducer(name string) bool { return w.producer(name).servedAt != 0 }

// ServesProducers reports whether all have.
func (w *Watch) ServesProducers() bool {
	return !slices.ContainsFunc(w.producers, func(p producer) bool { return p.servedAt == 0 })
}

// ServesChannel reports whether a channel has delivered the streaks of all producers.
func (w *Watch) ServesChannel(name string) bool {
	return w.ServesProducers() && w.channels[w.channelIndex(name)].owed == 0
}

// WaitsSince returns the time from which a channel's bound of the given length counts. Half of the bound is
// left after the last streak, and after each step through a backlog.
func (w *Watch) WaitsSince(name string, bound int64) int64 {
	moved := w.channels[w.channelIndex(name)].movedAt
	for _, p := range w.producers {
		moved = max(moved, p.servedAt)
	}
	return max(w.began, moved-bound/2)
}
