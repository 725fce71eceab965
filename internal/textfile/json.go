package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"
)

// LocateJSON adds the line and column to an error from decoding text as JSON, if the
// error has an offset. It returns any other error, and nil, unchanged.
func LocateJSON(text []byte, err error) error {
	var syntax *json.SyntaxError
	var mistyped *json.UnmarshalTypeError
	var offset int64
	switch {
	case errors.As(err, &syntax) && len(bytes.TrimSpace(text)) == 0:
		return fmt.Errorf("the file is empty: %w", err)
	case errors.As(err, &syntax) && bytes.IndexByte(text, 0) >= 0:
		return fmt.Errorf("%w: %s", err, NotText)
	case errors.As(err, &syntax):
		offset = syntax.Offset
	case errors.As(err, &mistyped):
		offset = mistyped.Offset
	default:
		return err
	}
	// The offset counts the byte at which the decoder stopped.
	before := text[:max(0, min(offset, int64(len(text)))-1)]
	line := bytes.Count(before, []byte("\n")) + 1
	column := utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:]) + 1
	return fmt.Errorf("line %d, column %d: %w", line, column, err)
}
