package compress

import (
	"bufio"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math/bits"
	"slices"

	"github.com/klauspost/compress/s2"
)

// A Snappy stream starts with snappyMagic, and continues with chunks:
//
//	bytes  content
//	1      kind: chunkCompressed or chunkStored
//	3      size of the rest, little-endian
//	4      masked CRC-32C of the uncompressed data, little-endian
//	n      data
const (
	snappyMagic     = "\xff\x06\x00\x00sNaPpY"
	chunkCompressed = 0
	chunkStored     = 1
	chunkHeader     = 8
	checksumMask    = 0xa282ead8

	// firstChunkRoom is the initial size of a reader's buffer, which grows on demand.
	firstChunkRoom = 4 << 10
)

// NewSnappyReader returns a reader that decodes the Snappy stream in from.
func NewSnappyReader(from io.Reader) io.Reader {
	src := &source{Reader: from}
	decoder := s2.NewReader(bufio.NewReader(src), s2.ReaderMaxBlockSize(maxChunk), s2.ReaderAllocBlock(firstChunkRoom))
	return reader{decoder, src, "in Snappy's framing format, with chunks of at most 64 KiB"}
}

// NewSnappyWriter returns a writer that encodes a Snappy stream, and needs no flush. The
// library's writer would keep 140 KiB of buffers for each connection.
func NewSnappyWriter(to io.Writer) io.Writer {
	magic := snappyMagic
	return writer{to, func(out, chunk []byte) []byte {
		out, magic = append(out, magic...), ""
		return appendSnappyChunk(out, chunk)
	}}
}

func appendSnappyChunk(out, chunk []byte) []byte {
	out = slices.Grow(out, chunkHeader+s2.MaxEncodedLen(len(chunk)))
	kind, data := uint32(chunkCompressed), s2.EncodeSnappy(out[len(out)+chunkHeader:cap(out)], chunk)
	if len(data) >= len(chunk) {
		kind, data = chunkStored, chunk
	}
	sum := crc32.Checksum(chunk, crc32.MakeTable(crc32.Castagnoli))
	out = binary.LittleEndian.AppendUint32(out, kind|uint32(crc32.Size+len(data))<<8)
	out = binary.LittleEndian.AppendUint32(out, bits.RotateLeft32(sum, -15)+checksumMask)
	return append(out, data...)
}
