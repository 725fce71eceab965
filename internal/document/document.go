// Package document encodes and decodes Pestle's JSON files, such as verdict.json,
// campaign.json and shrink.json.
//
// It rejects files with a different schema version or with unknown keys. It does not depend
// on the type of any particular file.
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

// Most is the maximum size, in bytes, of a file that Read and Decode accept.
const Most = 256 << 20

// Encode returns v as JSON with a trailing newline, indented unless indent is "". It does
// not escape <, > and &, because the output is not embedded in HTML.
func Encode(v any, indent string) ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return nil, fmt.Errorf("encode JSON: %w", err)
	}
	return buf.Bytes(), nil
}

// Line returns a value as JSON on one line, without its newline.
func Line(v any) ([]byte, error) {
	data, err := Encode(v, "")
	return bytes.TrimRight(data, "\n"), err
}

// Read reads the file at path and parses it with Decode.
func Read[T any](path string, schema int) (v T, err error) {
	file, err := os.Open(path)
	if err != nil {
		return v, err
	}
	defer func() { _ = file.Close() }() // read-only, so a Close error is harmless
	data, err := io.ReadAll(io.LimitReader(file, Most+1))
	if err != nil {
		return v, err
	}
	return Decode[T](data, schema)
}

// Decode parses a JSON object whose "schema" key must equal schema. It tolerates a byte
// order mark and different line endings, which an editor may have added.
func Decode[T any](data []byte, schema int) (v T, err error) {
	if len(data) > Most {
		return v, fmt.Errorf("the file is larger than the limit of %d MiB", Most>>20)
	}
	data = textfile.Decode(data)
	var head struct {
		Schema int `json:"schema"`
	}
	if err := json.Unmarshal(data, &head); err != nil {
		return v, textfile.LocateJSON(data, err)
	}
	// Check the schema first, so that a version mismatch is not reported as an unknown key.
	if head.Schema != schema {
		return v, fmt.Errorf("the file has schema version %d, but this release of Pestle reads version %d", head.Schema, schema)
	}
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	err = dec.Decode(&v)
	return v, textfile.LocateJSON(data, err)
}
