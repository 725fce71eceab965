package server

import (
	"io"
	"net"

	"pestle/broker/internal/poll"
)

// output holds the bytes that a connection has yet to send. It refers to the bodies that
// connections share, and has its own copy of everything else.
type output struct {
	front [][]byte // the bytes up to the end of the last shared body; never modified
	tail  []byte   // the bytes after those
}

func (o *output) empty() bool { return len(o.front) == 0 && len(o.tail) == 0 }

// add appends data, which it keeps instead of copying it if it is shared.
func (o *output) add(data []byte, shared bool) {
	if !shared {
		o.tail = append(o.tail, data...)
		return
	}
	if len(o.tail) > 0 {
		o.front, o.tail = append(o.front, o.tail), o.tail[len(o.tail):]
	}
	o.front = append(o.front, data)
}

// first returns the first bytes, at most limit of them.
func (o *output) first(limit int) (chunk net.Buffers) {
	for _, part := range o.front {
		if limit == 0 || len(chunk) == maxParts {
			return chunk
		}
		n := min(limit, len(part))
		chunk, limit = append(chunk, part[:n]), limit-n
	}
	if n := min(limit, len(o.tail)); n > 0 {
		chunk = append(chunk, o.tail[:n])
	}
	return chunk
}

// maxParts keeps a write below the system's limit on the number of its buffers.
const maxParts = 512

// remove removes the first n bytes.
func (o *output) remove(n int) {
	for len(o.front) > 0 && len(o.front[0]) <= n {
		n -= len(o.front[0])
		o.front[0], o.front = nil, o.front[1:]
	}
	if len(o.front) > 0 {
		o.front[0] = o.front[0][n:]
	} else {
		o.tail = o.tail[n:]
	}
}

// writeSome writes and removes as much as w accepts at once. If that is nothing, it waits until w has
// accepted maxWrite bytes, or all.
func (o *output) writeSome(w io.Writer) (n int64, err error) {
	n = poll.WriteWithoutWaiting(w, o.first(maxBurst))
	if n == 0 {
		n, err = poll.WriteBuffers(w, o.first(maxWrite))
	}
	o.remove(int(n))
	return n, err
}
