// Package textfile reads text files the way editors and shells save them.
//
// It removes a byte order mark, converts UTF-16 that starts with one to UTF-8, and
// turns CRLF and CR into LF, so that every parser sees the same bytes and counts the
// same lines. It does not validate UTF-8: the parsers do, because they know the
// position.
//
//	data, err := textfile.Read("scenario.yaml", 1<<20) // the bytes on disk
//	if err != nil {
//		return err
//	}
//	text, err := textfile.Decode(data) // UTF-8 with LF
package textfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf16"
	"unicode/utf8"
)

// BOM is the byte order mark in UTF-8.
const BOM = "\ufeff"

// Read returns the contents of a file, or an error if it is longer than limit bytes. It
// stops reading at the limit.
func Read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory; name a file", path)
	}
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s has more than %d bytes", path, limit)
	}
	return data, nil
}

// Decode is NewReader for a file in memory. With an error, it also returns the text
// before the problem. The result may share memory with data.
func Decode(data []byte) ([]byte, error) {
	if len(data) > 1 && data[0] == '{' && data[1] != 0 && bytes.IndexByte(data, '\r') < 0 {
		return data, nil // Pestle's own JSON files can be large, and need no copy.
	}
	return io.ReadAll(NewReader(bytes.NewReader(data)))
}

// NewReader returns the text of r as UTF-8 with LF line endings and without a byte
// order mark. Reading fails, with the cause and a remedy, if r is evidently not text in
// UTF-8 or UTF-16.
func NewReader(r io.Reader) io.Reader {
	return &reader{in: bufio.NewReader(r)}
}

type reader struct {
	in      *bufio.Reader
	text    io.Reader // the input, converted to UTF-8; nil before the first Read
	afterCR bool      // the last byte read was a CR, so an LF is part of the same line ending
}

func (r *reader) Read(p []byte) (n int, err error) {
	if r.text == nil {
		if r.text, err = detect(r.in); err != nil {
			return 0, err
		}
	}
	for n == 0 && err == nil && len(p) > 0 {
		n, err = r.text.Read(p)
		n = r.unifyLineEndings(p[:n])
	}
	return n, err
}

// unifyLineEndings rewrites p in place and returns its new length.
func (r *reader) unifyLineEndings(p []byte) int {
	if !r.afterCR && bytes.IndexByte(p, '\r') < 0 {
		return len(p)
	}
	n := 0
	for _, c := range p {
		skip := c == '\n' && r.afterCR
		if r.afterCR = c == '\r'; r.afterCR {
			c = '\n'
		}
		if !skip {
			p[n] = c
			n++
		}
	}
	return n
}

// detect consumes the byte order mark and returns the rest as UTF-8.
func detect(in *bufio.Reader) (io.Reader, error) {
	head, err := in.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	starts := func(prefix string) bool { return bytes.HasPrefix(head, []byte(prefix)) }
	var text io.Reader = in
	mark := 0
	switch {
	case starts("\xff\xfe\x00\x00"), starts("\x00\x00\xfe\xff"):
		return nil, errors.New("the file is encoded as UTF-32; save it as UTF-8")
	case starts("\x1f\x8b"), starts("\x28\xb5\x2f\xfd"), starts("PK\x03\x04"):
		return nil, errors.New("the file is compressed; unpack it first")
	case starts(BOM):
		mark = len(BOM)
	case starts("\xff\xfe"):
		text, mark = &utf16Reader{in: in, order: binary.LittleEndian}, 2
	case starts("\xfe\xff"):
		text, mark = &utf16Reader{in: in, order: binary.BigEndian}, 2
	case len(head) == 4 && (head[0] == 0) != (head[1] == 0) && (head[2] == 0) != (head[3] == 0):
		return nil, errors.New("the file looks like UTF-16 without a byte order mark; save it as UTF-8")
	}
	_, err = in.Discard(mark)
	return text, err
}

// utf16Reader converts UTF-16 to UTF-8. It reports invalid input, where the decoders
// in golang.org/x/text would replace it silently.
type utf16Reader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	pending []byte // the part of buf that Read has not returned yet
	buf     [utf8.UTFMax]byte
}

var errUTF16 = errors.New("invalid UTF-16: a character is incomplete; the file is damaged or cut off")

func (r *utf16Reader) Read(p []byte) (n int, err error) {
	for n < len(p) {
		if len(r.pending) == 0 {
			c, err := r.character()
			if err != nil {
				return n, err
			}
			r.pending = utf8.AppendRune(r.buf[:0], c)
		}
		copied := copy(p[n:], r.pending)
		n, r.pending = n+copied, r.pending[copied:]
	}
	return n, nil
}

func (r *utf16Reader) character() (rune, error) {
	next, err := r.in.Peek(4)
	switch {
	case len(next) == 0, err != nil && !errors.Is(err, io.EOF):
		return 0, err
	case len(next) == 1:
		return 0, errUTF16
	}
	c, size := rune(r.order.Uint16(next)), 2
	if utf16.IsSurrogate(c) {
		if len(next) < 4 {
			return 0, errUTF16
		}
		if c, size = utf16.DecodeRune(c, rune(r.order.Uint16(next[2:]))), 4; c == utf8.RuneError {
			return 0, errUTF16
		}
	}
	_, err = r.in.Discard(size)
	return c, err
}
