// Package marks recognises the workload's messages in stored data. It knows no broker's format, and does no I/O.
//
//	marks.In([]byte("put PSTL..."))        // true
//	marks.In([]byte("put producer-1-17")) // false: an id is no message
//
//det:ring0
package marks

import (
	"bytes"
	"slices"
	"strings"
)

// Window is the number of consecutive bytes that In needs to recognise data without a mark.
const Window = 128

const (
	// Random bytes have about 101 different values in a window, with a standard deviation of 4. Random
	// printable text has about 70, and a log far fewer.
	leastOpaque = 90
	// A payload is random printable text, and some clients store it without the mark. Base64 has fewer values.
	leastInPayload = 70
)

// IsBlank reports whether data has only zeros, like much of a file that was allocated in advance.
func IsBlank(data []byte) bool { return bytes.Count(data, []byte{0}) == len(data) }

// In reports whether data has a message of the workload, or a part that is compressed or encrypted.
func In(data []byte) bool {
	return !IsBlank(data) && (hasMessage(data) || hasWindow(data, isOpaque))
}

// hasMessage reports whether data has a readable message. Clients and brokers may each wrap it in base64.
func hasMessage(data []byte) bool {
	return hasMark(data) || hasWindow(data, isPayload) || hasEncodedMessage(data)
}

// hasMark reports whether data has the first bytes of every message, as they are or in hex.
func hasMark(data []byte) bool {
	if bytes.Contains(data, []byte("5053544c")) || bytes.Contains(data, []byte("5053544C")) {
		return true
	}
	for {
		_, rest, found := bytes.Cut(data, []byte("PSTL"))
		beginsWord := len(rest) > 0 && 'A' <= rest[0] && rest[0] <= 'Z' // such as the magic of a file format
		if !found || !beginsWord {
			return found
		}
		data = rest
	}
}

// hasEncodedMessage reports whether a word of base64 in data decodes to something with a message.
func hasEncodedMessage(data []byte) bool {
	const group, shortest = 4, 16
	for len(data) >= shortest {
		length := 0
		for length < len(data) && isBase64(data[length]) {
			length++
		}
		// The word may begin with other characters, which shift its groups.
		for skipped := 0; skipped < group && length-skipped >= shortest; skipped++ {
			if hasMessage(decodeBase64(data[skipped:length])) {
				return true
			}
		}
		data = data[min(length+1, len(data)):]
	}
	return false
}

func isBase64(b byte) bool {
	return 'A' <= b && b <= 'Z' || 'a' <= b && b <= 'z' || '0' <= b && b <= '9' || b == '+' || b == '/'
}

// decodeBase64 decodes a word without padding. Deterministic code may not import encoding/base64.
func decodeBase64(word []byte) []byte {
	const digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	decoded := make([]byte, 0, len(word))
	bits, count := 0, 0 // the lowest count bits have not been used yet
	for _, digit := range word {
		bits = bits<<6 | strings.IndexByte(digits, digit)
		count += 6
		if count >= 8 {
			count -= 8
			decoded = append(decoded, byte(bits>>count))
		}
	}
	return decoded
}

func hasWindow(data []byte, matches func(window []byte) bool) bool {
	for ; len(data) >= Window; data = data[Window/4:] {
		if matches(data[:Window]) {
			return true
		}
	}
	return false
}

func isOpaque(window []byte) bool { return differentBytes(window) >= leastOpaque }

func isPayload(window []byte) bool {
	return !slices.ContainsFunc(window, isUnprintable) && differentBytes(window) >= leastInPayload
}

func isUnprintable(b byte) bool { return b < ' ' || b > '~' }

func differentBytes(data []byte) (count int) {
	var seen [256]bool
	for _, b := range data {
		if !seen[b] {
			seen[b] = true
			count++
		}
	}
	return count
}
