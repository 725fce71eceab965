package datadir

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pestle/broker/core"
	"pestle/broker/internal/queue"
	"pestle/broker/internal/spare"
	"pestle/broker/step"
)

// Journal files are named journal-<sequence, 16 hex digits>.log. A file has the extra
// suffix newSuffix while it is being created, so that recovery never reads an incomplete
// file.
const (
	filePrefix = "journal-"
	fileSuffix = ".log"
	newSuffix  = ".new"
)

// FileName returns the name of the journal file with the given sequence number.
func FileName(file uint64) string {
	return fmt.Sprintf("%s%016x%s", filePrefix, file, fileSuffix)
}

// parseFileName is the inverse of FileName. It returns false if name is not a journal file
// name.
func parseFileName(name string) (uint64, bool) {
	digits := strings.TrimSuffix(strings.TrimPrefix(name, filePrefix), fileSuffix)
	file, err := strconv.ParseUint(digits, 16, 64)
	return file, err == nil && name == FileName(file)
}

// isUnfinished reports whether name is a journal file whose creation was interrupted by a
// crash.
func isUnfinished(name string) bool {
	whole, found := strings.CutSuffix(name, newSuffix)
	_, ours := parseFileName(whole)
	return found && ours
}

// zeroBlock is how many bytes of a new file are zeroed and synced at a time. It limits how
// long creating a file can delay a journal sync.
const zeroBlock = 256 << 10

// largeSync is the average number of bytes per sync above which new files are not filled
// with zeros. Zero-filling saves a file system metadata write on each sync, but it writes
// every byte twice.
const largeSync = 32 << 10

// Disk executes the core's disk effects. It has three queues that run concurrently: writes
// and syncs, file creation and removal, and reads. Each queue runs in the order in which
// its effects were issued.
type Disk struct {
	fs     FS
	report func(...Done)
	tuning Tuning
	Times  Times

	Changes *queue.Queue[step.Effect] // queued writes and syncs
	Making  *queue.Queue[step.Effect] // queued effects that create, recycle or remove files
	Reads   *queue.Queue[step.Effect]

	descriptors *descriptors // the same value as fs
	ahead       blockCache

	mu     sync.Mutex
	files  map[uint64]*journalFile // all journal files, by sequence number
	spares spare.Pool              // buffers for reads

	paced          atomic.Bool  // see PaceCreation
	recentSync     atomic.Int64 // moving average of the sync time, in ns
	written, syncs atomic.Int64 // journal bytes written and syncs since a file was last created or recycled
}

// Done is the result of a disk effect.
type Done struct {
	Event   step.Event // event for the core; Kind is 0 if there is none
	Written []byte     // buffer of a completed FxWrite
	Shared  bool       // Written must not be reused
	Buffer  []byte     // holds the data of earlier reads, or of this one; pass it to Release after this result
	Fault   error      // fatal disk error for which the core has no event
}

// New returns a Disk on fs that passes the results of effects to the report callback.
func New(fs FS, report func(...Done)) *Disk { return NewTuned(fs, report, Tuning{}) }

// NewTuned is like New, but overrides internal thresholds.
func NewTuned(fs FS, report func(...Done), tuning Tuning) *Disk {
	tuning = tuning.withDefaults()
	limited := &descriptors{FS: fs, maxOpen: tuning.OpenFiles, pause: tuning.Pause}
	uncached, _ := fs.(uncachedReader)
	return &Disk{
		ahead:  blockCache{source: uncached},
		tuning: tuning,
		fs:     limited, descriptors: limited, report: report, Times: newDiskTimes(), files: map[uint64]*journalFile{},
		Changes: queue.New[step.Effect](), Making: queue.New[step.Effect](), Reads: queue.New[step.Effect](),
	}
}

func (d *Disk) file(n uint64) *journalFile {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.files[n]
}

func (d *Disk) setFile(n uint64, f File) {
	j := d.descriptors.adopt(FileName(n), f)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.files[n] = j
}

func (d *Disk) forget(n uint64) *journalFile {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[n]
	delete(d.files, n)
	return f
}

// Close closes every journal file.
func (d *Disk) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var failed error
	for _, f := range d.files {
		failed = errors.Join(failed, f.Close())
	}
	return failed
}

// Change executes the effects of one queue in order until stop is closed. It returns early
// after a failed sync or a fatal error, since further writes to such a disk could do more
// damage.
func (d *Disk) Change(effects *queue.Queue[step.Effect], stop <-chan struct{}) {
	d.descriptors.waitUntil(stop)
	var batch []step.Effect
	for {
		select {
		case <-effects.Wake:
		case <-stop:
			return
		}
		if batch = effects.Take(batch); !d.ExecuteChanges(batch) {
			return
		}
	}
}

// ExecuteChanges executes a batch of effects other than reads, in order. It stops and
// returns false after a failed sync or a fatal error. A completed write is reported together
// with the next result in its batch, so that the event loop wakes only once for both.
func (d *Disk) ExecuteChanges(batch []step.Effect) bool {
	news := make([]Done, 0, min(len(batch), 2))
	for i := range batch {
		m := d.execute(&batch[i])
		news = append(news, m)
		if m.Event.Kind != 0 || m.Fault != nil || i == len(batch)-1 {
			d.report(news...)
			news = news[:0]
		}
		if m.Fault != nil || m.Event.Kind == step.EvSynced && m.Event.Failed {
			return false
		}
	}
	return true
}

func (d *Disk) execute(e *step.Effect) Done {
	switch e.Kind {
	case step.FxCreate:
		return newDone(step.EvCreated, e, nil, d.Create(e.File, e.N))
	case step.FxRecycle:
		return Done{Event: step.Event{Kind: step.EvCreated, Token: e.Token}, Fault: d.Recycle(e.From, e.File, e.Data)}
	case step.FxSync:
		return newDone(step.EvSynced, e, nil, d.sync(e.File))
	case step.FxWrite:
		if e.Token != 0 {
			return newDone(step.EvExtended, e, nil, d.Write(e.File, e.Offset, e.Data))
		}
		return Done{Written: e.Data, Shared: e.Shared, Fault: d.Write(e.File, e.Offset, e.Data)}
	default:
		return Done{Fault: d.remove(e.File)}
	}
}

// newDone returns the result that reports the outcome of e to the core.
func newDone(kind step.EventKind, e *step.Effect, data []byte, err error) Done {
	ev := step.Event{Kind: kind, Token: e.Token, Data: data}
	if err != nil {
		ev.Failed, ev.Text = true, err.Error()
	}
	return Done{Event: ev}
}

// Create creates journal file n at its full size, reading as zeros. Later writes then need
// no more disk space, and syncs do not have to update the file size.
func (d *Disk) Create(n uint64, size int64) error {
	name := FileName(n)
	f, err := d.fs.Create(name + newSuffix)
	if err != nil {
		return fmt.Errorf("create journal file: %w", err)
	}
	if err = d.fill(f, size, d.recentSyncsLarge()); err == nil {
		err = d.fs.Rename(name+newSuffix, name)
	}
	if err == nil {
		err = d.fs.Sync()
	}
	if err != nil {
		// Free the disk space. If that fails, the next attempt overwrites the leftover
		// file.
		return errors.Join(fmt.Errorf("create journal file %s of %d bytes: %w", name, size, err),
			f.Close(), d.fs.Remove(name+newSuffix))
	}
	d.setFile(n, f)
	return nil
}

// recentSyncsLarge reports whether the syncs since the previous call averaged more than
// Tuning.LargeSync bytes. It resets the counters.
func (d *Disk) recentSyncsLarge() bool {
	return d.written.Swap(0) > d.tuning.LargeSync*max(1, d.syncs.Swap(0))
}

// fill durably extends an empty file to size bytes of zeros. If stream is true, it
// preallocates the space instead of writing zeros, where the file system supports that.
func (d *Disk) fill(f File, size int64, stream bool) error {
	if r, ok := f.(Reserver); ok && stream {
		if err := r.Reserve(size); !errors.Is(err, errors.ErrUnsupported) {
			return errors.Join(err, f.Sync())
		}
	}
	block := make([]byte, d.tuning.zeroBlockFor(size))
	for at := int64(0); at < size; {
		n := min(size-at, d.awaitZeroBlock(at, int64(len(block))))
		if _, err := f.WriteAt(block[:n], at); err != nil {
			return err
		}
		at += n
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return nil
}

// Recycle reuses the obsolete journal file from as the new file to, and writes head at its
// start. Even after a crash, the file never has its new name without the new header.
func (d *Disk) Recycle(from, to uint64, head []byte) error {
	old, making, name := d.forget(from), FileName(to)+newSuffix, FileName(to)
	if old == nil {
		return fmt.Errorf("recycle journal file %s: it does not exist", FileName(from))
	}
	f, err := old.detach()
	if err != nil {
		return fmt.Errorf("recycle journal file %s: %w", FileName(from), err)
	}
	d.recentSyncsLarge() // reset the counters, so that only later syncs affect the next file
	for _, step := range []func() error{
		func() error { return d.fs.Rename(FileName(from), making) },
		d.fs.Sync,
		func() error { _, err := f.WriteAt(head, 0); return err },
		f.Sync,
		func() error { return d.fs.Rename(making, name) },
		d.fs.Sync,
	} {
		if err == nil {
			err = step()
		}
	}
	if err != nil {
		return errors.Join(fmt.Errorf("recycle journal file %s as %s: %w", FileName(from), name, err), f.Close())
	}
	d.setFile(to, f)
	return nil
}

func (d *Disk) Write(n uint64, at int64, data []byte) error {
	f := d.file(n)
	if f == nil {
		return fmt.Errorf("write journal file %s: it does not exist", FileName(n))
	}
	defer d.recordWrite(time.Now())
	d.ahead.current.Store(n)
	d.written.Add(int64(len(data)))
	if _, err := f.WriteAt(data, at); err != nil {
		return fmt.Errorf("write %d bytes at offset %d of journal file %s: %w", len(data), at, FileName(n), err)
	}
	return nil
}

func (d *Disk) sync(n uint64) error {
	f := d.file(n)
	if f == nil {
		return fmt.Errorf("sync journal file %s: it does not exist", FileName(n))
	}
	defer d.recordSync(time.Now())
	d.syncs.Add(1)
	if err := f.Sync(); err != nil {
		return fmt.Errorf("sync journal file %s: %w", FileName(n), err)
	}
	return nil
}

// recentSyncs is roughly the number of syncs that RecentSyncTime averages.
const recentSyncs = 8

func (d *Disk) recordWrite(start time.Time) {
	took := time.Since(start)
	d.Times.Write.Observe(took.Seconds())
	d.recentSync.Add(int64(took) / recentSyncs)
}

func (d *Disk) recordSync(start time.Time) {
	took := time.Since(start)
	d.Times.Sync.Observe(took.Seconds())
	d.recentSync.Add((int64(took) - d.recentSync.Load()) / recentSyncs)
}

// RecentSyncTime returns the average duration of the last few syncs of the journal, including
// the writes before each.
func (d *Disk) RecentSyncTime() time.Duration { return time.Duration(d.recentSync.Load()) }

func (d *Disk) remove(n uint64) error {
	var failed error
	if f := d.forget(n); f != nil {
		failed = f.Close()
	}
	if err := errors.Join(failed, d.fs.Remove(FileName(n)), d.fs.Sync()); err != nil {
		return fmt.Errorf("remove journal file %s: %w", FileName(n), err)
	}
	return nil
}

// maxFile is the size limit, in bytes, of a journal file that is read whole at startup. It
// is four times the largest configurable file size, because a file is enlarged by the
// records that it starts with and must still be readable.
const maxFile = 4 << 30

// Load opens all journal files and feeds them to the recovery r. It ignores other files in
// the directory.
func (d *Disk) Load(r *core.Recovery) error {
	// The previous process may have been killed before a file's directory entry was
	// durable. Sync it now, or a power loss could lose the file and all later writes to it.
	if err := d.fs.Sync(); err != nil {
		return fmt.Errorf("sync data directory: %w", err)
	}
	names, err := d.feed(r)
	if err != nil {
		return err
	}
	for _, name := range names { // only now, so that a refused directory stays unchanged
		if isUnfinished(name) {
			if err := d.fs.Remove(name); err != nil {
				return fmt.Errorf("remove unfinished journal file: %w", err)
			}
		}
	}
	return nil
}

// feed is like Load, but changes nothing. It returns the names of the directory's entries.
func (d *Disk) feed(r *core.Recovery) (names []string, err error) {
	if names, err = d.fs.List(); err != nil {
		return nil, fmt.Errorf("list data directory: %w", err)
	}
	if err := checkRestored(names); err != nil {
		return nil, err
	}
	var files []core.File
	for _, n := range journalFiles(names) {
		size, err := d.Open(n)
		if err != nil {
			return nil, err
		}
		files = append(files, core.File{Number: n, Size: size})
	}
	return names, r.Load(files, func(n uint64, size int64) ([]byte, error) { return d.ReadAt(n, 0, size) })
}

// Open opens journal file n and returns its size in bytes.
func (d *Disk) Open(n uint64) (size int64, err error) {
	f, err := d.fs.Open(FileName(n))
	if err != nil {
		return 0, fmt.Errorf("open journal file: %w", err)
	}
	d.setFile(n, f)
	return sizeOf(d.file(n), n)
}

// sizeOf returns the size in bytes of f, which is journal file n.
func sizeOf(f File, n uint64) (int64, error) {
	size, err := f.Size()
	if err != nil {
		return 0, fmt.Errorf("get the size of journal file %s: %w", FileName(n), err)
	}
	if size > maxFile {
		return 0, fmt.Errorf("journal file %s has %d bytes, but the broker never writes more than %d; move the file away if it does not belong to this broker", FileName(n), size, maxFile)
	}
	return size, nil
}

// Times holds the latency histograms of journal writes and syncs.
type Times struct{ Write, Sync prometheus.Histogram }

// diskBuckets are the bucket bounds of both histograms, in seconds. They range from a page
// cache write to a failing disk.
var diskBuckets = []float64{50e-6, 100e-6, 200e-6, 500e-6, 1e-3, 2e-3, 5e-3, 10e-3, 20e-3, 50e-3, 100e-3, 200e-3, 500e-3, 1}

func newDiskTimes() Times {
	histogram := func(name, help string) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: diskBuckets})
	}
	return Times{
		Write: histogram("pestle_journal_write_seconds", "Latency of one write to the journal."),
		Sync:  histogram("pestle_journal_sync_seconds", "Latency of one sync of the journal."),
	}
}

// Took records the time since start in h, in seconds.
func Took(h prometheus.Observer, start time.Time) { h.Observe(time.Since(start).Seconds()) }
