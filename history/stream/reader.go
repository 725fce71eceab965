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

// chunk is how much of a file is read at once. It holds many whole lines.
const chunk = 4 * history.MaxLine

// Tail reads a file that is still being written, whole line by whole line. It
// remembers where the last whole line ended and reads again from there, so a
// torn line that its writer later cuts off leaves no trace.
type Tail struct {
	path   string
	file   *os.File // nil until the file exists
	offset int64    // end of the last whole line
	line   int      // its number
	order  history.Sequence
	parser history.Parser
	buf    []byte
	events []history.Event // of the last Read
	spare  []history.Event // of the one before
}

// NewTail returns a Tail of the file at path, which need not exist yet.
func NewTail(path string) *Tail { return &Tail{path: path} }

// Read returns the events of whole lines that were added since the last Read:
// none when there are none, and not all when there are many, so call it until
// it returns none. They are valid until the Read after the next one. A line that is damaged or out of order is an error that
// names file and line, and so is every Read after it.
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

// ReadFile returns the events of a file whose writer may be running, or may start
// again. Like Tail and OpenWriter, it leaves out whatever follows the last newline. Any
// other damage is an error that names the file and line. To judge a history that is no
// longer written, use OpenFile.
func ReadFile(path string) (events []history.Event, err error) {
	if _, err := os.Stat(path); err != nil {
		return nil, fmt.Errorf("read history: %w", err)
	}
	t := NewTail(path)
	defer func() { _ = t.Close() }() // only read: nothing can be lost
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
