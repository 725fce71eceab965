package storage

import (
	"bytes"
	"fmt"

	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// maxCachedDelay is the longest publish delay, in ns, for which a message's body is cached
// until delivery.
const maxCachedDelay = 10_000 * step.Millisecond

// Keep implements state.Keeper. It counts a newly stored message as live in its journal
// file, and caches the body unless delivery is far in the future.
func (w *Writer) Keep(l *index.Index, m index.Message, body []byte) {
	w.Pin(m)
	if w.OnStore != nil {
		w.OnStore(m.Sum)
	}
	if m.Due > m.LogTime+maxCachedDelay && m.Where.Before(w.durable) {
		return // the body is read from the journal when the message is due
	}
	if w.Recovered && body != nil {
		// Clone the body, so that the cache does not retain the whole entry or network
		// frame.
		w.Cache.Add(l, m.Offset, bytes.Clone(body), w.durable)
	}
}

// Forget implements state.Keeper. It removes the offsets in [lo, hi) from an index, evicts
// their cached bodies and lowers the live counts of their files.
func (w *Writer) Forget(l *index.Index, lo, hi uint64) { l.Forget(lo, hi, &w.Cache, w.Use) }

// Replace stores m in the index in place of the message at the same offset. The body is not
// cached.
func (w *Writer) Replace(l *index.Index, m index.Message) {
	w.Forget(l, m.Offset, m.Offset+1)
	l.Put(m)
	w.Pin(m)
}

// TakeOver moves messages from l into a partition's index. They must already be counted as
// live. Messages that the partition does not need or already has are discarded, and all are
// discarded if p is nil.
func (w *Writer) TakeOver(p *state.Partition, l *index.Index) {
	forget := func(lo, hi uint64) { w.Forget(l, lo, hi) }
	if p.Unneeded(0, index.End, forget); p != nil {
		p.Messages.Spans(forget)
		p.Messages.Adopt(l)
	}
}

// Pin counts a message as live in its journal file, which prevents the file from being
// removed or recycled.
func (w *Writer) Pin(m index.Message) { w.Use(m.Where.File, 1, int64(m.Size)) }

// Use adjusts a file's count of live messages and the journal's live bytes. It is an
// index.Usage.
func (w *Writer) Use(file uint64, messages, bytes int64) {
	i := file - w.Files[0].Seq
	if i >= uint64(len(w.Files)) {
		panic(fmt.Sprintf("storage: a message refers to journal file %d, which was removed", file))
	}
	f := w.Files[i]
	if f.Live += messages; f.Live < 0 {
		panic(fmt.Sprintf("storage: journal file %d has a negative message count, %d", f.Seq, f.Live))
	}
	f.bytes += bytes
	f.noted = false
	w.Needed += bytes + messages*indexCost
}
