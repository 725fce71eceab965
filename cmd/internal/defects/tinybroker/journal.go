//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	segmentSize = 16 << 10 // small, so that a backlog spans several files
	// With direct I/O, each write has whole blocks, and lands in a file that has its full size already.
	blockSize        = 4096
	largeSegmentSize = 8 << 20
	syncRetryPause   = 10 * time.Millisecond
)

// errUnsaved is the error of a commit that strandsRequeued survives. The next commit tries the records again.
var errUnsaved = errors.New("the records could not be written")

// record is one change of the queue. In a segment, it is a line with a checksum and JSON.
type record struct {
	ID      uint64
	Tube    string        `json:",omitempty"` // set if the message is new
	Body    []byte        `json:",omitempty"`
	Lease   time.Duration `json:",omitempty"`
	Due     time.Time     `json:",omitzero"`
	Deleted bool          `json:",omitempty"`
}

func (r record) encode() []byte {
	text, _ := json.Marshal(r) // it fails only for a year beyond 9999, and a delay has 32 bits
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(text), text)
}

// decodeSegment returns the records before the first damaged one, and reports whether there is one.
func decodeSegment(data []byte) (records []record, torn bool) {
	for line := range bytes.Lines(bytes.TrimRight(data, "\x00")) {
		line = bytes.TrimLeft(line, "\x00") // the padding of a direct write
		_, text, _ := bytes.Cut(line, []byte(" "))
		var r record
		if json.Unmarshal(text, &r) != nil || !bytes.Equal(r.encode(), line) {
			return records, true
		}
		records = append(records, r)
	}
	return records, false
}

// journal is a series of segment files. Each start begins a new one, so nothing follows a torn record.
type journal struct {
	dir    string
	defect defect

	adding  sync.Mutex
	pending []byte

	writing sync.Mutex
	number  int // of the current segment
	file    *os.File
	size    int
	failure error
	unsaved []byte // the records whose write has failed, if the broker goes on
}

// openJournal returns the records that a directory has, and a journal that continues them.
func openJournal(dir string, d defect) (*journal, []record, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	j := &journal{dir: dir, defect: d}
	var all []record
	for _, entry := range entries {
		if _, err := fmt.Sscanf(entry.Name(), "segment.%d", &j.number); err != nil {
			continue
		}
		data, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, nil, err
		}
		records, torn := decodeSegment(data)
		if torn && d == refusesTornTail {
			return nil, nil, fmt.Errorf("%s is corrupt", entry.Name())
		}
		all = append(all, records...)
	}
	if d == rewritesInPlace {
		return j, all, j.rewrite(all)
	}
	return j, all, j.beginSegment()
}

// rewrite writes a pid file. Then it empties the only segment, and writes its records back.
func (j *journal) rewrite(records []record) (err error) {
	if err := os.WriteFile(filepath.Join(j.dir, "server.pid"), fmt.Appendln(nil, os.Getpid()), 0o644); err != nil {
		return err
	}
	var data []byte
	for _, r := range records {
		data = append(data, r.encode()...)
	}
	j.file, err = os.Create(filepath.Join(j.dir, "segment.000001"))
	if err != nil {
		return err
	}
	_, err = j.file.Write(data)
	return errors.Join(err, j.file.Sync(), syncPath(j.dir))
}

func (j *journal) beginSegment() error {
	j.number++
	path := filepath.Join(j.dir, fmt.Sprintf("segment.%06d", j.number))
	file, err := j.create(path)
	if err != nil {
		return err
	}
	if j.file != nil {
		j.file.Close()
	}
	j.file, j.size = file, 0
	if j.defect == skipsDirSync || j.defect == neverSyncs {
		return nil
	}
	return syncPath(j.dir)
}

func (j *journal) create(path string) (*os.File, error) {
	if j.defect != trustsDirectIO {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err == nil && j.defect == logsAndIgnores {
			err = file.Truncate(largeSegmentSize) // so that a full disk fails only the log
		}
		return file, err
	}
	if err := errors.Join(os.WriteFile(path, make([]byte, largeSegmentSize), 0o644), syncPath(path)); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_WRONLY|syscall.O_DIRECT, 0)
}

func syncPath(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// add puts a record into the next commit.
func (j *journal) add(r record) {
	if j.defect == keepsInMemory || j.defect == forgetsFinishes && r.Deleted {
		return
	}
	j.adding.Lock()
	defer j.adding.Unlock()
	j.pending = append(j.pending, r.encode()...)
}

// commit makes all added records durable. After any failure but errUnsaved, every commit fails.
func (j *journal) commit() error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.adding.Lock()
	data := j.pending
	j.pending = nil
	j.adding.Unlock()
	mayRetry := errors.Is(j.failure, errUnsaved)
	if j.failure == nil && len(data) > 0 || mayRetry {
		j.failure = j.store(data)
	}
	return j.failure
}

func (j *journal) store(data []byte) error {
	if j.defect == trustsDirectIO {
		return j.storeDirectly(data)
	}
	if j.defect == logsAndIgnores {
		j.log(len(data))
	}
	data = slices.Concat(j.unsaved, data)
	err := j.write(data)
	if err != nil && (j.defect == savesLater || j.defect == strandsRequeued) {
		j.unsaved = data
		j.size = segmentSize // so that nothing follows a torn record
		if j.defect == strandsRequeued {
			return errUnsaved
		}
		return nil
	}
	j.unsaved = nil
	if err != nil || j.defect == neverSyncs {
		return err
	}
	err = j.file.Sync()
	for err != nil && j.defect == retriesSync {
		time.Sleep(syncRetryPause)
		err = j.file.Sync()
	}
	return err
}

// write appends to the current segment, or to a new one if that is full.
func (j *journal) write(data []byte) error {
	hasOneSegment := j.defect == rewritesInPlace || j.defect == logsAndIgnores
	if j.size >= segmentSize && !hasOneSegment {
		if err := j.beginSegment(); err != nil {
			return err
		}
	}
	j.size += len(data)
	_, err := j.file.Write(data)
	if j.defect == ignoresWriteError || j.defect == logsAndIgnores {
		return nil
	}
	return err
}

// log adds a line to a file beside the segments. As usual for a log, an error is ignored.
func (j *journal) log(size int) {
	file, err := os.OpenFile(filepath.Join(j.dir, "server.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err == nil {
		fmt.Fprintln(file, "storing", size, "bytes")
		file.Close()
	}
}

// storeDirectly bypasses the page cache, and leaves the data in the cache of the disk.
func (j *journal) storeDirectly(data []byte) error {
	size := (len(data) + blockSize - 1) / blockSize * blockSize
	if j.size+size > largeSegmentSize {
		if err := j.beginSegment(); err != nil {
			return err
		}
	}
	aligned, err := syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return err
	}
	copy(aligned, data)
	j.size += size
	_, err = j.file.Write(aligned)
	return errors.Join(err, syscall.Munmap(aligned))
}
