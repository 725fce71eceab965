//det:ring0

package form

import "strings"

// ValidSlug reports whether s can name a scenario or a fault line: 1 to 64 characters from
// a-z, 0-9 and -, starting with a letter.
func ValidSlug(s string) bool {
	if s == "" || len(s) > MaxName || s[0] < 'a' || s[0] > 'z' {
		return false
	}
	return strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// ValidTopic reports whether s can name a topic or channel: 1 to 64 letters, digits, dots,
// - and _. NSQ's #ephemeral suffix is not accepted, because such queues give no guarantee
// that could be checked.
func ValidTopic(s string) bool {
	if s == "" || len(s) > MaxName {
		return false
	}
	for i := 0; i < len(s); i++ {
		c := s[i]
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '-', c == '_':
		default:
			return false
		}
	}
	return true
}

// ValidAddress reports whether s is host:port with a port in 1..65535.
func ValidAddress(s string) bool {
	host, digits, _ := strings.CutLast(s, ":")
	if host == "" || len(s) > 255 || strings.ContainsAny(s, " /@?#") {
		return false
	}
	port, ok := ParseInt(digits)
	return ok && port >= 1 && port <= 65535
}

// ValidFlag reports whether s can be passed as a flag to the target's binary.
func ValidFlag(s string) bool {
	return len(s) > 1 && len(s) <= MaxFlag && s[0] == '-' && !strings.ContainsAny(s, "\x00\n")
}

// ValidWord reports whether s can be a command name or argument.
func ValidWord(s string) bool { return s != "" && len(s) <= MaxWord && !strings.Contains(s, "\x00") }
