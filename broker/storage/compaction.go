package storage

import (
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A live message prevents the removal of its journal file and of every later file. When
// most of the journal is garbage, compaction rewrites the oldest file's live messages at
// the end of the journal. It copies each body along with the metadata from its publish
// entry, which is removed with the old file. The index switches to the copy once the copy
// is durable.

const (
	moveFiles = 4         // compaction runs only if the journal has more files than this
	moveShare = 4         // compaction runs only if less than 1/moveShare of the journal is live
	moveMost  = 64        // most messages moved in one round
	moveBytes = 256 << 10 // most bytes moved in one round, unless a single message is larger
	indexCost = 64        // estimated overhead of a message in bytes, counted in Writer.Needed

	// Moving an unreadable message is retried once per new journal file. After moveTries
	// attempts and moveTimeout, the message is moved in its damaged state. Otherwise it
	// would keep every later file forever.
	moveTries   = 8
	moveTimeout = 900_000 * step.Millisecond
)

// needsCompaction reports whether the journal has many files and consists mostly of
// garbage.
func (w *Writer) needsCompaction() bool {
	return len(w.Files) > moveFiles && int64(len(w.Files)-1)*w.Config.FileSize > moveShare*w.Needed
}

// compaction moves messages out of the oldest journal file.
type compaction struct {
	file    uint64       // journal file that is being emptied, or 0 if the list of its messages must be rebuilt
	todo    []messageKey // messages in the oldest file that remain to be moved
	reads   int          // number of outstanding reads
	written []relocated  // messages whose copy is written but not durable yet
	stalled uint64       // file that was current when compaction stalled; it resumes in the next file

	unread uint64              // file that has an unreadable message
	since  int64               // monotonic time at which a message of the oldest file first failed to read
	tries  int                 // number of failed attempts to move the unreadable messages
	lost   map[messageKey]bool // messages that were moved without an intact body
}

// messageKey identifies a message by group, partition and offset.
type messageKey struct {
	group, partition uint32
	offset           uint64
}

// relocated is a message that compaction is moving.
type relocated struct {
	group, partition uint32
	index.Message    // its Where is the new position once the copy has been written
	from             journal.Position
	batch            uint64 // number of the batch that contains the copy
}

// Compact starts moving the next messages out of the oldest file, if the journal needs
// compaction and the previous round is durable.
func (w *Writer) Compact(fx *step.Effects) {
	v := &w.compaction
	w.finishMoves(fx)
	if v.reads > 0 || len(v.written) > 0 || w.Stopping != step.Serving || w.Quarantine != "" ||
		v.stalled == w.Current().Seq || !w.needsCompaction() || w.Files[0].Live == 0 {
		return
	}
	oldest := w.Files[0].Seq
	if v.file != oldest {
		v.file, v.todo = oldest, w.messagesIn(oldest)
	}
	found, size := 0, int64(0)
	for ; len(v.todo) > 0; v.todo = v.todo[1:] {
		at := v.todo[0]
		p := w.Group(at.group).Partition(at.partition)
		if p == nil {
			continue
		}
		m, stored := p.Messages.At(at.offset)
		if !stored || m.Where.File != oldest || m.Body == nil && !w.Readable(m.Where) {
			continue
		}
		if m.Unread != nil && found == 0 {
			w.loadPageForMove(m.Unread, fx)
			return
		}
		if m.Unread != nil || found == moveMost || found > 0 && size+int64(m.Size) > moveBytes {
			break
		}
		found, size = found+1, size+int64(m.Size)
		body := m.Body
		m.Body = nil
		x := relocated{group: at.group, partition: at.partition, Message: m, from: m.Where}
		if body != nil {
			w.move(x, body)
			continue
		}
		v.reads++
		w.read(m.Where, int64(m.Size), fx, func(ev step.Event, _ *step.Effects) { w.moveRead(x, ev) })
	}
	if found == 0 {
		w.stall() // the remaining messages belong to a snapshot or cannot be read
	}
}

// loadPageForMove reads the index page of the next message to move. If the page is
// unreadable, the oldest file is kept so that its bodies can be salvaged.
func (w *Writer) loadPageForMove(p *index.Page, fx *step.Effects) {
	w.compaction.reads++
	w.LoadPage(p, fx, func(*step.Effects) {
		if w.compaction.reads--; !p.IsLoaded() && w.Files[0].Seq == w.compaction.file {
			w.stall()
		}
	})
}

// stall suspends compaction until the journal switches to the next file.
func (w *Writer) stall() { w.compaction.stalled, w.compaction.file = w.Current().Seq, 0 }

// messagesIn lists the messages in the oldest journal file.
func (w *Writer) messagesIn(file uint64) (list []messageKey) {
	for i, g := range w.Groups {
		for _, p := range g.Partitions {
			for _, offset := range p.Messages.InFile(file) {
				list = append(list, messageKey{uint32(i + 1), p.ID, offset})
			}
		}
	}
	return list
}

// moveRead handles the completed read of a body that is being moved. It writes the copy, or
// stalls compaction if the read failed and is worth retrying.
func (w *Writer) moveRead(x relocated, ev step.Event) {
	w.compaction.reads--
	body := ev.Data
	if ev.Failed || !x.Matches(body) {
		at := messageKey{x.group, x.partition, x.Offset}
		if !x.Corrupt && !w.compaction.lost[at] && !w.retriesExhausted(x.from.File) {
			w.stall()
			return
		}
		w.compaction.lost[at] = true
		if ev.Failed {
			body = make([]byte, x.Size)
		}
	}
	w.move(x, body)
}

// retriesExhausted records a failed read of a message in file, and reports whether
// compaction should stop retrying.
func (w *Writer) retriesExhausted(file uint64) bool {
	v := &w.compaction
	if v.unread != file {
		v.unread, v.since, v.tries = file, w.Now.Mono, 0
	}
	if v.stalled != w.Current().Seq {
		v.tries++
	}
	return v.tries > moveTries && w.Now.Mono-v.since >= moveTimeout
}

// move appends a copy of a message to the journal, or stalls compaction if there is no
// room.
func (w *Writer) move(x relocated, body []byte) {
	v := &w.compaction
	payload := state.AppendCopies(nil, x.partition, []state.Copy{{Message: x.Message, Content: body}})
	record := journal.Record{Group: x.group, Kind: state.RecordMessages, Payload: payload}
	size := journal.RecordSize(len(record.Payload))
	if v.stalled == w.Current().Seq || w.next == nil && w.Room() < size+w.reserve() {
		w.stall()
		return
	}
	where, ok := w.Put(record)
	if !ok {
		w.stall()
		w.WantsFile = true
		return
	}
	x.Where = journal.Position{File: where.File, Offset: where.Offset + int64(len(payload)-len(body))}
	x.batch = w.Batch
	w.Pin(x.Message)
	v.written = append(v.written, x)
}

// finishMoves points the index at the copies of moved messages that have become durable.
func (w *Writer) finishMoves(fx *step.Effects) {
	v, n := &w.compaction, 0
	for _, x := range v.written {
		if !w.IsDurable(x.batch) {
			break
		}
		n++
		p, m, stored := w.Group(x.group).Partition(x.partition), index.Message{}, false
		if p != nil {
			m, stored = p.Messages.At(x.Offset)
		}
		w.Use(x.Where.File, -1, -int64(x.Size))
		if !stored || m.Where.File != x.from.File {
			continue // the message was finished or relocated in the meantime
		}
		fx.Point(step.PointBodyMoved)
		x.Corrupt = m.Corrupt
		w.Replace(&p.Messages, x.Message)
	}
	rest := copy(v.written, v.written[n:])
	clear(v.written[rest:])
	v.written = v.written[:rest]
}
