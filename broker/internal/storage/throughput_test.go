package storage

import (
	"testing"

	"pestle/broker/step"
)

const (
	testTick  = 25 * step.Millisecond
	hangAfter = hangTicks * testTick
)

type pastSync struct{ bytes, took int64 }

// syncingAfter returns a Writer that has completed some syncs, and has just begun one of the given size.
func syncingAfter(past []pastSync, bytes int64) *Writer {
	w := &Writer{Loop: &step.Loop{}}
	w.Config.Tick = testTick
	begin := func(bytes int64) {
		w.syncing, w.syncStarted = w.Token(), w.Now.Mono
		w.throughput.written += bytes
		w.throughput.begin()
	}
	for _, x := range past {
		begin(x.bytes)
		w.Now.Mono += x.took
		w.throughput.end(w.Waits(), w.Hangs())
	}
	begin(bytes)
	return w
}

func TestSyncHangsOnceItsSizeNoLongerExplainsIt(t *testing.T) {
	const size, took = 16 * largeSync, maxTransfer / 16
	usual := pastSync{size, took}
	for _, x := range []struct {
		name      string
		past      []pastSync
		bytes     int64
		explained int64
	}{
		{"the first sync", nil, 8 * size, 0},
		{"a small sync", []pastSync{usual}, 1, 0},
		{"a large sync", []pastSync{usual}, 8 * size, 8 * took},
		{"a huge sync", []pastSync{usual}, 1000 * size, maxTransfer},
		{"after a slow small sync", []pastSync{usual, {100, hangAfter / 2}}, 8 * size, 8 * took},
		{"after a hung sync", []pastSync{usual, {size, 100 * hangAfter}}, 8 * size, 8 * took},
		{"after the disk has become faster", []pastSync{usual, {size, took / 4}}, 8 * size, 2 * took},
	} {
		t.Run(x.name, func(t *testing.T) {
			w := syncingAfter(x.past, x.bytes)
			w.Now.Mono += hangAfter + x.explained - testTick
			if w.Hangs() {
				t.Errorf("the disk counts as hung after %d ms", w.Waits()/step.Millisecond)
			}
			w.Now.Mono += 2 * testTick
			if !w.Hangs() {
				t.Errorf("the disk does not count as hung after %d ms", w.Waits()/step.Millisecond)
			}
		})
	}
}
