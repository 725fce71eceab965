package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"pestle/broker/journal"
)

const (
	magic   = "PSTLBKUP"
	version = 1

	fileHeaderSize   = 16
	recordHeaderSize = 20
	maxPayload       = 1 << 30 // bytes; no journal file could hold a larger checkpoint
)

// The kinds of records, in the order in which a backup has them.
const (
	kindOrigin   = 1 // an Origin in JSON
	kindGroup    = 2 // checkpoint of a data group, with the wall time and the group's clock when it was taken
	kindMessages = 3 // messages of one partition, encoded by state.AppendCopies
	kindMetadata = 4 // checkpoint of the metadata
	kindTrailer  = 5 // SHA-256 of all earlier bytes
	kindFailure  = 6 // why the backup failed; it is the last record of an incomplete backup
)

// Origin says where and when a backup was taken.
type Origin struct {
	Started int64  `json:"started"` // ns since the Unix epoch
	Node    uint64 `json:"node"`
	Release string `json:"release"`
	Groups  uint32 `json:"data_groups"`
	// Lossy means that the node was allowed to write zeros for a body that it could not read.
	// Such a message does not match its checksum, and is never delivered.
	Lossy bool `json:"allow_unreadable,omitempty"`
	// LastWrite is set if the backup comes from stopped nodes. It is the time of their last write,
	// in ns since the Unix epoch.
	LastWrite int64 `json:"last_write,omitempty"`
	// Protected means that the node ran with access control. A stopped node cannot tell.
	Protected bool `json:"access_control,omitempty"`
}

// Error describes why a backup cannot be used.
type Error struct {
	Offset int64 // byte offset of the record that has the problem
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("at offset %d: %s", e.Offset, e.Reason) }

// record is one record of a backup.
type record struct {
	kind    uint32
	group   uint32
	payload []byte
	offset  int64
}

// damaged returns the error for a record that is not what a broker wrote.
func (r record) damaged(format string, args ...any) error {
	return &Error{r.offset, "the backup is damaged: " + fmt.Sprintf(format, args...)}
}

// newer returns the error for a record that only a newer release can read.
func (r record) newer(detail string) error {
	return &Error{r.offset, "the backup was written by a newer release of Pestle (" + detail + "); use that release"}
}

// headerSum returns the checksum of a record's header. It covers the record's offset, so
// that a misplaced record is invalid.
func headerSum(header []byte, offset int64) uint32 {
	return journal.Sum(binary.LittleEndian.AppendUint64(header[:16:16], uint64(offset)))
}

// writer writes a backup.
type writer struct {
	out    io.Writer
	offset int64
	digest hash.Hash
}

func (w *writer) write(data []byte) error {
	w.offset += int64(len(data))
	w.digest.Write(data)
	_, err := w.out.Write(data)
	return err
}

// newWriter writes the file header.
func newWriter(out io.Writer) (*writer, error) {
	w := &writer{out: out, digest: sha256.New()}
	header := binary.LittleEndian.AppendUint32([]byte(magic), version)
	return w, w.write(binary.LittleEndian.AppendUint32(header, journal.Sum(header)))
}

func (w *writer) record(kind, group uint32, payload []byte) error {
	header := make([]byte, 0, recordHeaderSize)
	for _, field := range []uint32{kind, group, uint32(len(payload)), journal.Sum(payload)} {
		header = binary.LittleEndian.AppendUint32(header, field)
	}
	if err := w.write(binary.LittleEndian.AppendUint32(header, headerSum(header, w.offset))); err != nil {
		return err
	}
	return w.write(payload)
}

func (w *writer) finish() error { return w.record(kindTrailer, 0, w.digest.Sum(nil)) }

// reader reads the records of a backup and verifies its checksums.
type reader struct {
	in     io.Reader
	offset int64
	digest hash.Hash
}

// read returns the next size bytes. Beyond the usual size of a record, it allocates memory
// only as the bytes arrive.
func (r *reader) read(size int64) ([]byte, error) {
	data := bytes.NewBuffer(make([]byte, 0, min(size, 1<<20)+bytes.MinRead))
	n, err := io.CopyN(data, r.in, size)
	r.offset += n
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return data.Bytes(), &Error{r.offset, "the backup is truncated: it ends before its trailer"}
	}
	if err != nil {
		return nil, fmt.Errorf("at offset %d: %w", r.offset, err)
	}
	return data.Bytes(), nil
}

// newReader reads the file header.
func newReader(in io.Reader) (*reader, error) {
	r := &reader{in: in, digest: sha256.New()}
	header, err := r.read(fileHeaderSize)
	if !bytes.HasPrefix([]byte(magic), header[:min(len(header), len(magic))]) {
		return nil, &Error{0, "this is not a Pestle backup, or its header is damaged; if the file is compressed, decompress it first"}
	}
	if err != nil {
		return nil, err
	}
	if binary.LittleEndian.Uint32(header[12:]) != journal.Sum(header[:12]) {
		return nil, record{}.damaged("the file header does not match its checksum")
	}
	if v := binary.LittleEndian.Uint32(header[8:]); v != version {
		return nil, record{}.newer(fmt.Sprintf("it has format version %d, and this release reads version %d", v, version))
	}
	r.digest.Write(header)
	return r, nil
}

// next returns the next record. If that is the trailer, the whole backup has been verified.
func (r *reader) next() (record, error) {
	x := record{offset: r.offset}
	header, err := r.read(recordHeaderSize)
	if err != nil {
		return x, err
	}
	field := func(i int) uint32 { return binary.LittleEndian.Uint32(header[4*i:]) }
	if field(4) != headerSum(header, x.offset) || field(2) > maxPayload {
		return x, x.damaged("a record header does not match its checksum")
	}
	x.kind, x.group = field(0), field(1)
	if x.payload, err = r.read(int64(field(2))); err != nil {
		return x, err
	}
	switch {
	case field(3) != journal.Sum(x.payload):
		return x, x.damaged("the record that ends at offset %d does not match its checksum", r.offset)
	case x.kind == kindFailure:
		return x, &Error{x.offset, fmt.Sprintf("the backup is incomplete, because the node gave up: %q", x.payload)}
	case x.kind > kindFailure:
		return x, x.newer(fmt.Sprintf("it has a record of kind %d", x.kind))
	case x.kind == kindTrailer:
		return x, r.checkEnd(x)
	}
	r.digest.Write(header)
	r.digest.Write(x.payload)
	return x, nil
}

// checkEnd verifies the trailer, and that nothing follows it.
func (r *reader) checkEnd(trailer record) error {
	if !bytes.Equal(trailer.payload, r.digest.Sum(nil)) {
		return trailer.damaged("the content does not match the SHA-256 in the trailer")
	}
	_, err := io.ReadFull(r.in, make([]byte, 1))
	switch {
	case err == nil:
		return record{offset: r.offset}.damaged("data follows the trailer")
	case !errors.Is(err, io.EOF):
		return fmt.Errorf("at offset %d: %w", r.offset, err)
	}
	return nil
}
