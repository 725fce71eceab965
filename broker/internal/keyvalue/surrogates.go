package keyvalue

import (
	"fmt"
	"strconv"
)

// escapeSize is the length of \uXXXX.
const escapeSize = 6

// CheckSurrogates returns an error if valid JSON has half of a UTF-16 surrogate pair. Package json
// reads every such half as U+FFFD, which would make different keys equal.
func CheckSurrogates(text []byte) error {
	const high, low, mask = 0xD800, 0xDC00, 0xFC00
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		switch half := escapedUnit(text[i:]) & mask; {
		case half == high && escapedUnit(text[i+escapeSize:])&mask == low:
			i += escapeSize
		case half == high, half == low:
			return fmt.Errorf("%s is half of a surrogate pair; cut text only between characters", text[i:i+escapeSize])
		}
		i++ // the escaped character may be a backslash
	}
	return nil
}

// escapedUnit returns the number in the \uXXXX at the start of a text, or 0 if there is none.
func escapedUnit(text []byte) uint64 {
	if len(text) < escapeSize || string(text[:2]) != `\u` {
		return 0
	}
	unit, _ := strconv.ParseUint(string(text[2:escapeSize]), 16, 16) // 0 after an error
	return unit
}
