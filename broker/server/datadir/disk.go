// Package datadir is a broker's data directory: a file system that can be
// another one in tests and under chaos, the disk that carries out what the core
// wants done to its journal files, and what can be read of a journal from which
// no broker starts.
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
	"pestle/broker/server/queue"
	"pestle/broker/step"
)

// Journal files are named journal-<sequence, 16 hex digits>.log. One that is
// being made has newSuffix until it is whole, so that recovery never meets
// half a file.
const (
	filePrefix = "journal-"
	fileSuffix = ".log"
	newSuffix  = ".new"
)

// FileName is the name of a journal file.
func FileName(file uint64) string {
	return fmt.Sprintf("%s%016x%s", filePrefix, file, fileSuffix)
}

// parseFileName is the inverse of fileName; false for any other name.
func parseFileName(name string) (uint64, bool) {
	digits := strings.TrimSuffix(strings.TrimPrefix(name, filePrefix), fileSuffix)
	file, err := strconv.ParseUint(digits, 16, 64)
	return file, err == nil && name == FileName(file)
}

// isUnfinished reports whether name is a journal file that a crash left half
// made.
func isUnfinished(name string) bool {
	whole, found := strings.CutSuffix(name, newSuffix)
	_, ours := parseFileName(whole)
	return found && ours
}

// zeroBlock is how much of a new file is written and synced at once, in bytes:
// no sync of the journal has to wait for more.
const zeroBlock = 256 << 10

// largeSync is how many bytes a sync has to bring, on average, for zeros not to be worth it. They
// spare each sync a write of the file system's own records, and have every byte written twice.
const largeSync = 32 << 10

// Disk carries out the core's disk effects: writes and syncs one after another in
// the order they were issued, and so, beside them, what makes and removes files.
// Reads are beside both.
type Disk struct {
	fs    FS
	tell  func(...Done)
	Times Times

	Changes *queue.Queue[step.Effect] // writes and syncs
	Making  *queue.Queue[step.Effect] // of files, and their removal
	Reads   *queue.Queue[step.Effect]

	mu    sync.Mutex
	files map[uint64]File // every journal file, open
	spare []byte          // memory for the next read

	written, syncs atomic.Int64 // of the journal, since a file was made or used again
}

// Done says how an effect went.
type Done struct {
	Event   step.Event // Kind 0: none
	Written []byte     // Data of an FxWrite that the kernel has taken
	Fault   error      // the disk failed in a way the core has no event for
}

// New returns the disk of a data directory; it tells how effects went.
func New(fs FS, tell func(...Done)) *Disk {
	return &Disk{
		fs: fs, tell: tell, Times: newDiskTimes(), files: map[uint64]File{},
		Changes: queue.New[step.Effect](), Making: queue.New[step.Effect](), Reads: queue.New[step.Effect](),
	}
}

func (d *Disk) file(n uint64) File {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.files[n]
}

func (d *Disk) setFile(n uint64, f File) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.files[n] = f
}

func (d *Disk) forget(n uint64) File {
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

// Change runs the effects of one queue in order until stop is closed. The first
// failure that the core has no event for ends it: what follows on such a disk
// could only make things worse. That a write is done is told with what follows
// it, so that the loop is woken once for both.
func (d *Disk) Change(effects *queue.Queue[step.Effect], stop <-chan struct{}) {
	var batch []step.Effect
	var news []Done
	for {
		select {
		case <-effects.Wake:
		case <-stop:
			return
		}
		batch = effects.Take(batch)
		for i := range batch {
			m := d.carryOut(&batch[i])
			news = append(news, m)
			if m.Event.Kind != 0 || m.Fault != nil || i == len(batch)-1 {
				d.tell(news...)
				clear(news)
				news = news[:0]
			}
			if m.Fault != nil || m.Event.Kind == step.EvSynced && m.Event.Failed {
				return
			}
		}
	}
}

func (d *Disk) carryOut(e *step.Effect) Done {
	switch e.Kind {
	case step.FxCreate:
		return answer(step.EvCreated, e, nil, d.Create(e.File, e.N))
	case step.FxRecycle:
		return Done{Event: step.Event{Kind: step.EvCreated, Token: e.Token}, Fault: d.Recycle(e.From, e.File, e.Data)}
	case step.FxSync:
		return answer(step.EvSynced, e, nil, d.sync(e.File))
	case step.FxWrite:
		return Done{Written: e.Data, Fault: d.Write(e.File, e.Offset, e.Data)}
	default:
		return Done{Fault: d.remove(e.File)}
	}
}

// answer is the event that tells how an effect went.
func answer(kind step.EventKind, e *step.Effect, data []byte, err error) Done {
	ev := step.Event{Kind: kind, Token: e.Token, Data: data}
	if err != nil {
		ev.Failed, ev.Text = true, err.Error()
	}
	return Done{Event: ev}
}

// Create makes a whole file that reads as zeros, so that a later write to it needs no
// more room, and its sync changes no size.
func (d *Disk) Create(n uint64, size int64) error {
	name := FileName(n)
	f, err := d.fs.Create(name + newSuffix)
	if err != nil {
		return fmt.Errorf("create journal file: %w", err)
	}
	if err = fill(f, size, d.streams()); err == nil {
		err = d.fs.Rename(name+newSuffix, name)
	}
	if err == nil {
		err = d.fs.Sync()
	}
	if err != nil {
		// Give the space back; what is left in the way is overwritten next time.
		return errors.Join(fmt.Errorf("create journal file %s of %d bytes: %w", name, size, err),
			f.Close(), d.fs.Remove(name+newSuffix))
	}
	d.setFile(n, f)
	return nil
}

// streams reports that the syncs since the last call were large.
func (d *Disk) streams() bool { return d.written.Swap(0) > largeSync*max(1, d.syncs.Swap(0)) }

// fill gives an empty file so many zeros, durably. For a stream they are only reserved,
// where the file system can do that.
func fill(f File, size int64, stream bool) error {
	if r, ok := f.(Reserver); ok && stream {
		if err := r.Reserve(size); !errors.Is(err, errors.ErrUnsupported) {
			return errors.Join(err, f.Sync())
		}
	}
	block := make([]byte, min(size, zeroBlock))
	for at := int64(0); at < size; at += zeroBlock {
		if _, err := f.WriteAt(block[:min(size-at, zeroBlock)], at); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return nil
}

// Recycle makes a file that nothing needs the file to come. It has its old name
// or its new one, and never the new one without the new beginning.
func (d *Disk) Recycle(from, to uint64, head []byte) error {
	f, making, name := d.forget(from), FileName(to)+newSuffix, FileName(to)
	if f == nil {
		return fmt.Errorf("recycle journal file %s: it does not exist", FileName(from))
	}
	d.streams() // the next file goes by what comes from here on
	var err error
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
	defer Took(d.Times.Write, time.Now())
	d.written.Add(int64(len(data)))
	if _, err := f.WriteAt(data, at); err != nil {
		return fmt.Errorf("write %d bytes at %d of journal file %s: %w", len(data), at, FileName(n), err)
	}
	return nil
}

func (d *Disk) sync(n uint64) error {
	f := d.file(n)
	if f == nil {
		return fmt.Errorf("sync journal file %s: it does not exist", FileName(n))
	}
	defer Took(d.Times.Sync, time.Now())
	d.syncs.Add(1)
	if err := f.Sync(); err != nil {
		return fmt.Errorf("sync journal file %s: %w", FileName(n), err)
	}
	return nil
}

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

// Read runs the reads until stop is closed.
func (d *Disk) Read(stop <-chan struct{}) {
	var batch []step.Effect
	for {
		select {
		case <-d.Reads.Wake:
		case <-stop:
			return
		}
		batch = d.Reads.Take(batch)
		for i := range batch {
			data, err := d.ReadAt(batch[i].File, batch[i].Offset, batch[i].N)
			d.tell(answer(step.EvRead, &batch[i], data, err))
		}
	}
}

// Release takes back what ReadAt returned, and nobody needs any more.
func (d *Disk) Release(data []byte) {
	const most = 2 << 20 // bytes that are kept
	d.mu.Lock()
	defer d.mu.Unlock()
	if n := cap(data); n > cap(d.spare) && n <= most {
		d.spare = data
	}
}

// room returns memory for so many bytes.
func (d *Disk) room(size int64) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	if int64(cap(d.spare)) < size {
		return make([]byte, size)
	}
	data := d.spare[:size]
	d.spare = nil
	return data
}

// ReadAt reads a part of a journal file.
func (d *Disk) ReadAt(n uint64, at, size int64) ([]byte, error) {
	f := d.file(n)
	if f == nil {
		return nil, fmt.Errorf("read journal file %s: it does not exist", FileName(n))
	}
	data := d.room(size)
	if _, err := f.ReadAt(data, at); err != nil && size > 0 {
		return nil, fmt.Errorf("read %d bytes at %d of journal file %s: %w", size, at, FileName(n), err)
	}
	return data, nil
}

// maxFile bounds a journal file that is read whole at the start, in bytes. The largest
// size that can be asked for is a quarter of it: a file is made larger than that by what
// it begins with, and must be read again.
const maxFile = 4 << 30

// Load opens every journal file there is and lets r read what it wants of them.
// Files that are not the journal's are left alone.
func (d *Disk) Load(r *core.Recovery) error {
	// A name that was not durable when its process was killed must not go, with
	// everything that is written to the file from now on.
	if err := d.fs.Sync(); err != nil {
		return fmt.Errorf("sync data directory: %w", err)
	}
	names, err := d.fs.List()
	if err != nil {
		return fmt.Errorf("list data directory: %w", err)
	}
	var files []core.File
	for _, name := range names { // sorted, and so are the fixed-width numbers in them
		if isUnfinished(name) {
			if err := d.fs.Remove(name); err != nil {
				return fmt.Errorf("remove unfinished journal file: %w", err)
			}
		}
		n, ours := parseFileName(name)
		if !ours {
			continue
		}
		size, err := d.Open(n)
		if err != nil {
			return err
		}
		files = append(files, core.File{Number: n, Size: size})
	}
	return r.Load(files, func(n uint64, size int64) ([]byte, error) { return d.ReadAt(n, 0, size) })
}

// Open opens a journal file and returns how many bytes it has.
func (d *Disk) Open(n uint64) (size int64, err error) {
	f, err := d.fs.Open(FileName(n))
	if err != nil {
		return 0, fmt.Errorf("open journal file: %w", err)
	}
	d.setFile(n, f)
	if size, err = f.Size(); err != nil {
		return 0, fmt.Errorf("size of journal file %s: %w", FileName(n), err)
	}
	if size > maxFile {
		return 0, fmt.Errorf("journal file %s is %d bytes long, and none is written longer than %d; move it away if it is not this broker's", FileName(n), size, maxFile)
	}
	return size, nil
}

// Times is how long the journal's disk takes.
type Times struct{ Write, Sync prometheus.Histogram }

// diskBuckets are the bounds of both histograms, in seconds: from a write into
// the page cache to a disk that should be replaced.
var diskBuckets = []float64{50e-6, 100e-6, 200e-6, 500e-6, 1e-3, 2e-3, 5e-3, 10e-3, 20e-3, 50e-3, 100e-3, 200e-3, 500e-3, 1}

func newDiskTimes() Times {
	histogram := func(name, help string) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: diskBuckets})
	}
	return Times{
		Write: histogram("pestle_journal_write_seconds", "Time the operating system took for one write of the journal."),
		Sync:  histogram("pestle_journal_sync_seconds", "Time the disk took to make the journal's writes durable."),
	}
}

// Took observes the time since start.
func Took(h prometheus.Observer, start time.Time) { h.Observe(time.Since(start).Seconds()) }
