package disk

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// rewriteAfter is a threshold in bytes. The log of unsynced changes is compacted when it
// exceeds twice the size of its initial snapshot plus this threshold.
const rewriteAfter = 8 << 20

// ledger is a log file that records which data is unsynced or corrupted, so that this
// survives a kill of the process. It is never synced, because the page cache survives a
// kill.
type ledger struct {
	path      string
	file      *os.File
	buffer    bytes.Buffer
	encoder   *gob.Encoder
	size      int64 // current size of the file, in bytes
	compactAt int64 // size in bytes above which the file is compacted
}

// readLedger replays the log file at path. It returns the resulting model of the disk, and
// whether the file existed. It ignores a final record that a kill truncated.
func readLedger(path string) (*medium, bool, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return newMedium(), false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("read the fault-injecting file system's log of unsynced changes: %w", err)
	}
	defer f.Close()
	m, d := newMedium(), gob.NewDecoder(f)
	for n := 0; ; n++ {
		var r record
		if d.Decode(&r) != nil {
			return m, n > 0, nil // end of file, or a truncated record
		}
		m.apply(&r)
	}
}

// rewrite replaces the log file with a single snapshot of m.
func (l *ledger) rewrite(m *medium) error {
	f, err := os.Create(l.path + ".new")
	if err != nil {
		return fmt.Errorf("create the fault-injecting file system's log of unsynced changes: %w", err)
	}
	if l.file != nil {
		l.file.Close()
	}
	l.file, l.size = f, 0
	l.encoder = gob.NewEncoder(&l.buffer)
	if err := l.append(&record{Snapshot: m}); err != nil {
		return err
	}
	l.compactAt = 2*l.size + rewriteAfter
	if err := os.Rename(l.path+".new", l.path); err != nil {
		return fmt.Errorf("create the fault-injecting file system's log of unsynced changes: %w", err)
	}
	return nil
}

func (l *ledger) append(r *record) error {
	l.buffer.Reset()
	if err := l.encoder.Encode(r); err != nil {
		return fmt.Errorf("encode a record for the fault-injecting file system's log of unsynced changes: %w", err)
	}
	n, err := l.file.Write(l.buffer.Bytes())
	l.size += int64(n)
	if err != nil {
		return fmt.Errorf("write the fault-injecting file system's log of unsynced changes: %w", err)
	}
	return nil
}
