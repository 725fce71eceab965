package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/guard"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A live message prevents the removal of its journal file and of every later file. When
// most of the journal is garbage, compaction rewrites the oldest file's live messages at
// the end of the journal. It copies each body along with the metadata from its publish
// entry, which is removed with the old file. The index switches to the copy once the copy
// is durable.
//
// Compaction works in rounds. A round gathers messages, reads their bodies, writes the
// copies and waits for their sync.

const (
	moveFiles = 4  // compaction runs only if the journal has more files than this
	moveShare = 4  // compaction runs only if less than 1/moveShare of the journal is live
	fullShare = 2  // like moveShare, for a full disk, where the number of files does not matter
	indexCost = 64 // estimated overhead of a message in bytes, counted in Writer.Needed

	// A round moves as many bytes as other records have added to the journal since the
	// previous round, within these limits. It always moves at least one message.
	minRound = 256 << 10
	maxRound = 8 << 20
	moveMost = 1 << 16 // most messages in one round, which bounds the duration of a step

	moveBytes = 256 << 10 // most bytes in one read or record, unless a single message is larger

	// Moving an unreadable message is retried once per new journal file. After moveTries
	// attempts and moveTimeout, the message is moved in its damaged state. Otherwise it
	// would keep every later file forever.
	moveTries   = 8
	moveTimeout = 900_000 * step.Millisecond
)

// needsCompaction reports whether the journal has many files and consists mostly of
// garbage.
func (w *Writer) needsCompaction() bool {
	size := w.finishedSize()
	if w.diskFull() {
		// Moving only some of the messages would use up the room and free nothing.
		oldest := w.Files[0]
		return size > fullShare*w.Needed && oldest.bytes+oldest.Live*state.CopyOverhead <= w.Room()-w.lastRoom()
	}
	return len(w.Files) > moveFiles && size > moveShare*w.Needed
}

// diskFull reports whether the last attempt to create the next file failed.
func (w *Writer) diskFull() bool { return w.Why != "" }

// MoveRoom returns the number of bytes, in addition to the reserve, that publishes leave
// free on a full disk so that compaction can empty the oldest file.
func (w *Writer) MoveRoom() int64 {
	if !w.diskFull() || len(w.Files) == 1 {
		return 0
	}
	return w.Config.FileSize/4 - w.reserve()
}

// lastRoom returns the number of bytes that even the move that empties the oldest file must
// leave free on a full disk. Retiring the file requires a record of each group's commit
// index. If none of the freed files can be recycled, their removal does not guarantee a next
// file, so the whole reserve is kept.
func (w *Writer) lastRoom() int64 {
	commits := int64(len(w.Groups)+3) * smallEntry / 2
	for i, f := range w.Files[:len(w.Files)-1] {
		if i > 0 && f.Live > 0 {
			break
		}
		if w.canRecycle(f) {
			return max(commits, w.reserve()/4)
		}
	}
	return max(commits, w.reserve())
}

// compaction moves messages out of the oldest journal file.
type compaction struct {
	file    uint64       // journal file that is being emptied, or 0 if the list of its messages must be rebuilt
	todo    []messageKey // messages in the oldest file that remain to be moved
	round   []moving     // messages of the current round whose copy is not written yet
	size    int64        // size of the messages gathered for the current round, as counted in Writer.Needed
	ready   bool         // the round is gathered, and can be written once its reads have completed
	traffic int64        // bytes that other records have added to the journal since the previous round
	reads   int          // number of outstanding reads
	written []relocated  // messages whose copy is written but not durable yet
	stalled uint64       // file that was current when compaction stalled; it resumes in the next file
	cramped bool         // compaction stalled for lack of room, and also resumes once the next file exists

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

// moving is a message of the current round. Its Content is nil until the body is read.
type moving struct {
	group, partition uint32
	state.Copy
}

// relocated is a message whose copy has been written.
type relocated struct {
	group, partition uint32
	index.Message    // its Where is the new position
	from             journal.Position
	batch            uint64 // number of the batch that contains the copy
}

// Compact continues the current round. It starts the next one if the journal needs
// compaction and the previous round is durable.
func (w *Writer) Compact(fx *step.Effects) {
	v := &w.compaction
	w.finishMoves(fx)
	if v.reads > 0 || w.Stopping != step.Serving || w.Quarantine != "" || v.stalled == w.Current().Seq {
		return
	}
	if v.file != w.Files[0].Seq {
		v.reset()
	}
	if !v.ready {
		if !w.needsCompaction() {
			v.traffic = 0
			return
		}
		if len(v.written) > 0 || w.Files[0].Live == 0 {
			return
		}
		w.gather(fx)
	}
	if !v.ready || v.reads > 0 {
		return
	}
	w.writeRound()
	if !v.ready && len(v.written) == 0 { // the messages were finished during the reads, so no sync will start the next round
		w.Compact(fx)
	}
}

// reset abandons the current round and the list of messages to move.
func (v *compaction) reset() { v.file, v.todo, v.round, v.size, v.ready = 0, nil, nil, 0, false }

// gather adds the next messages of the oldest file to the round, and requests their bodies
// once the round is complete. If it needs an index page, it continues in a later call.
func (w *Writer) gather(fx *step.Effects) {
	v, oldest := &w.compaction, w.Files[0].Seq
	if v.file != oldest {
		v.file, v.todo = oldest, w.messagesIn(oldest)
	}
	limit := min(max(v.traffic, min(minRound, w.Config.FileSize/4)), int64(cmp.Or(w.Config.Thresholds.MaxRound, maxRound)))
	for ; len(v.todo) > 0 && v.size < limit && len(v.round) < cmp.Or(w.Config.Thresholds.MoveMost, moveMost); v.todo = v.todo[1:] {
		at := v.todo[0]
		p := w.Group(at.group).Partition(at.partition)
		if p == nil {
			continue
		}
		m, stored := p.Messages.At(at.offset)
		if !stored || m.Where.File != oldest || m.Body == nil && !w.Readable(m.Where) {
			continue
		}
		if m.Unread != nil {
			w.loadPageForMove(m.Unread, fx)
			return
		}
		body := m.Body
		m.Body = nil
		v.round = append(v.round, moving{at.group, at.partition, state.Copy{Message: m, Content: body}})
		v.size += int64(m.Size) + indexCost
	}
	if len(v.round) == 0 {
		w.stall() // the remaining messages belong to a snapshot or cannot be read
		return
	}
	w.Config.Guards.AddIf(guard.MaxRound, v.size >= int64(cmp.Or(w.Config.Thresholds.MaxRound, maxRound)))
	w.Config.Guards.AddIf(guard.MoveMost, len(v.round) == cmp.Or(w.Config.Thresholds.MoveMost, moveMost))
	v.ready, v.size, v.traffic = true, 0, 0
	for rest := v.round; len(rest) > 0; {
		n := 1
		if rest[0].Content == nil {
			n = w.adjacent(rest)
			w.readForMove(rest[:n], fx)
		}
		rest = rest[n:]
	}
}

// adjacent returns how many of the first messages in list can share one read.
func (w *Writer) adjacent(list []moving) int {
	n := 1
	for ; n < len(list) && list[n].Content == nil; n++ {
		gap := list[n].Where.Offset - endOf(&list[n-1].Copy)
		if gap < 0 || w.Config.Guards.AddIf(guard.ReadGap, gap > w.readGap()) || w.Config.Guards.AddIf(guard.MoveBytes, endOf(&list[n].Copy)-list[0].Where.Offset > w.moveBytes()) {
			break
		}
	}
	return n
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
func (w *Writer) stall() {
	w.compaction.stalled, w.compaction.cramped = w.Current().Seq, false
	w.compaction.reset()
}

// resumeCompaction is called after an attempt to create the next file. On a full disk the
// journal may never switch files without compaction, so every failed attempt ends a stall.
func (w *Writer) resumeCompaction(failed bool) {
	if v := &w.compaction; failed || v.cramped {
		v.stalled, v.cramped = 0, false
	}
}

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

// readForMove reads the bodies of adjacent messages of the round with one request. If some
// are unreadable, each of those is read again by itself.
func (w *Writer) readForMove(run []moving, fx *step.Effects) {
	v, from := &w.compaction, run[0].Where
	v.reads++
	w.read(from, endOf(&run[len(run)-1].Copy)-from.Offset, fx, func(ev step.Event, fx *step.Effects) {
		if v.reads--; !v.ready || from.File != w.Files[0].Seq {
			return // the round was abandoned, or all messages of its file were finished
		}
		data := bytes.Clone(ev.Data) // the event's buffer is reused
		for i := range run {
			x := &run[i]
			var body []byte
			if !ev.Failed {
				body = data[x.Where.Offset-from.Offset:][:x.Size]
			}
			switch {
			case !ev.Failed && x.Matches(body):
				x.Content = body
			case len(run) > 1:
				w.readForMove(run[i:i+1], fx)
			default:
				w.moveDamaged(x, body)
			}
		}
	})
}

// moveDamaged handles a message whose body is corrupt, or nil because the read failed. It
// stalls compaction if the read is worth retrying.
func (w *Writer) moveDamaged(x *moving, body []byte) {
	at := messageKey{x.group, x.partition, x.Offset}
	if !x.Corrupt && !w.compaction.lost[at] && !w.retriesExhausted(x.Where.File) {
		w.stall()
		return
	}
	w.compaction.lost[at] = true
	if x.Content = body; body == nil {
		x.Content = make([]byte, x.Size)
	}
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

// writeRound appends the round's copies to the journal. Those that do not fit in the
// current file stay in the round until the journal has switched to the next file.
func (w *Writer) writeRound() {
	v := &w.compaction
	if w.sealing || w.WantsFile && w.next != nil {
		return
	}
	v.round = slices.DeleteFunc(v.round, func(x moving) bool { return !w.stillInPlace(&x) })
	if w.awaitsLargeMove() {
		return
	}
	records, size := w.encodeRound()
	keep := w.reserve()
	if w.diskFull() && int64(len(v.round)) == w.Files[0].Live {
		keep = w.lastRoom() // this round frees a file, which is what the reserve is for
	}
	if w.next == nil && size > 0 && w.Room()-size < keep {
		w.stall()
		v.cramped = true
		return
	}
	for _, record := range records {
		where, ok := w.Put(record)
		if !ok {
			w.wantFile()
			return
		}
		_, copies, err := state.DecodeCopies(record.Payload, where, nil)
		if err != nil {
			panic(fmt.Sprintf("storage: cannot decode the copies of moved messages: %v", err))
		}
		for i := range copies {
			old := &v.round[i]
			x := relocated{group: old.group, partition: old.partition, Message: old.Message, from: old.Where, batch: w.Batch}
			x.Where = copies[i].Where
			w.Pin(x.Message)
			v.written = append(v.written, x)
		}
		v.round = v.round[len(copies):]
		v.traffic -= journal.RecordSize(len(record.Payload))
		w.urgent = w.urgent || w.diskFull() // with Memory durability, no later record would trigger the write
	}
	v.round, v.ready = nil, false
}

// stillInPlace reports whether a message of the round has been neither finished nor
// relocated since it was gathered.
func (w *Writer) stillInPlace(x *moving) bool {
	p := w.Group(x.group).Partition(x.partition)
	if p == nil {
		return false
	}
	m, stored := p.Messages.At(x.Offset)
	return stored && m.Where.File == x.Where.File
}

// encodeRound returns the records for the round's messages, in order, and their total size.
// Each record has messages of one partition. It is small compared with a file, so that it
// wastes little room at a file's end and barely exceeds the file's limit on messages.
func (w *Writer) encodeRound() (records []journal.Record, total int64) {
	limit := min(w.moveBytes(), w.Config.FileSize/16)
	var list []state.Copy
	for rest := w.compaction.round; len(rest) > 0; rest = rest[len(list):] {
		first, size := &rest[0], int64(0)
		list = list[:0]
		for i := range rest {
			x := &rest[i]
			size += int64(x.Size) + state.CopyOverhead
			if i > 0 && (size > limit || x.group != first.group || x.partition != first.partition) {
				break
			}
			list = append(list, x.Copy)
		}
		payload := state.AppendCopies(nil, first.partition, list)
		records = append(records, journal.Record{Group: first.group, Kind: state.RecordMessages, Payload: payload})
		total += journal.RecordSize(len(payload))
	}
	return records, total
}

// finishMoves points the index at the copies of moved messages that have become durable.
func (w *Writer) finishMoves(fx *step.Effects) {
	v, n := &w.compaction, 0
	for _, x := range v.written {
		if !w.IsDurable(x.batch) {
			break
		}
		n++
		w.Progressed()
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
