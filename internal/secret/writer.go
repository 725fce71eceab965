package secret

import (
	"io"
	"slices"
	"strings"
)

const (
	// keptContext is how much of a line a Writer remembers, to recognise a mark or a word's start.
	keptContext = 256
	// minHeld is the length from which the start of a secret is held back inside a word too.
	minHeld = 3
)

// Writer hides secrets as Hider.Quoted does, also if they are split across writes. It holds back
// only an end that may be the start of a secret, so a prompt without a newline is written at once.
type Writer struct {
	to      io.Writer
	hider   *Hider
	starts  []string // every spelling of every secret
	context string   // the latest input of this line that has been written
	held    string
}

// Writer returns a Writer that writes to w. Call Flush after the last write.
func (h *Hider) Writer(w io.Writer) *Writer {
	writer := &Writer{to: w, hider: h}
	if !h.IsEmpty() {
		writer.starts = slices.Concat(h.distinctive, h.unusual, h.ordinary)
	}
	return writer
}

func (w *Writer) Write(data []byte) (int, error) {
	if w.hider.IsEmpty() {
		return w.to.Write(data)
	}
	text := w.context + w.held + string(data)
	found := w.hider.find(text, isInWord)
	end := len(text) - w.undecided(text)
	for _, s := range found {
		if s.start < end && end < s.end {
			end = s.start
		}
	}
	return len(data), w.writeUntil(text, max(end, len(w.context)), found)
}

// undecided returns the length of the end of text that may belong to a secret.
func (w *Writer) undecided(text string) int {
	length := longestStart(text, w.starts, 1)
	if length < minHeld && !startsWord(text, len(text)-length, isInWord) {
		length = 0
	}
	for _, m := range w.hider.marked {
		started := longestStart(text, []string{m.Value}, 1)
		if started > length && strings.Contains(text[max(0, len(text)-started-keptContext):], m.Before) {
			length = started
		}
	}
	return length
}

// Flush writes what has been held back. It hides the start of a secret that was cut off.
func (w *Writer) Flush() error {
	if w.held == "" {
		return nil
	}
	text := w.context + w.held
	found := w.hider.find(text, isInWord)
	if length := longestStart(text, w.hider.distinctive, minDistinctive); length > 0 {
		found = merged(append(found, span{len(text) - length, len(text)}))
	}
	return w.writeUntil(text, len(text), found)
}

// writeUntil writes text from the end of the context to end, and holds back the rest.
func (w *Writer) writeUntil(text string, end int, found []span) error {
	from := len(w.context)
	var inside []span
	for _, s := range found {
		if from < s.end && s.end <= end {
			inside = append(inside, span{max(s.start, from) - from, s.end - from})
		}
	}
	lineStart := strings.LastIndexByte(text[:end], '\n') + 1
	w.context = text[max(lineStart, end-keptContext):end]
	w.held = text[end:]
	if end == from {
		return nil
	}
	_, err := io.WriteString(w.to, replace(text[from:end], inside, hidden))
	return err
}
