package stream

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"pestle/history"
)

// chunk is the number of bytes read from a file at once. It is large enough for several
// maximum-length lines.
const chunk = 4 * history.MaxLine

// Tail reads complete lines from a file that is still being written. Each read starts after
// the last complete line, so a torn line that the writer later truncates has no effect.
type Tail struct {
	path   string
	file   *os.File // nil until the file exists
	offset int64    // end of the last whole line
	line   int      // Number of the last complete line.
	order  history.Sequence
	parser history.Parser
	buf    []byte
	events []history.Event // Events returned by the latest Read.
	spare  []history.Event // Events returned by the Read before that; the next Read reuses their memory.
}

// NewTail returns a Tail of the file at path, which need not exist yet.
func NewTail(path string) *Tail { return &Tail{path: path} }

// Read returns the events of complete lines added since the last call. It may return only
// some of them, so call it until it returns none. The returned slice survives one more call
// of Read and is overwritten by the call after that. A damaged or out-of-order line causes
// an error with the file and line number, in this and every later call.
func (t *Tail) Read() ([]history.Event, error) {
	if t.file == nil {
		file, err := os.Open(t.path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("open history: %w", err)
		}
		t.file, t.buf = file, make([]byte, chunk)
	}
	n, err := t.file.ReadAt(t.buf, t.offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read history: %w", err)
	}
	events := t.spare[:0]
	for rest := t.buf[:n]; ; {
		end := bytes.IndexByte(rest, '\n')
		if end < 0 {
			if len(rest) >= history.MaxLine {
				return nil, fmt.Errorf("%s:%d: the line is longer than %d bytes", t.path, t.line+1, history.MaxLine)
			}
			t.events, t.spare = events, t.events
			return events, nil
		}
		events = append(events, history.Event{})
		e := &events[len(events)-1]
		err := t.parser.Parse(rest[:end+1], e)
		if err == nil {
			err = t.order.Check(e)
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", t.path, t.line+1, err)
		}
		rest = rest[end+1:]
		t.offset += int64(end) + 1
		t.line++
	}
}

// Close closes the file.
func (t *Tail) Close() error {
	if t.file == nil {
		return nil
	}
	return t.file.Close()
}

// ReadFile returns the events of a file whose writer may still be running or may restart.
// Like Tail and OpenWriter, it ignores the bytes after the last newline. Any other damage
// is an error that names the file and line. To check a history that is no longer being
// written, use OpenFile.
func ReadFile(path string) (events []history.Event, err error) {
	if _, err := os.Stat(path); err != nil {
		return nil, fmt.Errorf("read history: %w", err)
	}
	t := NewTail(path)
	defer func() { _ = t.Close() }() // The file was only read, so a close error loses no data.
	for {
		more, err := t.Read()
		if err != nil {
			return nil, err
		}
		if len(more) == 0 {
			return events, nil
		}
		events = append(events, more...)
	}
}
