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
	"sync"
	"syscall"
	"time"
)

const (
	segmentSize = 16 << 10 // small, so that a backlog spans several files
	// With direct I/O, each write has whole blocks, and lands in a file that has its full size already.
	blockSize         = 4096
	directSegmentSize = 8 << 20
	syncRetryPause    = 10 * time.Millisecond
)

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
	return j, all, j.beginSegment()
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
		return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	}
	if err := errors.Join(os.WriteFile(path, make([]byte, directSegmentSize), 0o644), syncPath(path)); err != nil {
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

// commit makes all added records durable. After one failure, every commit fails.
func (j *journal) commit() error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.adding.Lock()
	data := j.pending
	j.pending = nil
	j.adding.Unlock()
	if j.failure == nil && len(data) > 0 {
		j.failure = j.store(data)
	}
	return j.failure
}

func (j *journal) store(data []byte) error {
	if j.defect == trustsDirectIO {
		return j.storeDirectly(data)
	}
	if j.size >= segmentSize {
		if err := j.beginSegment(); err != nil {
			return err
		}
	}
	j.size += len(data)
	if _, err := j.file.Write(data); err != nil && j.defect != ignoresWriteError {
		return err
	}
	if j.defect == neverSyncs {
		return nil
	}
	err := j.file.Sync()
	for err != nil && j.defect == retriesSync {
		time.Sleep(syncRetryPause)
		err = j.file.Sync()
	}
	return err
}

// storeDirectly bypasses the page cache, and leaves the data in the cache of the disk.
func (j *journal) storeDirectly(data []byte) error {
	size := (len(data) + blockSize - 1) / blockSize * blockSize
	if j.size+size > directSegmentSize {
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
