package compat

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var messageID = regexp.MustCompile(`\b[0-9a-f]{16}\b`)

const (
	offsetBits = 44
	// leastSkip is more than any recorded offset, and less than a restore skips.
	leastSkip = 1 << 31
)

// listIDs returns the message IDs in the facts, and the highest one of each partition.
func (f Facts) listIDs() (all []uint64, highest map[uint64]uint64) {
	highest = map[uint64]uint64{}
	for key, value := range f {
		for _, text := range messageID.FindAllString(key+" "+value, -1) {
			id, _ := strconv.ParseUint(text, 16, 64) // the pattern ensures that
			all = append(all, id)
			highest[id>>offsetBits] = max(highest[id>>offsetBits], id)
		}
	}
	return all, highest
}

// alignNewIDs renumbers the messages that a broker has stored after a restore, so that the last one
// of each partition has the ID which it has in other. The offsets that a restore skips depend on the time.
func (f Facts) alignNewIDs(other Facts) Facts {
	all, ours := f.listIDs()
	_, theirs := other.listIDs()
	var pairs []string
	for _, id := range all {
		partition, offset := id>>offsetBits, id%(1<<offsetBits)
		if offset >= leastSkip {
			shift := theirs[partition] - ours[partition]
			pairs = append(pairs, fmt.Sprintf("%016x", id), fmt.Sprintf("%016x", id+shift))
			pairs = append(pairs, fmt.Sprint(`"Offset":`, offset), fmt.Sprint(`"Offset":`, offset+shift))
		}
	}
	aligned, replacer := Facts{}, strings.NewReplacer(pairs...)
	for key, value := range f {
		aligned[replacer.Replace(key)] = replacer.Replace(value)
	}
	return aligned
}

func TestOnlyNewIDsAreAligned(t *testing.T) {
	then := Facts{"old": "0000100000000001", "moved": "0000100000000002", "has 0000100000000003": "a", "has 0000100000000004": "b"}
	now := Facts{"old": "0000100000000001", "moved": "0000100000000000", "has 0000100100000007": "a", "has 0000100100000008": "b"}
	if lost := then.Lost(now.alignNewIDs(then)); len(lost) != 1 || lost[0].Key != "moved" {
		t.Errorf("the differences are %v", lost)
	}
}
