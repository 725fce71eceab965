package nsq

// keptCapacity is the largest buffer, in bytes, that an empty inbox keeps. It fits a
// typical read, yet is small enough to allow many idle connections.
const keptCapacity = 64 << 10

// inbox buffers received bytes until they are parsed.
type inbox struct {
	buf  []byte
	used int // consumed bytes at the start of buf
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

func (b *inbox) take(n int) {
	b.used += n
	if b.used < len(b.buf) {
		return
	}
	b.buf, b.used = b.buf[:0], 0
	if cap(b.buf) > keptCapacity {
		b.buf = nil
	}
}
