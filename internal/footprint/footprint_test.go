package footprint

import (
	"strings"
	"testing"
	"time"
)

type node struct {
	name string
	next *node
	more map[uint64][]byte
	when *time.Location // type from an unlisted package
	any  any
}

const own = "pestle/internal/footprint"

// TestWhatCounts compares the footprints of various values with that of an empty node.
func TestWhatCounts(t *testing.T) {
	alone, _ := Of(&node{}, own)
	ring := &node{}
	ring.next = &node{next: ring}
	body := make([]byte, 100, 1000)
	for _, test := range []struct {
		name    string
		root    *node
		more    int64
		entries int
	}{
		{"a text", &node{name: strings.Repeat("x", 7)}, 7, 0},
		{"another node", &node{next: &node{}}, alone, 0},
		{"a ring", ring, alone, 0},
		{"what is used of an array, and a map's entries", &node{more: map[uint64][]byte{1: body, 2: nil}}, 100 + 2*(8+24), 2},
		{"what is reached in two ways", &node{more: map[uint64][]byte{1: body, 2: body}}, 100 + 2*(8+24), 2},
		{"what is behind an interface", &node{any: &node{name: "abc"}}, alone + 3, 0},
		{"another package's", &node{when: time.UTC}, 0, 0},
		{"nothing", &node{more: map[uint64][]byte{}, any: nil}, 0, 0},
	} {
		if bytes, entries := Of(test.root, own); bytes-alone != test.more || entries != test.entries {
			t.Errorf("%s: %d bytes more and %d entries, want %d and %d", test.name, bytes-alone, entries, test.more, test.entries)
		}
	}
}
