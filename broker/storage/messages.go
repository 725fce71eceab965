package storage

import (
	"bytes"
	"fmt"
	"iter"

	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// soon is the delay, in ns, up to which a message is kept in memory for its delivery.
const soon = 10_000 * step.Millisecond

// Keep holds what a message of the replicated state needs here.
func (w *Writer) Keep(l *index.Index, m index.Message, body []byte) {
	w.Pin(m)
	if m.Due > m.LogTime+soon && m.Where.Before(w.durable) {
		return // it is read back when its time comes
	}
	if w.Recovered && body != nil {
		// It must not keep its entry in memory, nor the frame that brought it.
		w.Cache.Add(l, m.Offset, bytes.Clone(body), w.durable)
	}
}

// Forget takes the offsets from lo to below hi out of an index, and lets go of what their
// messages have here.
func (w *Writer) Forget(l *index.Index, lo, hi uint64) { l.Forget(lo, hi, &w.Cache, w.Use) }

// Replace lets m, without a body, take the place of the message at its offset.
func (w *Writer) Replace(l *index.Index, m index.Message) {
	w.Forget(l, m.Offset, m.Offset+1)
	l.Put(m)
	w.Pin(m)
}

// TakeOver makes messages that keep their files part of a partition, as far as it needs them
// and has none at their offsets. The others are forgotten; all are when it is nil.
func (w *Writer) TakeOver(p *state.Partition, l *index.Index) {
	forget := func(lo, hi uint64) { w.Forget(l, lo, hi) }
	if p.Unneeded(0, index.End, forget); p != nil {
		p.Messages.Spans(forget)
		p.Messages.Adopt(l)
	}
}

// Pin counts a message that keeps its file.
func (w *Writer) Pin(m index.Message) { w.Use(m.Where.File, 1, int64(m.Size)) }

// Use counts messages that keep a file, see index.Usage.
func (w *Writer) Use(file uint64, messages, bytes int64) {
	i := file - w.Files[0].Seq
	if i >= uint64(len(w.Files)) {
		panic(fmt.Sprintf("storage: a message is in journal file %d, which is gone", file))
	}
	f := w.Files[i]
	if f.Live += messages; f.Live < 0 {
		panic(fmt.Sprintf("storage: journal file %d holds %d messages", f.Seq, f.Live))
	}
	f.noted = false
	w.Needed += bytes + messages*indexCost
}

// Miscounted names a file that is kept for another number of messages than the indexes have
// in it, with those that are moving there, or says that moving waits for reads that nobody has
// asked for; empty: all is right.
func (w *Writer) Miscounted(indexes iter.Seq2[Key, *index.Index]) string {
	if w.compaction.reads > len(w.reads) {
		return fmt.Sprintf("the reads for messages that move: it waits for %d, and has asked for %d", w.compaction.reads, len(w.reads))
	}
	in := map[uint64]int64{}
	for _, l := range indexes {
		l.Tally(func(file uint64, messages, _ int64) { in[file] += messages })
	}
	for _, x := range w.compaction.written {
		in[x.Where.File]++
	}
	for _, f := range w.Files {
		if f.Live != in[f.Seq] {
			return fmt.Sprintf("journal file %d: it is kept for %d messages, and has %d", f.Seq, f.Live, in[f.Seq])
		}
	}
	return ""
}
