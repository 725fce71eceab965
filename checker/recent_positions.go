package checker

import "strings"

// recentPositions remembers which message has each recent position (broker-assigned ID). It
// keeps two maps and drops the older one when the newer one is full, so it uses at most
// about 14 MB.
//
// Positions that differ only in a last hexadecimal digit share a map entry. It remembers at
// least the last million consecutive hexadecimal positions, or the last 65,536 of any form.
type recentPositions struct {
	newer, older map[positionGroup]*[16]uint32
}

const recentGroups = 1 << 16

type positionGroup struct {
	topic     int
	deletedAt int64  // Time of the topic's last deletion, since a recreated topic may reuse positions.
	stem      uint64 // Hash of the position without its last hexadecimal digit.
}

// slot returns the entry for a topic's broker-assigned ID. The entry holds a hash of the
// message seen with that ID.
func (r *recentPositions) slot(t *topic, pos string) *uint32 {
	key, digit := positionGroup{t.index, t.deletedAt, 0}, -1
	if pos != "" {
		digit = strings.IndexByte("0123456789abcdef", pos[len(pos)-1])
	}
	if digit < 0 {
		key.stem, digit = ^fingerprint(pos), 0
	} else {
		key.stem = fingerprint(pos[:len(pos)-1])
	}
	group := r.newer[key]
	if group == nil {
		if group = r.older[key]; group == nil {
			group = new([16]uint32)
		}
		if r.newer == nil || len(r.newer) == recentGroups {
			r.older, r.newer = r.newer, map[positionGroup]*[16]uint32{}
		}
		r.newer[key] = group
	}
	return &group[digit]
}
