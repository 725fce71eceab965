package server

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"pestle/broker/internal/queue"
	"pestle/broker/nsq"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

func TestForeignFilesAreLeftAloneAndUnfinishedOnesRemoved(t *testing.T) {
	dir := t.TempDir()
	foreign := []string{"notes.txt", "journal-1.log", "journal-000000000000000G.log", "other.log.new"}
	unfinished := datadir.FileName(9) + ".new"
	for _, name := range append([]string{unfinished}, foreign...) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("mine"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := startIn(t, dir).end(t); err != nil {
		t.Fatal(err)
	}
	for _, name := range foreign {
		if data, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(data) != "mine" {
			t.Errorf("%s: %q, %v; want it untouched", name, data, err)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, unfinished)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s is still there (%v)", unfinished, err)
	}
}

func TestFailedDiskEndsTheBrokerWithoutAnAck(t *testing.T) {
	for _, op := range []string{"sync", "write"} {
		t.Run(op, func(t *testing.T) {
			fs := &faultFS{FS: openDir(t, t.TempDir())}
			b := start(t, testConfig(fs))
			p := dial(t, b.TCPAddr().String(), nsq.ClientConfig{})
			p.Publish("t", []byte("good"))
			p.want(nsq.NoticePublished)
			fs.set(op, errors.New("the disk is gone"))
			p.Publish("t", []byte("doomed"))
			if n, err := p.next(); err == nil {
				t.Fatalf("an answer though the %s failed: %+v", op, n)
			}
			if err := b.wait(t); !isExit(err) || !strings.Contains(err.Error(), "the disk is gone") {
				t.Fatalf("Run returned %v, want an ExitError with the cause", err)
			}
		})
	}
}

func TestFullDiskAtTheFirstStartIsAStartError(t *testing.T) {
	fs := &faultFS{FS: openDir(t, t.TempDir())}
	fs.set("create", errors.New("no space left on device"))
	s, err := Open(testConfig(fs))
	if err != nil {
		t.Fatal(err)
	}
	err = s.Run(t.Context())
	if err == nil || isExit(err) || !strings.Contains(err.Error(), "no space left on device") {
		t.Fatalf("Run returned %v, want the disk's error, and no ExitError", err)
	}
}

func TestCreatedFilesAreWholeOrAbsent(t *testing.T) {
	dir := t.TempDir()
	fs := &faultFS{FS: openDir(t, dir)}
	d := datadir.New(fs, nil)
	const size = 256<<10 + 12345
	if err := d.Create(7, size); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(filepath.Join(dir, datadir.FileName(7)))
	if err != nil || !bytes.Equal(data, make([]byte, size)) {
		t.Fatalf("%d bytes, %v; want %d zeros", len(data), err, size)
	}
	for _, op := range []string{"write", "sync"} {
		fs.set(op, errors.New("full"))
		if err := d.Create(8, size); err == nil {
			t.Fatalf("create succeeded though its %s failed", op)
		}
		fs.set(op, nil)
		names, err := fs.List()
		if want := []string{datadir.FileName(7)}; err != nil || !slices.Equal(names, want) {
			t.Fatalf("after a failed %s: %v, %v; want %v", op, names, err, want)
		}
	}
}

// An old journal file is reused by giving it a new header and name. Whichever step of that
// fails, the file has its old name and old header, its new name and new header, or a
// temporary name that recovery ignores.
func TestRecycledFileSurvivesAFailureAtAnyStep(t *testing.T) {
	const size = 100
	dir := t.TempDir()
	faults := &faultFS{FS: openDir(t, dir)}
	d := datadir.New(faults, nil)
	for _, err := range []error{d.Create(1, size), d.Write(1, size-1, []byte("x")), d.Recycle(1, 3, []byte("head"))} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if names := namesIn(t, dir); !slices.Equal(names, []string{datadir.FileName(3)}) {
		t.Fatalf("the files are %v", names)
	}
	got, err := d.ReadAt(3, 0, size)
	want := append([]byte("head"), make([]byte, size-4)...)
	want[size-1] = 'x'
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("the file is not what it was behind its new beginning: %v", err)
	}
	for _, op := range []string{"write", "sync"} {
		faults.set(op, errors.New("the disk is gone"))
		last := datadir.FileName(3)
		err := d.Recycle(3, 4, []byte("none"))
		faults.set(op, nil)
		if err == nil || !strings.Contains(err.Error(), "recycle journal file "+last+" as "+datadir.FileName(4)+": ") {
			t.Errorf("a failed %s: %v", op, err)
		}
		if names := namesIn(t, dir); slices.Contains(names, datadir.FileName(4)) || slices.Contains(names, last) {
			t.Errorf("after a failed %s there are %v", op, names)
		}
		if err := os.Rename(filepath.Join(dir, datadir.FileName(4)+".new"), filepath.Join(dir, last)); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Open(3); err != nil {
			t.Fatal(err)
		}
	}
}

func namesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	list, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range list {
		names = append(names, e.Name())
	}
	return names
}

func TestConcurrentPublishersShareSyncs(t *testing.T) {
	fs := &countingFS{FS: openDir(t, t.TempDir())}
	b := start(t, testConfig(fs))
	before := fs.syncs()
	const clients, each = 16, 50
	var publishers []*client
	for range clients {
		publishers = append(publishers, dial(t, b.TCPAddr().String(), nsq.ClientConfig{}))
	}
	for range each {
		for _, p := range publishers {
			p.Publish("t", []byte("x"))
			p.push()
		}
		for _, p := range publishers {
			p.want(nsq.NoticePublished)
		}
	}
	if syncs := fs.syncs() - before; syncs > clients*each/2 {
		t.Errorf("%d publishes took %d syncs; want them shared", clients*each, syncs)
	}
}

// countingFS counts syncs of files.
type countingFS struct {
	datadir.FS
	mu    sync.Mutex
	count int
}

func (f *countingFS) syncs() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count
}

func (f *countingFS) Create(name string) (datadir.File, error) {
	file, err := f.FS.Create(name)
	return countingFile{file, f}, err
}

type countingFile struct {
	datadir.File
	fs *countingFS
}

func (f countingFile) Sync() error {
	f.fs.mu.Lock()
	f.fs.count++
	f.fs.mu.Unlock()
	return f.File.Sync()
}

// syncWatch is an FS that calls a callback whenever one of its files is synced.
type syncWatch struct {
	datadir.FS
	at func()
}

func (w syncWatch) Create(name string) (datadir.File, error) {
	f, err := w.FS.Create(name)
	return watchedFile{f, w.at}, err
}

type watchedFile struct {
	datadir.File
	at func()
}

func (f watchedFile) Sync() error {
	f.at()
	return f.File.Sync()
}

// Every disk result wakes the loop, so a completed write is reported together with the sync
// that follows it. If no sync follows, the write is reported at once.
func TestWriteIsReportedWithTheFollowingSync(t *testing.T) {
	mail := queue.New[message]()
	var early []message
	d := datadir.New(syncWatch{openDir(t, t.TempDir()), func() { early = append(early, mail.Take(nil)...) }}, diskCallback(mail))
	stop := make(chan struct{})
	over := make(chan struct{})
	go func() { defer close(over); d.Change(d.Changes, stop) }()
	defer func() { close(stop); <-over; _ = d.Close() }()
	told := func(count int) (got []message) {
		for len(got) < count {
			receive(t, mail.Wake, "news of the disk")
			got = append(got, mail.Take(nil)...)
		}
		return got
	}
	d.Changes.Put(step.Effect{Kind: step.FxCreate, Token: 1, File: 1, N: 100})
	told(1)
	d.Changes.Put(
		step.Effect{Kind: step.FxWrite, File: 1, Data: []byte("ab")},
		step.Effect{Kind: step.FxSync, Token: 2, File: 1},
		step.Effect{Kind: step.FxWrite, File: 1, Offset: 2, Data: []byte("c")},
	)
	got := told(3)
	if len(got[0].written) != 2 || got[1].event.Kind != step.EvSynced || got[1].event.Failed || len(got[2].written) != 1 {
		t.Errorf("told %+v, want a write of 2 bytes, the sync, and a write of 1", got)
	}
	if len(early) > 0 {
		t.Errorf("%+v was told while the sync ran", early)
	}
}

// A journal file can exceed --journal-file-size (at most 1 GiB) by an eighth or more, and
// must still open.
func TestFilesOfTheLargestSizeAreOpenedAgain(t *testing.T) {
	dir := t.TempDir()
	const size = 1<<30 + 1<<30/8
	path := filepath.Join(dir, datadir.FileName(2))
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, size); err != nil { // a sparse file, which uses no disk space
		t.Fatal(err)
	}
	d := datadir.New(openDir(t, dir), nil)
	if got, err := d.Open(2); err != nil || got != size {
		t.Errorf("%d bytes, %v", got, err)
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

// Zero-filling a new file makes small syncs cheaper. After large syncs, the file is only
// preallocated, to avoid writing every byte twice.
func TestFilesArePreallocatedAfterLargeSyncs(t *testing.T) {
	const size = 1 << 20
	for name, c := range map[string]struct {
		batch   int // bytes per sync before the file is created
		refusal error
		zeros   bool
		failure string
	}{
		"small syncs":                 {batch: 1 << 10, zeros: true},
		"large syncs":                 {batch: 128 << 10},
		"a file system that cannot":   {batch: 128 << 10, refusal: syscall.EOPNOTSUPP, zeros: true},
		"a file system that has none": {batch: 128 << 10, refusal: syscall.ENOSPC, failure: "no space left"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			fs := &reservingFS{FS: openDir(t, dir), refusal: c.refusal}
			done := make(chan datadir.Done, 64)
			d := datadir.New(fs, func(news ...datadir.Done) {
				for _, x := range news {
					done <- x
				}
			})
			stop := make(chan struct{})
			defer func() { close(stop); _ = d.Close() }()
			go d.Change(d.Changes, stop)
			if err := d.Create(1, size); err != nil {
				t.Fatal(err)
			}
			for i := range 4 {
				d.Changes.Put(
					step.Effect{Kind: step.FxWrite, File: 1, Offset: int64(i * c.batch), Data: make([]byte, c.batch)},
					step.Effect{Kind: step.FxSync, File: 1},
				)
				receive(t, done, "the write")
				receive(t, done, "its sync")
			}
			fs.written = 0
			err := d.Create(2, size)
			data, missing := os.ReadFile(filepath.Join(dir, datadir.FileName(2)))
			switch {
			case c.failure != "":
				if err == nil || !strings.Contains(err.Error(), c.failure) || len(namesIn(t, dir)) != 1 {
					t.Errorf("it ends with %v and leaves %v", err, namesIn(t, dir))
				}
			case err != nil || missing != nil || !bytes.Equal(data, make([]byte, size)):
				t.Errorf("the file has %d bytes, want %d zeros: %v, %v", len(data), size, err, missing)
			case (fs.written > 0) != c.zeros:
				t.Errorf("%d bytes were written to make it", fs.written)
			}
		})
	}
}

// reservingFS tracks how much is written to its files, and can make Reserve fail.
type reservingFS struct {
	datadir.FS
	refusal error
	written int
}

func (f *reservingFS) Create(name string) (datadir.File, error) {
	file, err := f.FS.Create(name)
	return reservingFile{file, f}, err
}

type reservingFile struct {
	datadir.File
	fs *reservingFS
}

func (f reservingFile) WriteAt(data []byte, at int64) (int, error) {
	f.fs.written += len(data)
	return f.File.WriteAt(data, at)
}

func (f reservingFile) Reserve(size int64) error {
	if f.fs.refusal != nil {
		return f.fs.refusal
	}
	return f.File.(datadir.Reserver).Reserve(size)
}
