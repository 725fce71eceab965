package replica

import "fmt"

// Miscounted checks the log's size against its entries. It describes the mismatch, or
// returns "" if there is none.
func (l *Log) Miscounted() string {
	size := int64(0)
	for _, e := range l.entries {
		size += sizeOf(e)
	}
	if size != l.size || len(l.where) != len(l.entries) {
		return fmt.Sprintf("the log has %d entries of %d bytes, but it has %d positions and its counter says %d bytes", len(l.entries), size, len(l.where), l.size)
	}
	return ""
}
