package peer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
)

const (
	magic      = "PESTLEP"
	version    = 1
	welcome    = 1
	helloSize  = len(magic) + 1 + 8 + 8 + sumSize
	headerSize = 4 + sumSize
	sumSize    = 4

	// MaxFrame is the maximum frame size in bytes. It allows for the largest publish, of 64
	// MiB, and the headers of its messages. Nodes that support only feature level 1 accept 64
	// MiB, but that level has no publishes above 8 MiB.
	MaxFrame = 96 << 20

	// maxPrealloc is the most bytes for which room is made on the basis of a frame's declared
	// length before any of its data has arrived. It covers the frames of a busy leader.
	maxPrealloc = 5 << 20
)

// hello is the handshake that starts a connection. It holds the IDs of both nodes.
type hello struct{ from, to uint64 }

func (h hello) bytes() []byte {
	out := make([]byte, 0, helloSize)
	out = append(out, magic...)
	out = append(out, version)
	out = binary.BigEndian.AppendUint64(out, h.from)
	return appendSum(binary.BigEndian.AppendUint64(out, h.to), 0)
}

// appendSum appends the CRC-32C of b[from:] to b.
func appendSum(b []byte, from int) []byte {
	return binary.BigEndian.AppendUint32(b, sum(b[from:]))
}

func sum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// hasValidSum reports whether b ends with the checksum of its preceding bytes.
func hasValidSum(b []byte) bool {
	said := len(b) - sumSize
	return binary.BigEndian.Uint32(b[said:]) == sum(b[:said])
}

func readHello(r io.Reader) (hello, error) {
	var b [helloSize]byte
	if n, err := io.ReadFull(r, b[:]); err != nil {
		return hello{}, fmt.Errorf("incomplete handshake (%d of %d bytes): %w", n, helloSize, err)
	}
	if string(b[:len(magic)]) != magic {
		return hello{}, fmt.Errorf("the connection starts with %q, so the client is not a Pestle node", b[:len(magic)+1])
	}
	if v := b[len(magic)]; v != version {
		return hello{}, fmt.Errorf("the peer uses transport version %d, but this node uses version %d: run the same release on all nodes", v, version)
	}
	if !hasValidSum(b[:]) {
		return hello{}, errors.New("handshake checksum mismatch")
	}
	ids := b[len(magic)+1:]
	return hello{from: binary.BigEndian.Uint64(ids), to: binary.BigEndian.Uint64(ids[8:])}, nil
}

func appendFrame(b, frame []byte) []byte {
	from := len(b)
	b = appendSum(binary.BigEndian.AppendUint32(b, uint32(len(frame))), from)
	return append(b, frame...)
}

// readFrame reads one frame of at most limit bytes. It returns io.EOF if the stream ends
// between two frames.
func readFrame(r io.Reader, limit int) ([]byte, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	if !hasValidSum(header[:]) {
		// Trusting a corrupt length could block the reader forever and lose the frame
		// boundaries.
		return nil, errors.New("frame length checksum mismatch")
	}
	size := binary.BigEndian.Uint32(header[:])
	if int64(size) > int64(limit) {
		return nil, fmt.Errorf("frame of %d bytes exceeds the limit of %d", size, limit)
	}
	frame, err := readExactly(r, int(size))
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return frame, err
}

// firstFrame returns the content of the frame at the start of b, or false unless b begins with
// a complete and valid frame of at most limit bytes.
func firstFrame(b []byte, limit int) ([]byte, bool) {
	if len(b) < headerSize || !hasValidSum(b[:headerSize]) {
		return nil, false
	}
	size := int64(binary.BigEndian.Uint32(b))
	if size > int64(min(limit, len(b)-headerSize)) {
		return nil, false
	}
	return b[headerSize:][:size], true
}

// readExactly reads size bytes, growing the buffer only as data arrives.
func readExactly(r io.Reader, size int) ([]byte, error) {
	out := takeBuffer(min(size, maxPrealloc))
	for len(out) < size {
		out = slices.Grow(out, min(size-len(out), max(len(out), maxPrealloc)))
		n, err := io.ReadFull(r, out[len(out):min(size, cap(out))])
		out = out[:len(out)+n]
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// framesIn returns the number of complete frames in b[:n]. The slice must start at a frame
// boundary.
func framesIn(b []byte, n int) (count int) {
	for at := 0; at+headerSize <= n; count++ {
		at += headerSize + int(binary.BigEndian.Uint32(b[at:]))
		if at > n {
			break
		}
	}
	return count
}
