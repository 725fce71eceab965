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
//	text := textfile.Decode(data) // UTF-8 with LF
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// BOM is the byte order mark in UTF-8.
const BOM = "\ufeff"

// NotText is what a parser says about a zero byte. An archive has such bytes, and so does text in
// UTF-32, or in UTF-16 without a byte order mark.
const NotText = "a zero byte shows that the file is not UTF-8 text; unpack it, or save it as UTF-8"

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

// Decode is NewReader for a file in memory.
func Decode(data []byte) []byte {
	text, _, _ := transform.Bytes(toText(), data) // Both steps accept any bytes.
	return text
}

// NewReader returns the text of r as UTF-8 with LF line endings and without a byte
// order mark.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, toText()) }

func toText() transform.Transformer {
	return transform.Chain(unicode.BOMOverride(transform.Nop), &lineEndings{})
}

// lineEndings turns CRLF and CR into LF.
type lineEndings struct {
	afterCR bool // The last byte was a CR, so an LF is part of the same line ending.
}

func (l *lineEndings) Reset() { l.afterCR = false }

func (l *lineEndings) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	if !l.afterCR && bytes.IndexByte(src, '\r') < 0 {
		return transform.Nop.Transform(dst, src, atEOF)
	}
	for i, c := range src {
		if written == len(dst) {
			return written, i, transform.ErrShortDst
		}
		endsCRLF := l.afterCR && c == '\n'
		l.afterCR = c == '\r'
		if l.afterCR {
			c = '\n'
		}
		if !endsCRLF {
			dst[written] = c
			written++
		}
	}
	return written, len(src), nil
}
