package model

import (
	"fmt"
	"slices"

	"pestle/history/queue"
)

// request is a call with the span in which it takes effect.
type request struct {
	*call
	effect
}

func (r *request) isRefused() bool { return r.result.Outcome == queue.Refused }

func (r *request) String() string {
	name := r.Topic
	if r.Channel != "" {
		name += "/" + r.Channel
	}
	return fmt.Sprintf("request %d (%s of %s)", r.N, r.Op, name)
}

// topic is everything that happened under one topic name, over all deletions.
type topic struct {
	*judge
	name     string
	requests []*request
	// channels starts with one without a name, which holds the messages that wait for the topic's
	// first channel.
	channels table[string, channel]

	exists, paused register[bool]
	retention      register[queue.Retention]
	deduplication  register[deduplication]
	pauses         periods // when it may have been paused

	deletions, empties []effect
	sizings            []*request // those that give a number of partitions
	seeks              []*request
	removals           map[uint64][]effect   // by position
	publishes          map[string][]*request // those that were not refused, by idempotency key

	byPos   map[uint64]*storedCopy
	delayed []*storedCopy  // by the earliest time at which they are due
	copies  []*storedCopy  // by the earliest time at which they were stored
	numbers map[uint64]int // for the partition part of a position, the partition's number plus 1
	// From these times on, the topic may store dead letters or redriven copies that no client sees.
	lettersFrom, redrivenFrom int64
}

type deduplication struct {
	window  int64
	maxKeys int
}

// channel is everything that happened under one channel name.
type channel struct {
	*judge
	topic *topic
	name  string

	exists, paused register[bool]
	policy         register[queue.Policy] // the zero value is no policy
	redrive        register[*request]     // nil if none is running
	selfPauses     periods                // when it may have been paused because of dead letters

	deletions, empties []effect // the deletions include those of the topic
	seeks              []*request

	disturbances periods // those of the cluster that reach it

	connections []*connection
	blind       []blindSpot
	tracks      []*track
	leases      []*lease // by time
}

func (ch *channel) String() string {
	if ch.name == "" {
		return ch.topic.name
	}
	return ch.topic.name + "/" + ch.name
}

func (j *judge) topicNamed(name string) *topic {
	return j.topics.get(name, func() *topic {
		t := &topic{
			judge: j, name: name, lettersFrom: never, redrivenFrom: never, removals: map[uint64][]effect{},
			publishes: map[string][]*request{}, byPos: map[uint64]*storedCopy{}, numbers: map[uint64]int{},
		}
		t.channelNamed("")
		return t
	})
}

func (t *topic) channelNamed(name string) *channel {
	return t.channels.get(name, func() *channel { return &channel{judge: t.judge, topic: t, name: name, disturbances: t.disturbances} })
}

func (t *topic) namedChannels() []*channel { return t.channels.all[1:] }

func (t *topic) isAudited() bool { return slices.Contains(t.audited, t.name) }

// addRequest records what a request may have changed.
func (j *judge) addRequest(c *call) {
	r := &request{c, effect{span{c.sentAt, c.answeredAt}, c.result.Outcome == queue.OK}}
	if !r.sure && !r.isRefused() {
		r.to = j.settledBy(j.settledBy(r.to)) // it may need several entries
	}
	t := j.topicNamed(r.Topic)
	ch := t.channelNamed(r.Channel)
	t.requests = append(t.requests, r)
	switch {
	case r.Invalid:
	case r.Op == queue.Publish:
		t.addPublish(r)
	case r.isRefused():
	case r.Channel == "":
		t.apply(r)
	default:
		ch.apply(r)
	}
}

func (t *topic) addPublish(r *request) {
	// A publish may create its topic and then be refused. A node that lags may still store it in a
	// topic that is being deleted.
	t.exists.set(effect{span: span{r.from, t.settledBy(r.to)}}, true)
	if r.isRefused() {
		return
	}
	if r.IdempotencyKey != "" {
		t.publishes[r.IdempotencyKey] = append(t.publishes[r.IdempotencyKey], r)
	}
	for n := r.First; n < r.First+r.Count; n++ {
		m := t.messages.get(n, func() *message { return &message{number: n, home: t, sent: r.Request} })
		m.tries = append(m.tries, r)
	}
}

func (t *topic) apply(r *request) {
	switch r.Op {
	case queue.CreateTopic, queue.GrowTopic:
		if t.exists.set(r.effect, true); r.Partitions > 0 {
			t.sizings = append(t.sizings, r)
		}
	case queue.DeleteTopic:
		t.deletions = append(t.deletions, r.effect)
	case queue.EmptyTopic:
		t.empties = append(t.empties, r.effect)
	case queue.PauseTopic, queue.ResumeTopic:
		t.paused.set(r.effect, r.Op == queue.PauseTopic)
	case queue.SetRetention:
		t.retention.set(r.effect, valueOf(r.Retention))
	case queue.SetDeduplication:
		t.deduplication.set(r.effect, deduplication{r.Window, r.MaxKeys})
	case queue.CancelMessage, queue.DeleteMessage:
		t.UsesRemoval = true
		if t.removals[r.Pos] = append(t.removals[r.Pos], r.effect); r.sure {
			t.Removed++
		}
	}
}

func (ch *channel) apply(r *request) {
	t := ch.topic
	switch r.Op {
	case queue.CreateChannel:
		if ch.exists.set(r.effect, true); r.To.Kind != "" {
			t.seeks = append(t.seeks, r)
		}
	case queue.Seek:
		t.seeks = append(t.seeks, r)
	case queue.DeleteChannel:
		ch.deletions = append(ch.deletions, r.effect)
	case queue.EmptyChannel:
		ch.empties = append(ch.empties, r.effect)
	case queue.PauseChannel, queue.ResumeChannel:
		ch.paused.set(r.effect, r.Op == queue.PauseChannel)
	case queue.SetPolicy:
		p := valueOf(r.Policy)
		if ch.policy.set(r.effect, p); p.DeadLetterTopic != "" {
			dead := ch.topicNamed(p.DeadLetterTopic)
			dead.lettersFrom = min(dead.lettersFrom, r.from)
		}
	case queue.Redrive:
		ch.redrive.set(r.effect, r)
		t.redrivenFrom = min(t.redrivenFrom, r.from)
	case queue.CancelRedrive:
		ch.redrive.set(effect{span{r.from, ch.settledBy(r.to)}, r.sure}, nil)
	}
}

func valueOf[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// seal ends the recording of changes.
func (t *topic) seal() {
	t.exists.set(effect{span: span{t.lettersFrom, never}}, true)
	t.exists.seal(t.deletions)
	t.paused.seal(t.deletions)
	t.retention.seal(t.deletions)
	t.deduplication.seal(t.deletions)
	t.pauses = merge(t.paused.whenMay(isSet), 0, 0)
	for _, ch := range t.channels.all {
		ch.deletions = append(ch.deletions, t.deletions...)
		ch.findDisturbances()
		ch.exists.seal(ch.deletions)
		ch.paused.seal(ch.deletions)
		ch.policy.seal(ch.deletions)
		ch.redrive.seal(ch.deletions)
	}
	t.sortOutStarts()
}

// partitions returns the least and the greatest number of partitions that the topic may have had
// in an interval.
func (t *topic) partitions(from, to int64) (least, most int) {
	least, most = 1, 1
	for _, r := range t.sizings {
		if r.from <= to && firstCertain(r.to, t.deletions) >= from {
			most = max(most, r.Partitions)
		}
		if r.sure && r.to <= from && firstPossible(r.from, t.deletions) > to {
			least = max(least, r.Partitions)
		}
	}
	return least, max(least, most)
}
