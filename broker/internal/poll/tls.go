package poll

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"pestle/broker/internal/socket"
)

const (
	// sealSize is the most that TLS.Write encrypts before it sends.
	sealSize = 64 << 10
	// maxSealed limits the unsent records of a peer that asks for key updates without reading.
	maxSealed = 1 << 20
)

// recordBuffers holds empty buffers for unsent records. A connection has one only while it has
// such records, so that an idle connection keeps none.
var recordBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func releaseRecords(b *bytes.Buffer) {
	b.Reset()
	recordBuffers.Put(b)
}

// TLS is a TLS connection that can be lent to a Poller, and written to without blocking. After the
// handshake, package tls writes only to memory, so no lock of it is held while a write blocks. Like a
// Conn, it has one reader and one writer at a time.
type TLS struct {
	net.Conn // the socket
	session  *tls.Conn
	records  records
	inline   socket.Writer

	unread  []byte        // decrypted input that was not consumed
	failure error         // what ended the input after unread
	unsent  *bytes.Buffer // records that the socket has not taken; nil if there are none
	ahead   int           // bytes of the next writes that TryWrite has encrypted already
}

// Handshake runs tls.Client or tls.Server on sock, from which early was read already.
func Handshake(side func(net.Conn, *tls.Config) *tls.Conn, sock net.Conn, config *tls.Config, early []byte) (*TLS, error) {
	t := &TLS{Conn: sock, records: records{Conn: sock, fed: early}, inline: socket.NewWriter(sock)}
	t.session = side(&t.records, config)
	err := t.session.Handshake()
	t.records.established = true
	return t, err
}

// ConnectionState is like the method of tls.Conn.
func (t *TLS) ConnectionState() tls.ConnectionState { return t.session.ConnectionState() }

// records is the connection as package tls sees it.
type records struct {
	net.Conn
	fed         []byte // input that comes before the socket's
	onlyFed     bool   // a read must not block
	established bool

	mu     sync.Mutex    // a read may write too
	sealed *bytes.Buffer // nil if there are no new records
}

func (r *records) Read(p []byte) (int, error) {
	switch n := copy(p, r.fed); {
	case n > 0:
		r.fed = r.fed[n:]
		return n, nil
	case r.onlyFed:
		return 0, os.ErrDeadlineExceeded // package tls keeps a partial record after a timeout
	}
	return r.Conn.Read(p)
}

func (r *records) Write(p []byte) (int, error) {
	if !r.established {
		return r.Conn.Write(p)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sealed == nil {
		r.sealed = recordBuffers.Get().(*bytes.Buffer)
	}
	if r.sealed.Len() > maxSealed {
		return 0, errors.New("the other side requests TLS messages, but does not read them")
	}
	return r.sealed.Write(p)
}

// SetWriteDeadline does nothing, because the writes of package tls do not block.
func (*records) SetWriteDeadline(time.Time) error { return nil }

// Read waits for input, and returns all that has been read from the socket and fits in p.
func (t *TLS) Read(p []byte) (n int, err error) {
	if n = copy(p, t.unread); n > 0 {
		t.unread = t.unread[n:]
		if len(t.unread) == 0 {
			t.unread = nil
		}
	} else if t.failure != nil {
		return 0, t.failure
	} else if n, err = t.session.Read(p); err != nil {
		return n, err
	}
	return n + t.decrypt(p[n:]), nil
}

// decrypt fills p without reading from the socket.
func (t *TLS) decrypt(p []byte) (n int) {
	t.records.onlyFed = true
	defer func() { t.records.onlyFed = false }()
	for n < len(p) && t.failure == nil {
		more, err := t.session.Read(p[n:])
		if n += more; errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		t.failure = err
	}
	return n
}

// open appends to unread the content of all records that data completes.
func (t *TLS) open(data []byte) (intact bool) {
	if len(data) > 0 {
		t.records.fed = data // the previous call has taken all that was fed
	}
	for {
		t.unread = slices.Grow(t.unread, len(data)+1)
		free := t.unread[len(t.unread):cap(t.unread)]
		n := t.decrypt(free)
		if t.unread = t.unread[:len(t.unread)+n]; n < len(free) {
			t.records.fed = nil
			return t.failure == nil
		}
	}
}

func (t *TLS) lend(consume func([]byte) int, returned func()) bool {
	c, pollable := t.Conn.(*Conn)
	if !pollable || !t.open(nil) || len(t.unread) > 0 {
		return false
	}
	return c.beginLoan(returned, func(data []byte) bool {
		if len(data) == ReadSize { // the reader decrypts a stream, on another core
			c.unread = bytes.Clone(data)
			return false
		}
		intact := t.open(data)
		if len(t.unread) > 0 {
			t.unread = t.unread[consume(slices.Clip(t.unread)):]
		}
		if len(t.unread) == 0 {
			t.unread = nil
		}
		return intact && t.unread == nil
	})
}

// TryWrite is like Write, but does not block. If it reports false, the next writes must start with
// the same bytes, some of which may have been sent.
func (t *TLS) TryWrite(p []byte) (whole bool) {
	if t.ahead > 0 {
		return false
	}
	if _, err := t.session.Write(p); err != nil {
		return false // the next write repeats the error
	}
	t.markSent(t.inline.Write(t.collect()))
	if t.unsent != nil {
		t.ahead = len(p)
	}
	return t.ahead == 0
}

func (t *TLS) Write(p []byte) (n int, err error) {
	for part := range slices.Chunk(p, sealSize) {
		done := min(t.ahead, len(part))
		t.ahead -= done
		if _, err = t.session.Write(part[done:]); err == nil {
			err = t.flush()
		}
		if err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// CloseWrite tells the other side that the output is complete. Close does not, because it could block.
func (t *TLS) CloseWrite() error { return errors.Join(t.session.CloseWrite(), t.flush()) }

// collect moves the new records to unsent, and returns all unsent records.
func (t *TLS) collect() []byte {
	r := &t.records
	r.mu.Lock()
	defer r.mu.Unlock()
	if t.unsent == nil {
		t.unsent = r.sealed
	} else if r.sealed != nil {
		t.unsent.Write(r.sealed.Bytes())
		releaseRecords(r.sealed)
	}
	r.sealed = nil
	if t.unsent == nil {
		return nil
	}
	return t.unsent.Bytes()
}

// markSent removes the first n bytes of unsent.
func (t *TLS) markSent(n int) {
	if t.unsent == nil {
		return
	}
	t.unsent.Next(n)
	if t.unsent.Len() == 0 {
		releaseRecords(t.unsent)
		t.unsent = nil
	}
}

func (t *TLS) flush() error {
	unsent := t.collect()
	_, err := t.Conn.Write(unsent)
	t.markSent(len(unsent))
	return err
}
