package keyvalue

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
)

// CheckSurrogates returns an error if JSON that is otherwise valid has half of a UTF-16 surrogate
// pair. Package json reads every such half as U+FFFD, which would make different keys equal.
func CheckSurrogates(text []byte) error {
	if !bytes.Contains(text, []byte(`\u`)) || jsontext.Value(text).IsValid(jsontext.AllowDuplicateNames(true)) {
		return nil
	}
	return errors.New("a string has half of a surrogate pair; cut text only between characters")
}
