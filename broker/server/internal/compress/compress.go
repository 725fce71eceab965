// Package compress implements the two compressed streams of NSQ's protocol: Snappy's framing
// format, and raw DEFLATE with a sync flush after each write.
//
// Memory does not depend on how far the input expands. A reader decodes at most 64 KiB ahead
// of its caller. Writers share their compressors, which take about 1 MiB each, and hold one
// only while they compute, never while they wait for the network.
//
//	w := compress.NewDeflateWriter(conn, 6)
//	_, err := w.Write(frames) // the other side can decode all of frames at once
//	r := compress.NewDeflateReader(conn)
//	if _, err := r.Read(block); errors.Is(err, compress.ErrCorrupt) {
//		// tell the client
//	}
package compress

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
)

// maxChunk is the number of uncompressed bytes in the largest chunk that Snappy's framing
// format allows. Both writers compress that much at a time.
const maxChunk = 64 << 10

// ErrCorrupt marks a read error that the stream's content caused, rather than its source.
var ErrCorrupt = errors.New("the compressed stream is corrupt")

// writer compresses each write and passes it on at once.
type writer struct {
	to     io.Writer
	encode func(out, chunk []byte) []byte // appends the compressed form of chunk to out
}

// buffers holds *[]byte for compressed chunks, so that idle connections keep none.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

func (w writer) Write(p []byte) (n int, err error) {
	out := buffers.Get().(*[]byte)
	defer buffers.Put(out)
	for chunk := range slices.Chunk(p, maxChunk) {
		*out = w.encode((*out)[:0], chunk)
		if _, err := w.to.Write(*out); err != nil {
			return n, err
		}
		n += len(chunk)
	}
	return n, nil
}

// source remembers whether its reader has failed.
type source struct {
	io.Reader
	err error
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if err != nil {
		s.err = err
	}
	return n, err
}

// reader tells a corrupt stream from a connection that ended. Neither stream has an end
// marker, so the decoders report both in the same way.
type reader struct {
	decoder io.Reader
	from    *source
	format  string
}

func (r reader) Read(p []byte) (int, error) {
	n, err := r.decoder.Read(p)
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return n, err
	case r.from.err != nil:
		return n, r.from.err
	}
	return n, fmt.Errorf("%w; it must be %s", ErrCorrupt, r.format)
}
