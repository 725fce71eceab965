package steps

import (
	"bytes"
	"slices"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// This file counts the attempts at a malformed input, as the reads that carry it.

// readCounter counts those reads for each place. An API and a worker both read an input that is tried once,
// so the attempts are the reads at the busiest place.
type readCounter struct {
	marks    []string
	reads    map[place]int
	readAt   map[channel]int64 // when the input was last read, unless the connection has had a write since
	attempts int
	copied   bool
}

// CountReads notes an appnote.Attempted for each delivery of data with one of the marks, until EndFailure.
func (w *Watcher) CountReads(marks []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.malformed = &readCounter{marks: marks, reads: map[place]int{}, readAt: map[channel]int64{}}
}

// countRead returns the note for a call that is a further attempt, or nil.
func (w *Watcher) countRead(c *call) appnote.Note {
	r := w.malformed
	if r == nil || r.attempts == appnote.MostAttempts {
		return nil
	}
	if c.Op != tracer.Read {
		delete(r.readAt, c.connection())
		return nil
	}
	if !r.isMarked(c.Data) && !r.isMarked(decodeBase64(c.Data)) {
		return nil
	}
	if at, ok := r.readAt[c.connection()]; ok && c.At-at < attemptTime {
		return nil
	}
	r.readAt[c.connection()] = c.At
	r.reads[c.place]++
	if r.reads[c.place] <= r.attempts {
		return nil
	}
	r.attempts++
	return appnote.Attempted{Instance: c.life.instance}
}

// noteCopy returns the note for the first write that has the malformed input or may have it, or nil. Only the
// start of a long write is known.
func (w *Watcher) noteCopy(c *call) appnote.Note {
	r := w.malformed
	if r == nil || r.copied || r.attempts == 0 || c.Op != tracer.Write {
		return nil
	}
	isCut := c.Size > len(c.Data) && !c.control
	r.copied = isCut || r.mayHaveMark(c.Data) || r.mayHaveMark(decodeBase64(c.Data))
	if !r.copied {
		return nil
	}
	return appnote.Copied{Instance: c.life.instance}
}

// compressionMagics holds the bytes with which gzip, zlib, zstd, LZ4 and Kafka's Snappy begin.
var compressionMagics = []string{"\x1f\x8b\x08", "\x78\x9c", "\x28\xb5\x2f\xfd", "\x04\x22\x4d\x18", "\x82SNAPPY"}

// mayHaveMark reports whether data has a mark, or a compressed part that could hide one.
func (r *readCounter) mayHaveMark(data []byte) bool {
	isIn := func(magic string) bool { return bytes.Contains(data, []byte(magic)) }
	return r.isMarked(data) || slices.ContainsFunc(compressionMagics, isIn)
}

func (r *readCounter) isMarked(data []byte) bool {
	return slices.ContainsFunc(r.marks, func(mark string) bool { return bytes.Contains(data, []byte(mark)) })
}
