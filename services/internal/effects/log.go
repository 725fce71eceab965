package effects

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"

	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/workload"
)

const (
	linesPerInput = 8        // bounds the history of a verbose application
	tailBytes     = 1000     // a history line cuts off a longer text
	readAtOnce    = 64 << 10 // also the longest line that is looked at
)

// Log follows the output of one instance, for the lines that name an input.
type Log struct {
	instance, path string
	input          workload.Input
	offset         int64
	lines          map[workload.ID]int
	buffer         []byte
}

// NewLog returns a Log for the file at path, which need not exist yet.
func NewLog(instance, path string, input workload.Input) *Log {
	return &Log{instance: instance, path: path, input: input, lines: map[workload.ID]int{}, buffer: make([]byte, readAtOnce)}
}

// Read calls note for each new line that names an input. The lines only
// explain a violation, so a file that cannot be read counts as empty.
func (l *Log) Read(note func(appnote.Note)) {
	file, err := os.Open(l.path)
	if err != nil {
		return
	}
	defer file.Close()
	n, err := file.ReadAt(l.buffer, l.offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return
	}
	whole := l.buffer[:bytes.LastIndexByte(l.buffer[:n], '\n')+1]
	if len(whole) == 0 && n == len(l.buffer) {
		whole = l.buffer
	}
	l.offset += int64(len(whole))
	for line := range bytes.Lines(withoutColors(whole)) {
		for _, id := range distinctIDs(l.input, line) {
			if l.lines[id]++; l.lines[id] <= linesPerInput {
				note(appnote.Logged{Instance: l.instance, Input: id.String(), Line: quote(line)})
			}
		}
	}
}

// Tail returns the last lines of a log that are not blank, shortened to fit into one note. A file
// that cannot be read counts as empty.
func Tail(path string, most int) (lines []string) {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	_, _ = file.Seek(-readAtOnce, io.SeekEnd) // a shorter file is read from its start
	text, _ := io.ReadAll(io.LimitReader(file, readAtOnce))
	room := tailBytes
	for _, raw := range slices.Backward(bytes.Split(withoutColors(text), []byte("\n"))) {
		line := quote(raw)
		if line == "" {
			continue
		}
		if room -= len(line) + 1; room < 0 || len(lines) == most {
			break
		}
		lines = slices.Insert(lines, 0, line)
	}
	return lines
}

func withoutColors(text []byte) []byte { return []byte(format.WithoutColors(string(text))) }
