package storage

import (
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A message that is still needed keeps its journal file, and with it every
// later one. When most of what the files hold is not needed any more, what is
// needed in the oldest is written once more at the end of the journal: the body
// and all that its publish said, since that goes with the file. The message is
// in its new place once that is durable.

const (
	moveFiles = 4         // with so many files or fewer nothing is moved
	moveShare = 4         // nor while more than 1 of so many bytes is needed
	moveMost  = 64        // messages moved at once …
	moveBytes = 256 << 10 // … and bytes of them, but for one larger
	indexCost = 64        // bytes that a message is counted with beside its body

	// A message that cannot be read is tried again with each file that follows. After so many
	// times, and so long, it moves as damaged as it is: else it would keep all files for ever.
	moveTries    = 8
	movePatience = 900_000 * step.Millisecond
)

// burdened reports that the files hold little that is needed.
func (w *Writer) burdened() bool {
	return len(w.Files) > moveFiles && int64(len(w.Files)-1)*w.Config.FileSize > moveShare*w.Needed
}

// compaction moves messages out of the oldest journal file.
type compaction struct {
	file    uint64      // the oldest file when todo was made; 0: it is to be made anew
	todo    []place     // messages in it
	reads   int         // outstanding
	written []relocated // in their new place, which is not durable yet
	stalled uint64      // the file that was written to when no more could be moved: the next one is waited for

	unread uint64         // a file of which not all messages can be read …
	since  int64          // … since this monotonic time …
	tries  int            // … in so many tries
	lost   map[place]bool // messages that have moved without their body
}

// place names a message.
type place struct {
	group, partition uint32
	offset           uint64
}

// relocated is a message on its way.
type relocated struct {
	group, partition uint32
	index.Message    // with its new place, once it has one
	from             journal.Position
	batch            uint64 // that its new place is in
}

// Compact moves the next messages, when those before are in their new place.
func (w *Writer) Compact(fx *step.Effects) {
	v := &w.compaction
	w.moved(fx)
	if v.reads > 0 || len(v.written) > 0 || w.Stopping != step.Serving || w.Quarantine != "" ||
		v.stalled == w.Current().Seq || !w.burdened() || w.Files[0].Live == 0 {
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
			w.locate(m.Unread, fx)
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
		w.stall() // a snapshot needs it, or it cannot be read
	}
}

// locate reads the page of the next message to move. When that is lost the file stays: the
// bodies in it can be salvaged.
func (w *Writer) locate(p *index.Page, fx *step.Effects) {
	w.compaction.reads++
	w.LoadPage(p, fx, func(*step.Effects) {
		if w.compaction.reads--; !p.IsLoaded() && w.Files[0].Seq == w.compaction.file {
			w.stall()
		}
	})
}

// stall lets what is left in the oldest file wait for the next one.
func (w *Writer) stall() { w.compaction.stalled, w.compaction.file = w.Current().Seq, 0 }

// messagesIn lists the messages in the oldest journal file.
func (w *Writer) messagesIn(file uint64) (list []place) {
	for i, g := range w.Groups {
		for _, p := range g.Partitions {
			for _, offset := range p.Messages.InFile(file) {
				list = append(list, place{uint32(i + 1), p.ID, offset})
			}
		}
	}
	return list
}

// moveRead writes a message that was read.
func (w *Writer) moveRead(x relocated, ev step.Event) {
	w.compaction.reads--
	body := ev.Data
	if ev.Failed || !x.Matches(body) {
		at := place{x.group, x.partition, x.Offset}
		if !x.Corrupt && !w.compaction.lost[at] && !w.hopeless(x.from.File) {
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

// hopeless notes that a message of a file cannot be read, and reports whether that is so for
// good.
func (w *Writer) hopeless(file uint64) bool {
	v := &w.compaction
	if v.unread != file {
		v.unread, v.since, v.tries = file, w.Now.Mono, 0
	}
	if v.stalled != w.Current().Seq {
		v.tries++
	}
	return v.tries > moveTries && w.Now.Mono-v.since >= movePatience
}

// move writes a message at the end of the journal.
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

// moved lets messages be where they were moved to, once that is durable.
func (w *Writer) moved(fx *step.Effects) {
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
			continue // it was finished, or is another place's
		}
		fx.Point(step.PointBodyMoved)
		x.Corrupt = m.Corrupt
		w.Replace(&p.Messages, x.Message)
	}
	rest := copy(v.written, v.written[n:])
	clear(v.written[rest:])
	v.written = v.written[:rest]
}
