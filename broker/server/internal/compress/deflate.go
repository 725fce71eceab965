package compress

import (
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"sync"

	// Its compressor can be reset cheaply and with a new dictionary, unlike Go's.
	reusable "github.com/klauspost/compress/flate"
)

// historySize is how many bytes of its earlier output a connection keeps, so that a small
// message can refer to the previous ones. Each write spends time on indexing them again.
const historySize = 2 << 10

// compressors holds the idle *reusable.Writer of each level.
var compressors [flate.BestCompression + 1]sync.Pool

// NewDeflateReader returns a reader that decodes the raw DEFLATE stream in from.
func NewDeflateReader(from io.Reader) io.Reader {
	src := &source{Reader: from}
	return reader{flate.NewReader(src), src, "raw DEFLATE, without a zlib or gzip header"}
}

// NewDeflateWriter returns a writer that encodes a raw DEFLATE stream, and needs no flush.
// The level must be 1 to 9.
func NewDeflateWriter(to io.Writer, level int) io.Writer {
	history := make([]byte, 0, historySize)
	return writer{to, func(out, chunk []byte) []byte {
		out = appendDeflated(out, chunk, history, level)
		chunk = chunk[max(0, len(chunk)-historySize):]
		kept := history[max(0, len(history)+len(chunk)-historySize):]
		history = append(append(history[:0], kept...), chunk...)
		return out
	}}
}

// appendDeflated continues a stream whose latest uncompressed bytes are history. Any
// compressor can do that, because each flush ends a block at a byte boundary.
func appendDeflated(out, chunk, history []byte, level int) []byte {
	compressor, ok := compressors[level].Get().(*reusable.Writer)
	if !ok {
		compressor, _ = reusable.NewWriter(nil, level) // fails only for an invalid level
	}
	defer compressors[level].Put(compressor)
	buffer := bytes.NewBuffer(out)
	compressor.ResetDict(buffer, history)
	_, err := compressor.Write(chunk)
	if err = errors.Join(err, compressor.Flush()); err != nil {
		panic("compress: deflate into memory: " + err.Error()) // cannot happen: a bytes.Buffer accepts every write
	}
	return buffer.Bytes()
}
