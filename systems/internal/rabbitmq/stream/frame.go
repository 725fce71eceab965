package stream

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// Command keys of the stream protocol. A response has its request's key with responseBit
// set.
const (
	declarePublisher = 1
	publish          = 2
	publishConfirm   = 3
	publishError     = 4
	subscribe        = 7
	deliver          = 8
	credit           = 9
	storeOffset      = 10
	queryOffset      = 11
	create           = 13
	metadata         = 15
	metadataUpdate   = 16
	peerProperties   = 17
	saslHandshake    = 18
	saslAuthenticate = 19
	tune             = 20
	open             = 21
	closing          = 22
	heartbeat        = 23
	consumerUpdate   = 26

	responseBit = 1 << 15
)

// maxFrame is the frame size limit in bytes, in both directions.
const maxFrame = 16 << 20

// frame is an outgoing command under construction: a length prefix that is filled in last,
// the command key and version, and the payload.
type frame []byte

func newFrame(command uint16) frame { return make(frame, 4, 64).u16(command).u16(1) }

func (f frame) u8(n uint8) frame   { return append(f, n) }
func (f frame) u16(n uint16) frame { return binary.BigEndian.AppendUint16(f, n) }
func (f frame) u32(n uint32) frame { return binary.BigEndian.AppendUint32(f, n) }
func (f frame) u64(n uint64) frame { return binary.BigEndian.AppendUint64(f, n) }

func (f frame) text(s string) frame {
	return append(f.u16(uint16(min(len(s), math.MaxInt16))), s[:min(len(s), math.MaxInt16)]...)
}

func (f frame) bytes(b []byte) frame { return append(f.u32(uint32(len(b))), b...) }

func (f frame) properties(pairs ...string) frame {
	f = f.u32(uint32(len(pairs) / 2))
	for _, s := range pairs {
		f = f.text(s)
	}
	return f
}

func (f frame) whole() []byte {
	binary.BigEndian.PutUint32(f, uint32(len(f)-4))
	return f
}

// fields is the unread remainder of an incoming frame. Reading past its end returns zeros
// and sets bad.
type fields struct {
	rest []byte
	bad  bool
}

func readFrame(from io.Reader) (fields, error) {
	var size [4]byte
	if _, err := io.ReadFull(from, size[:]); err != nil {
		return fields{}, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n < 4 || n > maxFrame {
		return fields{}, fmt.Errorf("invalid frame size of %d bytes", n)
	}
	f := fields{rest: make([]byte, n)}
	_, err := io.ReadFull(from, f.rest)
	return f, err
}

// take returns the next n bytes.
func (f *fields) take(n int) []byte {
	if n < 0 || n > len(f.rest) {
		f.rest, f.bad = nil, true
		return nil
	}
	taken := f.rest[:n:n]
	f.rest = f.rest[n:]
	return taken
}

func (f *fields) number(size int) (n uint64) {
	for _, b := range f.take(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (f *fields) u8() uint8   { return uint8(f.number(1)) }
func (f *fields) u16() uint16 { return uint16(f.number(2)) }
func (f *fields) u32() uint32 { return uint32(f.number(4)) }
func (f *fields) u64() uint64 { return f.number(8) }

func (f *fields) text() string { return string(f.take(int(f.u16()))) }

func (f *fields) properties() map[string]string {
	all := map[string]string{}
	for n := f.u32(); n > 0 && !f.bad; n-- {
		key := f.text()
		all[key] = f.text()
	}
	return all
}

var errShort = errors.New("the frame is truncated")

func (f *fields) err() error {
	if f.bad {
		return errShort
	}
	return nil
}
