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
	if !w.Recovered || body == nil {
		return
	}
	if w.entrySize == 0 || len(body) < w.Config.Thresholds.Shared()/borrowedShare {
		w.Cache.Add(l, m.Offset, bytes.Clone(body), w.durable)
		return
	}
	if w.entry == nil {
		w.entry = &index.Lender{Size: int64(w.entrySize)}
	}
	w.Cache.Borrow(l, m.Offset, body, w.entry, w.durable)
}

// The cache refers to a body in its log entry, instead of copying it, if the body has at least
// 1/borrowedShare of Thresholds.SharedBytes.
const borrowedShare = 16

// BeginEntry says that the bodies that Keep gets until EndEntry lie in one log entry, which never
// changes and occupies size bytes.
func (w *Writer) BeginEntry(size int) { w.entrySize = size }

// EndEntry ends what BeginEntry began.
func (w *Writer) EndEntry() {
	w.entrySize = 0
	w.entry = nil
}

// OwnBody returns the cached body of a message, or nil. Unlike index.Message.Body, the result keeps
// no log entry in memory, so a slow consumer may hold it.
func (w *Writer) OwnBody(l *index.Index, offset uint64) []byte {
	return w.Cache.Own(l, offset, w.durable)
}

// ReadBody reads a message whose index entry is in memory. The callback gets nil if the read fails or returns
// other bytes, as it may after the message has been moved. Otherwise the body is valid during the call.
func (w *Writer) ReadBody(m index.Message, fx *step.Effects, then func(body []byte)) {
	w.read(m.Where, int64(m.Size), fx, func(ev step.Event, _ *step.Effects) {
		if ev.Failed || !m.Matches(ev.Data) {
			ev.Data = nil
		}
		then(ev.Data)
	})
}

// Forget implements state.Keeper. It removes the offsets in [lo, hi) from an index, evicts
// their cached bodies and lowers the live counts of their files. A Hold may keep the messages.
func (w *Writer) Forget(l *index.Index, lo, hi uint64) {
	for _, h := range w.holds {
		h.take(l, lo, hi)
	}
	l.Forget(lo, hi, &w.Cache, w.Use)
}

// Replace stores m in the index in place of the message at the same offset. The body is not
// cached.
func (w *Writer) Replace(l *index.Index, m index.Message) {
	l.Forget(m.Offset, m.Offset+1, &w.Cache, w.Use)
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
