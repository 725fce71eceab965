package compose

import (
	"bytes"
	"io"
	"strings"
)

// redactingWriter replaces secrets in whole lines, because a secret may span two writes.
type redactingWriter struct {
	to       io.Writer
	redactor *strings.Replacer // nil if there is nothing to hide
	partial  []byte
}

// longestLine bounds the memory for output without line breaks.
const longestLine = 1 << 20

func (w *redactingWriter) Write(data []byte) (int, error) {
	if w.redactor == nil {
		return w.to.Write(data)
	}
	end := bytes.LastIndexByte(data, '\n') + 1
	var err error
	if w.partial = append(w.partial, data[:end]...); end > 0 || len(w.partial) > longestLine {
		err = w.flush()
	}
	w.partial = append(w.partial, data[end:]...)
	return len(data), err
}

func (w *redactingWriter) flush() (err error) {
	if len(w.partial) > 0 {
		_, err = io.WriteString(w.to, w.redactor.Replace(string(w.partial)))
		w.partial = w.partial[:0]
	}
	return err
}
