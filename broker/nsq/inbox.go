package nsq

import "pestle/broker/internal/spare"

// keptCapacity is the largest buffer, in bytes, that an empty inbox keeps. It fits a
// typical read, yet is small enough to allow many idle connections.
const keptCapacity = 64 << 10

// clientCapacity is the same for a client, which has few connections. A consumer of a backlog would otherwise
// allocate a buffer for nearly every read.
const clientCapacity = 512 << 10

// A command gets a buffer of its declared size once more than trustedAfter bytes of it have arrived,
// which is when the server counts that size against its memory budget. The buffer has room for the
// read that ends the command.
const trustedAfter = 16 << 10

// inbox buffers received bytes until they are parsed.
type inbox struct {
	buf  []byte
	used int // consumed bytes at the start of buf

	spares *spare.Pool // has the buffers above keptCapacity; may be nil
	kept   int         // replaces keptCapacity as the largest buffer that an empty inbox keeps, if it is larger
}

// expect makes room for a command of size bytes, whose start is all that the inbox holds, before it gets
// more bytes.
func (b *inbox) expect(size, more int) {
	if b.spares == nil || size <= keptCapacity || b.len() <= trustedAfter || len(b.buf)+more <= cap(b.buf) && b.used+size <= cap(b.buf) {
		return
	}
	if b.len()+more <= cap(b.buf) && size <= cap(b.buf) {
		b.buf = b.buf[:copy(b.buf, b.bytes())]
	} else {
		old := b.buf
		b.buf = append(b.spares.Take(size+keptCapacity), b.bytes()...)
		b.offer(old)
	}
	b.used = 0
}

func (b *inbox) add(p []byte) {
	if len(b.buf)+len(p) > cap(b.buf) && b.used >= len(b.buf)-b.used {
		// Compact the buffer. The cost is amortised: it copies no more bytes than were
		// consumed since the last compaction.
		b.buf = b.buf[:copy(b.buf, b.buf[b.used:])]
		b.used = 0
	}
	b.buf = append(b.buf, p...)
}

// bytes returns the unconsumed bytes. The slice is valid until the next add.
func (b *inbox) bytes() []byte { return b.buf[b.used:] }

func (b *inbox) len() int { return len(b.buf) - b.used }

// take consumes n bytes, which stay valid until the next add or release.
func (b *inbox) take(n int) {
	b.used += n
	if b.used == len(b.buf) && b.spares == nil {
		b.release()
	}
}

// release gives up a large buffer if all its bytes are consumed.
func (b *inbox) release() {
	if b.used < len(b.buf) {
		return
	}
	if cap(b.buf) > max(keptCapacity, b.kept) {
		b.offer(b.buf)
		b.buf = nil
	}
	b.buf, b.used = b.buf[:0], 0
}

func (b *inbox) offer(buffer []byte) {
	if b.spares != nil && cap(buffer) > keptCapacity {
		b.spares.Put(buffer)
	}
}
