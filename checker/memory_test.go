package checker

import (
	"fmt"
	"testing"

	"pestle/history"
)

// load generates an endless healthy run. Each message is sent, acked, consumed and finished
// on both channels.
type load struct {
	seqs    map[string]uint64
	t       int64
	counter int
	events  []history.Event // reused buffer for the events that next returns
}

func newLoad() *load { return &load{seqs: map[string]uint64{}, t: 1e9} }

func (l *load) add(e history.Event) {
	l.seqs[e.Src]++
	l.t += 1e5
	e.Seq, e.T = l.seqs[e.Src], l.t
	l.events = append(l.events, e)
}

// next returns the events of one more message.
func (l *load) next() []history.Event {
	l.events = l.events[:0]
	l.counter++
	producer := "producer-1"
	if l.counter%2 == 0 {
		producer = "producer-2"
	}
	id := fmt.Sprintf("%s-%d", producer, (l.counter+1)/2)
	pos := fmt.Sprintf("00001%011x", l.counter)
	size, sum := content(id)
	l.add(history.Event{Src: producer, Ev: history.Attempt, ID: id, Try: 1, Topic: testTopic, Size: size, Sum: sum})
	l.add(history.Event{Src: producer, Ev: history.Ack, ID: id, Try: 1, Topic: testTopic})
	for _, consumer := range []string{"consumer-ordered-1", "consumer-shared-2"} {
		e := history.Event{Src: consumer, ID: id, Topic: testTopic, Channel: consumer[len("consumer-") : len(consumer)-2], Consumer: consumer, Pos: pos}
		consume, finish := e, e
		consume.Ev, consume.Attempts, consume.Size, consume.Sum = history.Consume, 1, size, sum
		finish.Ev = history.Finish
		l.add(consume)
		l.add(finish)
	}
	return l.events
}

// After a long healthy run, the checker keeps full state only for recently finished
// messages. It has reduced all others to compact summaries.
func TestFinishedMessagesAreCompacted(t *testing.T) {
	c, l := New(testConfig()), newLoad()
	const (
		messages = 20_000
		open     = (settleTime + 599_999) / 600_000 // a message takes six events
	)
	for range messages {
		for _, e := range l.next() {
			if err := c.Observe(&e); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got := len(c.run.producers[0].open) + len(c.run.producers[1].open); got != open || c.run.waiting.first != nil {
		t.Errorf("%d messages are open, want %d", got, int(open))
	}
	if blocks := len(c.run.producers[0].compacted); blocks != (messages-open)/2/blockSize+1 {
		t.Errorf("%d blocks of folded messages, want %d", blocks, int(messages-open)/2/blockSize+1)
	}
}

// BenchmarkObserve measures the cost per event of a healthy run. B/op includes the
// history's own strings, and the 24-byte summary that the checker keeps for each message
// (six events).
func BenchmarkObserve(b *testing.B) {
	c, l := New(testConfig()), newLoad()
	var events []history.Event
	for len(events) < b.N {
		events = append(events, l.next()...)
	}
	b.ReportAllocs()
	b.ResetTimer()
	for _, e := range events[:b.N] {
		if err := c.Observe(&e); err != nil {
			b.Fatal(err)
		}
	}
}
