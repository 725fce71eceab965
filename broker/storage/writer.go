package storage

import (
	"fmt"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	idleMark     = 50 * step.Millisecond   // after the last sync, with nothing to write: see package journal
	idleSync     = 1000 * step.Millisecond // after the mark, with nothing to write
	clockStep    = 1000 * step.Millisecond // by which the wall clock may be off when the node ends
	memoryGather = 1 << 20                 // bytes that Memory gathers before it writes
	maxReserve   = 256 << 10               // bytes kept for ledger entries when no next file can be made …
	reserveShare = 8                       // … or this part of a file, if that is less
	smallEntry   = 192                     // bytes that a ledger entry takes, with its batch and a mark
	logOfMany    = 16                      // natural logarithm of 9 million
	sealed       = 2 * journal.MarkSize    // bytes at the end of a file for an idle mark and the last one
)

// File is one file of this node's journal.
type File struct {
	Seq   uint64 // its number
	salt  uint64 // see package journal
	Size  int64  // bytes; what is written beyond makes the file grow
	Live  int64  // stored messages whose body is in it
	noted bool   // since live last became 0, it was written down how far the groups are committed …
	freed uint64 // … in this batch or before
}

// Writer appends batches to the journal files and keeps them coming: it makes
// the next one ahead, goes over to it when the current one is full, and takes
// the oldest for the next when nothing in it is needed, or removes it.
type Writer struct {
	*step.Loop
	*state.Shared

	Cache  index.Cache // bodies
	Files  []*File     // ascending; the last one is written to
	At     int64       // where in it the open batch begins
	Batch  uint64      // number of the open batch, from 1
	Needed int64       // bytes of the messages that keep files, about
	Why    string      // why the next file cannot be made; empty: it can

	// WantsFile is set when what comes with no entry, bodies of a snapshot or who
	// was met, waits for the next file.
	WantsFile bool

	open    []journal.Record
	openLen int64 // bytes of the open batch, header included
	urgent  bool  // the open batch says who the node is or whom it met: with Memory too that must be durable

	recyclable *File  // the last one that nothing needed any more, to become the next when that is wanted; nil: none
	next       *File  // made, not yet written to
	creating   uint64 // token of an outstanding FxCreate; 0: none
	making     *File  // what it makes
	retry      step.Deadline
	lacking    int64 // monotonic time since when records wait for the next file; 0: none does

	durable      journal.Position
	durableBatch uint64 // number of the last batch that is durable
	syncing      uint64 // token of the outstanding FxSync; 0: none
	asked        int64  // monotonic time at which that was asked for
	syncUpTo     journal.Position
	syncBatch    uint64 // number of the last batch it covers
	marked       bool   // the last batch written is a mark
	sealing      bool   // the current file got its last batch
	idle         step.Deadline
	gathered     step.Deadline // see Gathers

	checkpointLen int64 // bytes of the checkpoint the current file begins with

	reads      map[uint64]func(step.Event, *step.Effects) // by token: who waits for an FxRead
	spare      *Fetch                                     // see Release; nil: none
	compaction compaction

	Stamps   [state.MaxGroups + 1]int64 // by group: the node's log time of the last record that carries the group's; 0: there is none
	logBase  int64                      // the node's log time at monoBase
	monoBase int64
	wallBase int64 // how far the wall clock was ahead of the monotonic one at the last batch
}

// New returns the writer of a node whose state is in shared; it keeps what the
// messages of that have here.
func New(loop *step.Loop, shared *state.Shared) *Writer {
	w := &Writer{Loop: loop, Shared: shared, Batch: 1, reads: map[uint64]func(step.Event, *step.Effects){}, Cache: index.Cache{Limit: loop.Config.CacheBytes}}
	w.compaction.lost = map[place]bool{}
	shared.Keeper = w
	return w
}

// Memory reports that nothing waits for the disk.
func (w *Writer) Memory() bool { return w.Config.Durability == step.Memory }

// LogTime is the node's own clock that journal batches are stamped with: it
// never goes back, and counts on over a restart by as much wall time as has
// passed, if it has. Each group has one of its own.
func (w *Writer) LogTime(now step.Time) int64 { return w.logBase + now.Mono - w.monoBase }

// IsDurable reports that nothing of a batch can be lost any more.
func (w *Writer) IsDurable(batch uint64) bool { return batch <= w.durableBatch }

// Readable reports that what stands at a position is durable: a read finds it.
func (w *Writer) Readable(where journal.Position) bool { return where.Before(w.durable) }

// Read takes what was read from a file, if it was asked for here.
func (w *Writer) Read(ev step.Event, fx *step.Effects) {
	if then := w.reads[ev.Token]; then != nil {
		delete(w.reads, ev.Token)
		then(ev, fx)
	}
}

// read asks for so many bytes of the journal.
func (w *Writer) read(at journal.Position, size int64, fx *step.Effects, then func(step.Event, *step.Effects)) {
	token := w.Token()
	w.reads[token] = then
	fx.Add(step.Effect{Kind: step.FxRead, File: at.File, Offset: at.Offset, N: size, Token: token})
}

// Reading reports that some read is outstanding.
func (w *Writer) Reading() bool { return len(w.reads) > 0 }

// Current is the file that is written to.
func (w *Writer) Current() *File { return w.Files[len(w.Files)-1] }

// end is where the last batch written ends.
func (w *Writer) end() journal.Position {
	return journal.Position{File: w.Current().Seq, Offset: w.At}
}

// Room is how many bytes of records the current file still takes.
func (w *Writer) Room() int64 {
	if w.next != nil && w.Current().Live >= w.mostMessages() {
		return 0
	}
	room := w.Current().Size - w.At - sealed
	return room - max(w.openLen, journal.BatchHeaderSize)
}

// mostMessages is about how many a file takes, however small they are: the next one needs
// room for their listing.
func (w *Writer) mostMessages() int64 { return w.Config.FileSize / 48 }

// reserve is the room that only what frees messages may use when there is no
// next file.
func (w *Writer) reserve() int64 { return min(w.Config.FileSize/reserveShare, maxReserve) }

// ReserveParts is for what may use the reserve, of so many sources: when each entry settles at
// least one of so many parts of what its source has left, all is settled before the room ends.
func (w *Writer) ReserveParts(sources int) int64 {
	return max(2, w.reserve()/int64(smallEntry*logOfMany*sources))
}

// Put adds a record to the open batch and returns where its payload stands;
// false when the file has no room for it. A record that is too large for any
// file makes a fresh one grow; the body of a message, which comes at any time,
// whichever there is.
func (w *Writer) Put(r journal.Record) (journal.Position, bool) {
	size := journal.RecordSize(len(r.Payload))
	grows := w.fresh() || r.Kind == state.RecordMessages && 2*size > w.Config.FileSize
	if w.sealing || size > w.Room() && !grows {
		return journal.Position{}, false
	}
	if w.openLen == 0 {
		w.openLen = journal.BatchHeaderSize
	}
	where := journal.Position{
		File:   w.Current().Seq,
		Offset: w.At + w.openLen + journal.RecordHeaderSize,
	}
	w.open = append(w.open, r)
	w.openLen += size
	return where, true
}

// fresh reports that the current file has nothing but its checkpoint.
func (w *Writer) fresh() bool {
	return w.At == journal.FileHeaderSize && w.openLen <= max(w.checkpointLen, journal.BatchHeaderSize)
}

// write issues the open batch.
func (w *Writer) write(now step.Time, fx *step.Effects) {
	f, from := w.Current(), w.At
	data := journal.AppendBatch(fx.Room(max(w.openLen, journal.MarkSize)), f.salt, w.end(), journal.Batch{
		Durable: w.durable, LogTime: w.LogTime(now), WallTime: now.Wall, Records: w.open,
	})
	for _, r := range w.open {
		if state.IsStamped(r.Kind) {
			w.Stamps[r.Group] = w.LogTime(now)
		}
	}
	w.At += int64(len(data))
	w.wallBase = now.Wall - now.Mono
	w.Batch++
	w.marked = len(w.open) == 0
	if from == journal.FileHeaderSize && w.checkpointLen > 0 {
		fx.Point(step.PointCheckpointWritten)
	}
	fx.Point(step.PointJournalWrite)
	clear(w.open)
	w.open, w.openLen, w.urgent = w.open[:0], 0, false
	w.Deadlines.Cancel(&w.idle)
	fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Offset: from, Data: data})
}

// Writable reports that the open batch waits for nothing: with no sync under way
// no later event would write it.
func (w *Writer) Writable() bool { return len(w.open) > 0 && w.syncing == 0 && !w.Memory() }

// mark issues a batch without records, and a witness if the file has room for it.
func (w *Writer) mark(now step.Time, fx *step.Effects) {
	if len(w.open) > 0 {
		panic("storage: a mark would overtake records")
	}
	w.write(now, fx)
	f := w.Current()
	if at := journal.WitnessAt(w.At); at+journal.MarkSize <= f.Size {
		data := journal.AppendWitness(nil, f.salt, journal.Position{File: f.Seq, Offset: at}, w.durable)
		fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Offset: at, Data: data})
	}
}

// sync makes all that was written durable. There must be none outstanding.
func (w *Writer) sync(fx *step.Effects) {
	if w.syncing != 0 {
		panic("storage: two syncs of the journal at once")
	}
	w.syncing, w.asked = w.Token(), w.Now.Mono
	w.syncUpTo, w.syncBatch = w.end(), w.Batch-1
	fx.Add(step.Effect{Kind: step.FxSync, File: w.Current().Seq, Token: w.syncing})
	w.CreateAhead(fx)
}

// Waits returns for how long the disk has not answered, in ns; 0: nothing is
// asked of it. A file that is awaited may take its time.
func (w *Writer) Waits() int64 {
	switch {
	case w.syncing != 0:
		return w.Now.Mono - w.asked
	case w.lacking != 0:
		return max(0, w.Now.Mono-w.lacking-createPatience)
	}
	return 0
}

// Gathers reports that publishes are to wait for the sync that is under way, so that
// more of them share the next one. When this disk is slow they do not, since other
// nodes are a majority without it: the core is stepped then.
func (w *Writer) Gathers() bool {
	left := gatherFor - w.Waits()
	if w.syncing == 0 || left <= 0 {
		return false
	}
	w.Deadlines.Set(&w.gathered, w.Now.Mono+left, gatherTimer{})
	return true
}

// gatherFor is a few times what a good disk needs for a sync.
const gatherFor = step.Millisecond

// gatherTimer is due when publishes wait no longer. To step the core is enough.
type gatherTimer struct{}

func (gatherTimer) Expire(step.Time, *step.Effects) {}

// Synced notes how a sync went. One that failed ends the node.
func (w *Writer) Synced(now step.Time, ev step.Event, fx *step.Effects) {
	if ev.Token != w.syncing {
		panic(fmt.Sprintf("storage: sync %d ends and %d is outstanding", ev.Token, w.syncing))
	}
	if ev.Failed {
		w.Exit(fx, "a sync of the journal failed, so nothing more can be promised; what was acknowledged is safe, look at the disk and start again: "+ev.Text)
		return
	}
	fx.Point(step.PointJournalSync)
	w.syncing = 0
	w.Deadlines.Cancel(&w.gathered)
	w.durable, w.durableBatch = w.syncUpTo, w.syncBatch
	if w.durable == w.end() && !w.marked && !w.sealing && !w.Memory() {
		w.Deadlines.Set(&w.idle, now.Mono+idleMark, idleTimer{w})
	}
}

// idleTimer is due when nothing followed a sync for a while. The mark has its
// place: a file's last records leave sealed bytes free, or had to make it grow
// anyway. The next batch's sync covers it; when none comes it gets one of its own,
// or a loss of power would take it away, and rot in the last batch would then pass
// for a torn write.
type idleTimer struct{ w *Writer }

func (t idleTimer) Expire(now step.Time, fx *step.Effects) {
	w := t.w
	if len(w.open) > 0 {
		return // another deadline of this step has brought records, which are written at its end
	}
	if !w.marked {
		w.mark(now, fx)
		w.Deadlines.Set(&w.idle, now.Mono+idleSync, t)
	} else if w.syncing == 0 && w.durable != w.end() {
		w.sync(fx)
	}
}

// WatchClock has a mark written when the wall clock was set since the last batch. The next
// life takes what that clock says since then for the time that it was away, and would deliver
// deferred messages early.
func (w *Writer) WatchClock(now step.Time) {
	off := now.Wall - now.Mono - w.wallBase
	if max(off, -off) < clockStep || !w.marked || !w.Idle() || w.syncing != 0 || w.durable != w.end() || w.Room() < 0 || w.Memory() {
		return
	}
	w.marked = false
	w.Deadlines.Set(&w.idle, now.Mono, idleTimer{w})
}

// seal gives the current file its last batch, once a next file is there.
func (w *Writer) seal(now step.Time, fx *step.Effects) {
	if w.next == nil {
		w.Await(fx)
		return
	}
	if w.syncing != 0 || w.sealing {
		return
	}
	w.mark(now, fx)
	w.sealing = true
	w.sync(fx)
}

// Turn goes on in the next file, once the sealed one is durable. Whoever calls
// it then puts what the file is to begin with, by PutHead.
func (w *Writer) Turn(fx *step.Effects) (turned bool) {
	if !w.sealing || w.durable != w.end() {
		return false
	}
	w.moved(fx) // what the next file says of this one is where its messages are
	w.enter(w.next, fx)
	w.next, w.sealing, w.WantsFile = nil, false, false
	fx.Point(step.PointFileRotated)
	return true
}

// IsEmpty reports that the current file has nothing but its header.
func (w *Writer) IsEmpty() bool { return w.At == journal.FileHeaderSize }

// PutHead is Put for the records that a file begins with: it can be read without
// those before it, but for the bodies in them.
func (w *Writer) PutHead(r journal.Record) journal.Position {
	w.checkpointLen = journal.RecordSize(len(r.Payload)) + max(w.openLen, journal.BatchHeaderSize)
	where, ok := w.Put(r)
	if !ok {
		panic("storage: a fresh journal file has no room")
	}
	return where
}

// PutUrgent is Put for what says who the node is or whom it met. When there is no
// room it has to be tried again, in the next file.
func (w *Writer) PutUrgent(r journal.Record) bool {
	_, ok := w.Put(r)
	w.urgent = w.urgent || ok
	w.WantsFile = w.WantsFile || !ok
	return ok
}

// Write issues what can be written now. Waits says that some record found no room
// in the file, and settled that there is nothing else to do before.
func (w *Writer) Write(now step.Time, waits, settled bool, fx *step.Effects) {
	waits = waits || w.WantsFile
	if w.Memory() {
		w.gather(now, waits, settled, fx)
		return
	}
	switch {
	case w.syncing != 0: // what got a place gathers for the next batch
	case len(w.open) > 0:
		w.write(now, fx)
		w.sync(fx)
	case waits:
		w.seal(now, fx)
	}
}

// gather is Write with Memory: batches are written when they are large.
func (w *Writer) gather(now step.Time, waits, settled bool, fx *step.Effects) {
	if len(w.open) > 0 && (waits || w.urgent || w.Stopping != step.Serving || w.openLen >= memoryGather) {
		w.write(now, fx)
	}
	if w.syncing == 0 && w.durable != w.end() && !w.IsEmpty() {
		w.sync(fx)
	}
	if waits && len(w.open) == 0 && settled {
		w.seal(now, fx)
	}
}

// Idle reports that nothing waits to be written.
func (w *Writer) Idle() bool { return len(w.open) == 0 }

// Syncing reports that a sync is outstanding.
func (w *Writer) Syncing() bool { return w.syncing != 0 }

// Freeable reports that the oldest file can go once it is durable how far the
// groups are committed, for which there is room: that takes so many bytes. Freed
// must follow, with the batch that says so.
func (w *Writer) Freeable(size int64) bool {
	return len(w.Files) > 1 && w.Files[0].Live == 0 && !w.Files[0].noted && !w.sealing && w.Room() >= size
}

// Freed notes the last batch that the oldest file waits for, and all behind it that are
// needed as little: on a quiet node no later step would look at them.
func (w *Writer) Freed(batch uint64) {
	for _, f := range w.Files[:len(w.Files)-1] {
		if f.Live > 0 {
			return
		}
		f.noted, f.freed = true, batch
	}
}

// Short reports that the next file is not there and will be needed soon. It may turn out that
// it cannot be made.
func (w *Writer) Short() bool { return w.next == nil && w.Room() < 2*w.reserve() }

// Fits reports whether what another node has sent may take so many bytes. While no next file can
// be made it has to leave so many halves of the reserve.
func (w *Writer) Fits(size, halves int64) bool {
	return w.next != nil || w.Why == "" || w.Room()-size >= halves*w.reserve()/2
}

// Admission says what becomes of a record.
type Admission uint8

// The admissions.
const (
	Admitted Admission = iota
	Wait               // until the next file is made
	Full               // it cannot be made
)

// Admits reports whether the journal has room for so many bytes of records. What
// frees messages need not ask: it may use the reserve.
func (w *Writer) Admits(size int64) Admission {
	switch {
	case w.next != nil || w.Room()-size >= w.reserve():
		return Admitted
	case w.Why != "":
		return Full
	}
	return Wait
}

// enter goes over to a file and gives it its header, which must be durable
// before anything else is in the file.
func (w *Writer) enter(f *File, fx *step.Effects) {
	f.salt = w.Config.Salt
	w.Files = append(w.Files, f)
	w.At, w.checkpointLen = journal.FileHeaderSize, 0
	fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Data: w.header(f)})
	w.syncing, w.asked = w.Token(), w.Now.Mono
	w.syncUpTo, w.syncBatch = w.durable, w.Batch-1
	fx.Add(step.Effect{Kind: step.FxSync, File: f.Seq, Token: w.syncing})
}

// header is what a file begins with, which it does before it has any batch.
func (w *Writer) header(f *File) []byte {
	return journal.AppendFileHeader(nil, f.Seq, w.Config.Salt)
}
