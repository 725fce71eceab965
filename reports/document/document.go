// Package document writes and reads the JSON files that Pestle leaves for programs
// and for itself: verdict.json, campaign.json, shrink.json.
//
// It owns their encoding, and that a file of another schema or with unknown keys is
// refused before it is misread. It knows none of them.
//
//	data, err := document.Encode(verdict, "  ")
//	v, err := document.Decode[VerdictFile](data, VerdictSchema)
package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"pestle/internal/textfile"
)

// Most is how many bytes a file that is read may have.
const Most = 256 << 20

// Encode returns a value as JSON with a newline at its end, indented unless indent is
// "". <, > and & stay readable: the files are no web pages.
func Encode(v any, indent string) ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return nil, fmt.Errorf("encode: %w", err)
	}
	return buf.Bytes(), nil
}

// Line returns a value as JSON on one line, without its newline.
func Line(v any) ([]byte, error) {
	data, err := Encode(v, "")
	return bytes.TrimRight(data, "\n"), err
}

// Read reads a file as Decode does.
func Read[T any](path string, schema int) (v T, err error) {
	file, err := os.Open(path)
	if err != nil {
		return v, err
	}
	defer func() { _ = file.Close() }() // only read: nothing can be lost
	data, err := io.ReadAll(io.LimitReader(file, Most+1))
	if err != nil {
		return v, err
	}
	return Decode[T](data, schema)
}

// Decode reads a value whose key "schema" is this one. An editor may have saved the
// file again, with a byte order mark or other line endings.
func Decode[T any](data []byte, schema int) (v T, err error) {
	if len(data) > Most {
		return v, fmt.Errorf("it is longer than %d bytes", Most)
	}
	if data, err = textfile.Decode(data); err != nil {
		return v, err
	}
	var head struct {
		Schema int `json:"schema"`
	}
	if err := json.Unmarshal(data, &head); err != nil {
		return v, textfile.LocateJSON(data, err)
	}
	// Another schema may have any keys: its number is told before they are.
	if head.Schema != schema {
		return v, fmt.Errorf("its schema is %d, this pestle reads %d", head.Schema, schema)
	}
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	err = dec.Decode(&v)
	return v, textfile.LocateJSON(data, err)
}
