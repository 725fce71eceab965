package adapter

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Finished tracks the offset below which a log consumer has finished every message.
// Messages may finish out of order, but a log stores only this one committed offset.
type Finished struct {
	changed chan struct{}

	mu   sync.Mutex
	open []int64 // offsets that are delivered but not finished, ascending
	next int64   // offset after the last delivered message
}

// FinishedTo returns a tracker for a consumer that starts reading at offset.
func FinishedTo(offset int64) *Finished {
	return &Finished{next: offset, changed: make(chan struct{}, 1)}
}

// Begin records that the message at offset was delivered.
func (f *Finished) Begin(offset int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.open = append(f.open, offset)
	f.next = offset + 1
}

// Pass advances the tracker to offset, skipping entries that are not for consumers.
func (f *Finished) Pass(offset int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.next = offset
	f.notifyChanged()
}

// End records that the message at offset is finished.
func (f *Finished) End(offset int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.open = slices.DeleteFunc(f.open, func(o int64) bool { return o == offset })
	f.notifyChanged()
}

func (f *Finished) notifyChanged() {
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

// Position returns the first offset that is not finished.
func (f *Finished) Position() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.open) > 0 {
		return f.open[0]
	}
	return f.next
}

// Commit runs the write callback with the current Position whenever messages finish, and
// sleeps for the given pause between calls. It returns when the callback fails, or after a
// final call when ctx is done.
func (f *Finished) Commit(ctx context.Context, pause time.Duration, write func(position int64) error) {
	for last := false; !last; {
		select {
		case <-f.changed:
		case <-ctx.Done():
			last = true
		}
		if write(f.Position()) != nil {
			return
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}
