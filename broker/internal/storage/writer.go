package storage

import (
	"fmt"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	idleMark     = 50 * step.Millisecond     // idle time before an empty batch (a mark) is written to declare the last batch durable
	idleSync     = 1000 * step.Millisecond   // idle time before the empty batch that ends the journal is synced
	clockStep    = 1000 * step.Millisecond   // smallest wall clock jump that WatchClock records in the journal
	clockWatch   = 10_000 * step.Millisecond // longest time for which a jump of the wall clock goes unnoticed
	memoryGather = 1 << 20                   // bytes buffered before a write with Memory durability
	maxReserve   = 256 << 10                 // most bytes of a file that are reserved for recording delivery progress when the disk is full
	reserveShare = 8                         // the space reserved for a full disk is at most 1/reserveShare of a file
	smallEntry   = 192                       // typical bytes written to record delivery progress once, including batch headers
	logBacklog   = 16                        // natural logarithm of the largest backlog (9 million messages) that ReserveParts allows for
	sealSize     = 2 * journal.MarkSize      // bytes reserved at the end of a file for two empty batches: one when idle, one to end the file
)

// File is one file of this node's journal.
type File struct {
	Seq      uint64 // sequence number of the file
	salt     uint64 // random value included in the file's checksums; see package journal
	Size     int64  // allocated size in bytes; writing past it grows the file
	Live     int64  // number of stored messages whose body is in this file
	bytes    int64  // approximate total size of those bodies
	extended int64  // bytes by which this process has lengthened the file to refill the reserve
	noted    bool   // the groups' commit indexes were written to the journal after Live last dropped to 0
	freed    uint64 // batch that must be durable before the file is removed; valid only if f.noted is set
}

// Writer appends batches to the journal and manages its files. It creates the next file in
// advance and switches to it when the current file is full. Once the oldest file has no
// live messages, the Writer recycles or removes it.
type Writer struct {
	*step.Loop
	*state.Shared

	Cache  index.Cache // message bodies and index pages held in memory
	Files  []*File     // oldest first; the last file is being written
	At     int64       // offset in the current file at which the next batch will be written
	Batch  uint64      // number of the batch that is collecting records; batches are numbered from 1
	Needed int64       // approximate size of all live messages, in bytes
	Why    string      // error text from the failed creation of the next file, or empty

	// WantsFile is set when a record that is not a log entry, such as a snapshot's message
	// bodies or the node's identity, is waiting for the next file.
	WantsFile bool

	// ForSnapshots is the number of bytes that publishes and fetched messages leave free on a full
	// disk, besides the reserve.
	ForSnapshots int64

	OmittedListing bool             // a listing was too large to be written; see listingQuarters
	OnStore        func(sum uint32) // if not nil, is called with the checksum of every newly stored message

	open    []journal.Record
	openLen int64 // size in bytes of the batch that is collecting records, header included
	urgent  bool  // the unwritten batch must be synced even with Memory durability, as when it has the node's identity

	recyclable   *File  // obsolete file that is kept for reuse as the next file, or nil
	next         *File  // file that has been created but not written to yet
	creating     uint64 // ID of the outstanding request to create or recycle a file, or 0
	pendingFile  *File  // file that is being created or recycled
	expected     expectedRecords
	oversize     oversize
	extension    extension
	retry        step.Deadline
	blockedSince int64 // monotonic time since when records have been waiting for the next file, or 0

	durable      journal.Position
	durableBatch uint64 // number of the last batch that is durable
	syncing      uint64 // ID of the outstanding sync request, or 0
	syncStarted  int64  // monotonic time when the outstanding sync was requested
	throughput   throughput
	syncUpTo     journal.Position
	syncBatch    uint64 // number of the last batch that the outstanding sync covers
	marked       bool   // the last batch written is a mark, a batch without records
	sealing      bool   // the current file is full and its final batch has been written
	idle         step.Deadline
	clockCheck   step.Deadline // fires when an idle node should look at the wall clock
	gathered     step.Deadline // fires when publishes should stop waiting for the sync; see Gathers

	entrySize int           // see BeginEntry; 0 between entries
	entry     *index.Lender // that entry, once the cache has borrowed from it

	checkpointLen int64 // size in bytes of the checkpoint at the start of the current file
	carriedLen    int64 // bytes of that checkpoint that repeat entries which were not applied yet

	reads      map[uint64]func(step.Event, *step.Effects) // callbacks of the outstanding disk reads, by request ID
	spare      *Fetch                                     // released Fetch whose buffers NewFetch reuses, or nil
	compaction compaction
	holds      []*Hold

	// Stamps holds, for each group, the node's clock (see LogTime) when it last wrote a
	// timestamped record of that group, or 0 if it has written none. Recovery uses it to
	// restore the groups' clocks.
	Stamps   [state.MaxGroups + 1]int64
	logBase  int64 // value of LogTime at the monotonic time monoBase
	monoBase int64
	wallBase int64 // wall clock minus monotonic clock when the last batch was written
}

// New returns a Writer for the replicated state in shared, and installs it as
// shared.Keeper.
func New(loop *step.Loop, shared *state.Shared) *Writer {
	w := &Writer{Loop: loop, Shared: shared, Batch: 1, reads: map[uint64]func(step.Event, *step.Effects){}, Cache: index.Cache{Limit: loop.Config.CacheBytes}}
	w.compaction.lost = map[messageKey]bool{}
	shared.Keeper = w
	return w
}

// Memory reports whether the node runs with Memory durability, in which acknowledgements do
// not wait for the disk.
func (w *Writer) Memory() bool { return w.Config.Durability == step.Memory }

// LogTime returns the node's own clock, which timestamps journal batches. It never goes
// backwards. Across a restart it advances by the elapsed wall time, if that is positive.
// Each Raft group has a separate clock of this kind.
func (w *Writer) LogTime(now step.Time) int64 { return w.logBase + now.Mono - w.monoBase }

// IsDurable reports whether the batch with the given number has been synced to disk.
func (w *Writer) IsDurable(batch uint64) bool { return batch <= w.durableBatch }

// Readable reports whether the data at a position is durable, and can therefore be read
// back.
func (w *Writer) Readable(where journal.Position) bool { return where.Before(w.durable) }

// Read passes the result of a disk read to its callback. It ignores reads that the Writer
// did not request.
func (w *Writer) Read(ev step.Event, fx *step.Effects) {
	if then := w.reads[ev.Token]; then != nil {
		delete(w.reads, ev.Token)
		then(ev, fx)
	}
}

// read requests size bytes of the journal at a position, and passes the result to the
// callback.
func (w *Writer) read(at journal.Position, size int64, fx *step.Effects, then func(step.Event, *step.Effects)) {
	token := w.Token()
	w.reads[token] = then
	fx.Add(step.Effect{Kind: step.FxRead, File: at.File, Offset: at.Offset, N: size, Token: token})
}

// Reading reports whether any of the Writer's reads is outstanding.
func (w *Writer) Reading() bool { return len(w.reads) > 0 }

// Current returns the journal file that is being written.
func (w *Writer) Current() *File { return w.Files[len(w.Files)-1] }

// end returns the position just after the last batch written.
func (w *Writer) end() journal.Position {
	return journal.Position{File: w.Current().Seq, Offset: w.At}
}

// Room returns how many more bytes of records fit in the current file.
func (w *Writer) Room() int64 {
	if w.next != nil && w.Current().Live >= w.maxMessages() {
		return 0
	}
	room := w.Current().Size - w.At - sealSize
	return room - max(w.openLen, journal.BatchHeaderSize)
}

// maxMessages returns the approximate limit on messages per journal file. It applies
// however small the messages are, because the next file needs room for their index.
func (w *Writer) maxMessages() int64 { return w.Config.FileSize / 48 }

// reserve returns the number of bytes that are set aside, while there is no next file, for
// records that free messages.
func (w *Writer) reserve() int64 { return min(w.Config.FileSize/reserveShare, maxReserve) }

// ReserveParts limits how often delivery progress is written while the disk is nearly full.
// The reserved space is shared by the given number of writers, such as channels. It returns
// n such that, if every entry finishes at least 1/n of its channel's remaining messages,
// all messages are finished before the reserved space runs out.
func (w *Writer) ReserveParts(sources int) int64 {
	return max(2, w.reserve()/int64(smallEntry*logBacklog*sources))
}

// Put adds a record to the next batch and returns the position of its payload. It returns
// false if the current file has no room. A file that holds only its checkpoint grows to fit
// a record of any size. Any file grows for a RecordMessages larger than half a file,
// because such a record can arrive at any time, unless it exceeds LargeRecord.
func (w *Writer) Put(r journal.Record) (journal.Position, bool) {
	size := r.Size()
	grows := w.fresh() || r.Kind == state.RecordMessages && 2*size > w.Config.FileSize && size <= LargeRecord
	if w.sealing || size > w.Room() && !grows {
		w.expect(size)
		return journal.Position{}, false
	}
	if w.openLen == 0 {
		w.openLen = journal.BatchHeaderSize
	}
	where := journal.Position{
		File:   w.Current().Seq,
		Offset: w.At + w.openLen + journal.RecordHeaderSize,
	}
	w.Progressed()
	w.open = append(w.open, r)
	w.openLen += size
	return where, true
}

// fresh reports whether the current file contains nothing but its checkpoint.
func (w *Writer) fresh() bool {
	return w.At == journal.FileHeaderSize && w.openLen <= max(w.checkpointLen, journal.BatchHeaderSize)
}

// write encodes the pending records as a batch and requests a write to the current file.
func (w *Writer) write(now step.Time, fx *step.Effects) {
	f, from := w.Current(), w.At
	size, large := max(w.openLen, journal.MarkSize), w.Config.Thresholds.Shared()
	copied := size
	for _, r := range w.open {
		for _, part := range r.Rest {
			if len(part) >= large {
				copied -= int64(len(part))
			}
		}
		if state.IsStamped(r.Kind) {
			w.Stamps[r.Group] = w.LogTime(now)
		}
	}
	data, gaps := journal.AppendBatchAround(fx.Room(copied), f.salt, w.end(), journal.Batch{
		Durable: w.durable, LogTime: w.LogTime(now), WallTime: now.Wall, Records: w.open,
	}, large)
	w.At += size
	w.compaction.traffic += size
	w.throughput.written += size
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
	addWrites(journal.Position{File: f.Seq, Offset: from}, data, gaps, fx)
}

// addWrites requests the writes of an encoded batch and of the parts that it lacks, in order.
func addWrites(at journal.Position, data []byte, gaps []journal.Gap, fx *step.Effects) {
	add := func(part []byte) {
		if len(part) > 0 {
			fx.Add(step.Effect{Kind: step.FxWrite, File: at.File, Offset: at.Offset, Data: part, Shared: len(gaps) > 0})
			at.Offset += int64(len(part))
		}
	}
	done := 0
	for _, gap := range gaps {
		add(data[done:gap.Before])
		add(gap.Data)
		done = gap.Before
	}
	add(data[done:])
}

// Writable reports whether there are pending records that should be written now. With no
// sync in progress, no later event would trigger the write.
func (w *Writer) Writable() bool { return len(w.open) > 0 && w.syncing == 0 && !w.Memory() }

// mark writes a batch without records, which declares the preceding data durable. If the
// file has room, it repeats that declaration in the next sector (a witness; see package
// journal).
func (w *Writer) mark(now step.Time, fx *step.Effects) {
	if len(w.open) > 0 {
		panic("storage: cannot write an empty batch while records are pending")
	}
	w.write(now, fx)
	f := w.Current()
	if at := journal.WitnessAt(w.At); at+journal.MarkSize <= f.Size {
		data := journal.AppendWitness(nil, f.salt, journal.Position{File: f.Seq, Offset: at}, w.durable)
		fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Offset: at, Data: data})
	}
}

// sync requests an fsync of everything written so far. It panics if a sync is already
// outstanding.
func (w *Writer) sync(fx *step.Effects) {
	if w.syncing != 0 {
		panic("storage: two syncs of the journal at once")
	}
	w.syncing, w.syncStarted = w.Token(), w.Now.Mono
	w.throughput.begin()
	w.syncUpTo, w.syncBatch = w.end(), w.Batch-1
	fx.Add(step.Effect{Kind: step.FxSync, File: w.Current().Seq, Token: w.syncing})
	w.CreateAhead(fx)
}

// Waits returns how long the Writer has been waiting for the disk, in ns, or 0 if it is not
// waiting. A wait for the next file counts only beyond createGrace.
func (w *Writer) Waits() int64 {
	switch {
	case w.syncing != 0:
		return w.Now.Mono - w.syncStarted
	case w.blockedSince != 0:
		return max(0, w.Now.Mono-w.blockedSince-createGrace)
	}
	return 0
}

// Discount takes a time during which the node itself did not run, in ns, off the result of Waits.
func (w *Writer) Discount(absence int64) {
	w.syncStarted = min(w.syncStarted+absence, w.Now.Mono)
	if w.blockedSince != 0 {
		w.blockedSince = min(w.blockedSince+absence, w.Now.Mono)
	}
}

// Gathers reports whether publishes should wait for the sync in progress, so that more of
// them share the next sync. They wait at most gatherFor, because the other nodes can form a
// majority without this node's slow disk. A timer wakes the event loop when that time is
// up.
func (w *Writer) Gathers() bool {
	left := gatherFor - w.Waits()
	if w.syncing == 0 || left <= 0 {
		return false
	}
	w.Deadlines.Set(&w.gathered, w.Now.Mono+left, step.Wake{})
	return true
}

// gatherFor is the longest time that publishes wait for a sync in progress. It is a few
// times the sync latency of a good disk.
const gatherFor = step.Millisecond

// Synced handles the completion of a sync. If the sync failed, the node exits.
func (w *Writer) Synced(now step.Time, ev step.Event, fx *step.Effects) {
	if ev.Token != w.syncing {
		panic(fmt.Sprintf("storage: sync %d completed, but sync %d is outstanding", ev.Token, w.syncing))
	}
	if ev.Failed {
		w.Exit(fx, "a sync of the journal failed, so further writes may not be durable; acknowledged messages are safe: check the disk and restart the broker: "+ev.Text)
		return
	}
	fx.Point(step.PointJournalSync)
	w.throughput.end(w.Waits(), w.Hangs())
	w.syncing = 0
	w.Deadlines.Cancel(&w.gathered)
	w.durable, w.durableBatch = w.syncUpTo, w.syncBatch
	w.finishMoves(fx) // now, so that the next batch can record that the oldest file is free
	if w.durable == w.end() && !w.marked && !w.sealing && !w.Memory() {
		w.Deadlines.Set(&w.idle, now.Mono+idleMark, idleTimer{w})
	}
}

// idleTimer fires when nothing was written for a while after a sync. It writes a mark: an
// empty batch that declares the last batch durable, so that corruption there is not
// mistaken for a torn write. The next batch's sync covers the mark. If no batch follows,
// the timer fires again and syncs the mark, so that it survives a power loss.
//
// There is always room for the mark: a file's last records either leave sealSize bytes free
// or had to grow the file anyway.
type idleTimer struct{ w *Writer }

func (t idleTimer) Expire(now step.Time, fx *step.Effects) {
	w := t.w
	if len(w.open) > 0 {
		return // another timer in this step added records, which are written at the end of the step
	}
	if !w.marked {
		w.mark(now, fx)
		w.Deadlines.Set(&w.idle, now.Mono+idleSync, t)
	} else if w.syncing == 0 && w.durable != w.end() {
		w.sync(fx)
	}
}

// WatchClock schedules an empty batch with the current wall time if the wall clock has
// jumped since the last batch. After a restart, the node computes its downtime from the
// wall time in the last batch. It would otherwise count the jump as downtime and deliver
// deferred messages early.
func (w *Writer) WatchClock(now step.Time) {
	off := now.Wall - now.Mono - w.wallBase
	if max(off, -off) < clockStep || !w.marked || !w.Idle() || w.syncing != 0 || w.durable != w.end() || w.Room() < 0 || w.Memory() {
		return
	}
	w.marked = false
	w.Deadlines.Set(&w.idle, now.Mono, idleTimer{w})
}

// KeepWatchingClock makes sure that WatchClock is called within clockWatch, if the node
// stores messages, any of which may be deferred. A node without peers or connections would
// otherwise sleep until the next one is due.
func (w *Writer) KeepWatchingClock(now step.Time) {
	if w.Needed == 0 {
		w.Deadlines.Cancel(&w.clockCheck)
	} else if !w.clockCheck.IsSet() {
		w.Deadlines.Set(&w.clockCheck, now.Mono+clockWatch, step.Wake{})
	}
}

// seal ends the current file with an empty batch and syncs it. If the next file does not
// exist yet, seal requests it instead.
func (w *Writer) seal(now step.Time, fx *step.Effects) {
	if w.dropSmallFiles(fx); w.next == nil {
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

// Turn switches to the next journal file once the full one is durable, and reports whether
// it did. The caller must then add the new file's initial records with PutHead.
func (w *Writer) Turn(fx *step.Effects) (turned bool) {
	if !w.sealing || w.durable != w.end() {
		return false
	}
	w.finishMoves(fx) // first, so that the index in the next file has the messages' current positions
	w.enter(w.next, fx)
	w.next, w.sealing, w.WantsFile, w.expected = nil, false, false, expectedRecords{}
	fx.Point(step.PointFileRotated)
	return true
}

// IsEmpty reports whether the current file contains only its header.
func (w *Writer) IsEmpty() bool { return w.At == journal.FileHeaderSize }

// PutHead is like Put, for the checkpoint records at the start of a file. They allow the
// file to be replayed without the earlier files, except for the message bodies in those
// files.
func (w *Writer) PutHead(r journal.Record) journal.Position {
	w.checkpointLen = r.Size() + max(w.openLen, journal.BatchHeaderSize)
	if state.IsEntry(r.Kind) {
		w.carriedLen += r.Size()
	}
	where, ok := w.Put(r)
	if !ok {
		panic("storage: a fresh journal file has no room")
	}
	return where
}

// PutUrgent is like Put, for a record of the node's identity and known peers, which is
// synced even with Memory durability. If it returns false, the caller must retry in the
// next file.
func (w *Writer) PutUrgent(r journal.Record) bool {
	_, ok := w.Put(r)
	w.urgent = w.urgent || ok
	if !ok {
		w.wantFile()
	}
	return ok
}

// wantFile makes the next Write end the current file.
func (w *Writer) wantFile() {
	if !w.WantsFile {
		w.WantsFile = true
		w.Progressed()
	}
}

// Write writes and syncs the pending records if it can, or ends a full file. The caller
// sets waits if a record did not fit in the current file, and sets settled if it has
// nothing more to add to that file.
func (w *Writer) Write(now step.Time, waits, settled bool, fx *step.Effects) {
	waits = waits || w.WantsFile
	if w.Memory() {
		w.writeBuffered(now, waits, settled, fx)
		return
	}
	switch {
	case w.syncing != 0: // records accumulate for the next batch until the sync completes
	case len(w.open) > 0:
		w.write(now, fx)
		w.sync(fx)
	case waits:
		w.seal(now, fx)
	}
}

// writeBuffered implements Write for Memory durability, which normally writes a batch only
// once it is large.
func (w *Writer) writeBuffered(now step.Time, waits, settled bool, fx *step.Effects) {
	w.CreateAhead(fx) // No sync may come before the file is needed, and a leader waits for a follower that is Short.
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

// Idle reports whether no records are waiting to be written.
func (w *Writer) Idle() bool { return len(w.open) == 0 }

// Syncing reports whether a sync is outstanding.
func (w *Writer) Syncing() bool { return w.syncing != 0 }

// Freeable reports whether the caller should now record the groups' commit indexes, so that
// the oldest file can be removed. That is the case if the oldest file has no live messages
// and the current file has room for those records, which take size bytes. The caller must
// then call Freed with their batch. If only the room is lacking, the Writer switches to the
// next file, because an idle node would otherwise keep the old ones.
func (w *Writer) Freeable(size int64) bool {
	if len(w.Files) == 1 || w.Files[0].Live > 0 || w.Files[0].noted || w.sealing {
		return false
	}
	fits := w.Room() >= size
	if !fits && w.next != nil {
		w.wantFile()
	}
	return fits
}

// Freed records the batch that must be durable before the oldest file is removed. It does
// the same for the following files that have no live messages, because an idle node would
// not check them again.
func (w *Writer) Freed(batch uint64) {
	for _, f := range w.Files[:len(w.Files)-1] {
		if f.Live > 0 {
			return
		}
		f.noted, f.freed = true, batch
		w.Progressed()
	}
}

// Short reports whether the current file is nearly full and the next file does not exist
// yet. Creating that file may still fail.
func (w *Writer) Short() bool {
	return w.next == nil && w.Room() < 2*w.reserve()+w.MoveRoom()+w.ForSnapshots
}

// enter makes f the current file, and writes and syncs its header. The header must be
// durable before anything else is written to the file.
func (w *Writer) enter(f *File, fx *step.Effects) {
	f.salt = w.Config.Salt
	w.Files = append(w.Files, f)
	w.At, w.checkpointLen, w.carriedLen = journal.FileHeaderSize, 0, 0
	fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Data: w.header(f)})
	w.syncing, w.syncStarted = w.Token(), w.Now.Mono
	w.syncUpTo, w.syncBatch = w.durable, w.Batch-1
	fx.Add(step.Effect{Kind: step.FxSync, File: f.Seq, Token: w.syncing})
}

// header returns the encoded file header of f.
func (w *Writer) header(f *File) []byte {
	return journal.AppendFileHeader(nil, f.Seq, w.Config.Salt)
}
