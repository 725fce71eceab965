package nsq

import "strings"

// EphemeralSuffix marks a topic or channel that is deleted when its last client
// disconnects.
const EphemeralSuffix = "#ephemeral"

// maxName is the longest topic or channel name in bytes, suffix included.
const maxName = 64

// ValidName reports whether name is a valid topic or channel name: one or more letters,
// digits, dots, underscores or hyphens, then an optional "#ephemeral", and at most 64 bytes
// in total.
func ValidName(name string) bool {
	if len(name) > maxName {
		return false
	}
	stem := strings.TrimSuffix(name, EphemeralSuffix)
	for i := 0; i < len(stem); i++ {
		if !nameByte(stem[i]) {
			return false
		}
	}
	return stem != ""
}

func nameByte(b byte) bool {
	return b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b >= '0' && b <= '9' ||
		b == '.' || b == '_' || b == '-'
}
