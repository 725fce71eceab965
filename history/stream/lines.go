package stream

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"pestle/history"
	"pestle/internal/textfile"
)

// batchSize is the number of events that the parsing goroutine sends at once.
const batchSize = 256

// batch holds consecutive events parsed from a saved file.
type batch struct {
	events []history.Event
	lines  []int // the line number of each event
	torn   int   // the number of the torn last line, if the batch ends with one
	err    error
}

// readAhead parses a file in a goroutine, one batch ahead of the receiver, because parsing
// is half the cost of checking a history. A batch is valid until the next one is received.
// The channel is closed at the end of the file.
func readAhead(path string, ofRun bool, stop <-chan struct{}) <-chan batch {
	batches := make(chan batch)
	go func() {
		defer close(batches)
		send := func(b batch) bool {
			select {
			case batches <- b:
				return b.err == nil
			case <-stop:
				return false
			}
		}
		file, err := os.Open(path)
		if err != nil {
			send(batch{err: fmt.Errorf("open history: %w", err)})
			return
		}
		defer file.Close()
		r := lineReader{path: path, ofRun: ofRun, in: bufio.NewReaderSize(textfile.NewReader(file), chunk)}
		for b, spare := (batch{}), (batch{}); !r.ended; b, spare = spare, b {
			if b = r.read(b); !send(b) {
				return
			}
		}
	}()
	return batches
}

// lineReader parses the lines of a saved file.
type lineReader struct {
	path   string
	ofRun  bool // The file belongs to a run, so its writer may have been killed mid-line.
	in     *bufio.Reader
	line   int
	ended  bool
	order  history.Sequence
	parser history.Parser
}

// read returns the next batch of events, reusing the memory of the given batch.
func (r *lineReader) read(old batch) batch {
	b := batch{events: old.events[:0], lines: old.lines[:0]}
	for !r.ended && len(b.events) < batchSize {
		if err := r.readLine(&b); err != nil {
			return batch{err: fmt.Errorf("%s: %w", Place{r.path, r.line}, err)}
		}
	}
	return b
}

// readLine adds the event of the next line to b, if the line has one.
func (r *lineReader) readLine(b *batch) error {
	line, err := r.in.ReadSlice('\n')
	r.line++
	r.ended = errors.Is(err, io.EOF)
	line = bytes.TrimPrefix(line, []byte(textfile.BOM)) // Concatenated files can have a byte order mark on any line.
	if errors.Is(err, bufio.ErrBufferFull) || len(bytes.TrimSuffix(line, []byte("\n"))) >= history.MaxLine {
		return fmt.Errorf("the line is longer than %d bytes; write one JSON object per line", history.MaxLine)
	}
	if err != nil && !r.ended {
		return err
	}
	if len(bytes.TrimSpace(line)) == 0 {
		return nil
	}
	b.events = append(b.events, history.Event{})
	e := &b.events[len(b.events)-1]
	switch err := r.parser.Parse(line, e); {
	case err == nil:
		b.lines = append(b.lines, r.line)
		return r.order.Check(e)
	// After a crash of the machine, the end of a run's file can hold any bytes.
	case r.ended && (cutOff(line) || r.ofRun && !json.Valid(line)):
		b.events, b.torn = b.events[:len(b.events)-1], r.line
		return nil
	case bytes.IndexByte(line, 0) >= 0:
		return errors.New(textfile.NotText)
	case cutOff(line):
		return errors.New("the line ends in the middle of a JSON object; write each event on one line, and complete or delete a line that was cut off")
	default:
		return err
	}
}

// cutOff reports whether line is a truncated JSON object.
func cutOff(line []byte) bool {
	line = bytes.TrimSpace(line)
	err := json.NewDecoder(bytes.NewReader(line)).Decode(new(json.RawMessage))
	return line[0] == '{' && errors.Is(err, io.ErrUnexpectedEOF)
}
