// Package texttest rewrites a text the way editors and shells save it, for tests of
// the parsers that must read every such form alike.
package texttest

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// Forms returns text, which has LF line endings, in each encoding and with each line
// ending, by name. Every form has the same lines and columns.
func Forms(text string) map[string]string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	var mixed strings.Builder
	for i, line := range strings.SplitAfter(text, "\n") {
		// A CR is never followed by an LF that belongs to the next line.
		mixed.WriteString(strings.Replace(line, "\n", []string{"\n", "\r", "\r\n"}[i%3], 1))
	}
	return map[string]string{
		"LF":               text,
		"CRLF":             crlf,
		"CR":               strings.ReplaceAll(text, "\n", "\r"),
		"mixed endings":    mixed.String(),
		"no final newline": strings.TrimSuffix(text, "\n"),
		"BOM":              "\ufeff" + text,
		"BOM and CRLF":     "\ufeff" + crlf,
		"UTF-16LE":         encodeUTF16(crlf, binary.LittleEndian),
		"UTF-16BE":         encodeUTF16(text, binary.BigEndian),
	}
}

func encodeUTF16(text string, order binary.AppendByteOrder) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}
