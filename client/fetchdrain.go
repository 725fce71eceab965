package client

import "time"

// This file decides which fetched messages a shutdown waits for.

// answerPoll is how often a shutdown looks whether the fetched messages are answered.
const answerPoll = 10 * time.Millisecond

// loan describes a message that Fetch has returned.
type loan struct {
	taker string // the ID of the goroutine, until that fetches again
	left  bool   // the taker waits for the shutdown, which therefore must not wait for the taker
}

// lend records the messages that go to the application. It needs the lock.
func (f *fetcher) lend(batch []*Delivery) {
	shared := &outputs{began: moments.Load()}
	for _, d := range batch {
		d.outputs = shared
		f.taken[d.lease] = &loan{}
	}
}

// noteTaken records a goroutine's latest batch.
func (f *fetcher) noteTaken(caller string, batch []*Delivery) {
	f.Lock()
	defer f.Unlock()
	for l, lent := range f.taken {
		if l.state > confirming {
			delete(f.taken, l)
		} else if lent.taker == caller {
			lent.taker = ""
		}
	}
	for _, d := range batch {
		if lent := f.taken[d.lease]; lent != nil {
			lent.taker = caller
		}
	}
}

// leaveLatest keeps a shutdown from waiting for the latest batch of the goroutine that waits for the shutdown.
func (f *fetcher) leaveLatest(caller string) {
	f.Lock()
	defer f.Unlock()
	for _, lent := range f.taken {
		if lent.taker == caller {
			lent.left = true
		}
	}
}

// countUnanswered counts the messages that the application may still answer.
func (f *fetcher) countUnanswered() (held int) {
	f.Lock()
	defer f.Unlock()
	for l, lent := range f.taken {
		if l.state <= confirming && !lent.left {
			held++
		}
	}
	return held
}

func (f *fetcher) drain() {
	cfg, began := &f.client.cfg, time.Now()
	held := f.countUnanswered()
	if held > 0 {
		cfg.Log.Warn("pestle: the shutdown waits for the answers to fetched messages",
			"count", held, "topic", f.topic, "channel", f.name, "timeout", cfg.ShutdownTimeout)
	}
	for held > 0 && time.Since(began) < cfg.ShutdownTimeout {
		time.Sleep(answerPoll)
		held = f.countUnanswered()
	}
	if f.client.open.Err() != nil {
		f.client.counters.abandoned.Add(int64(held))
	}
}
