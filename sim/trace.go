package sim

import (
	"hash/crc32"
	"math/bits"

	"pestle/history/random"
)

// CheckpointEvery is the number of traced events between two checkpoints, which are saved
// values of the run's rolling hash.
const CheckpointEvery = 4096

// trace is the rolling hash of a run. If two runs differ in the content, time or order of
// any event, their hashes differ from that event on, and so do all later checkpoints.
type trace struct {
	hash        uint64
	events      uint64
	checkpoints []uint64
	table       *crc32.Table
}

func newTrace() trace { return trace{table: crc32.MakeTable(crc32.Castagnoli)} }

// words mixes 64-bit values into the hash.
func (t *trace) words(words ...uint64) {
	h := t.hash
	for _, w := range words {
		h = bits.RotateLeft64(h^w, 29) * 0x9E3779B97F4A7C15
	}
	t.hash = h
}

func (t *trace) bytes(p []byte) {
	t.words(uint64(len(p))<<32 | uint64(crc32.Checksum(p, t.table)))
}

func (t *trace) text(s string) {
	h := uint64(len(s))
	for ; len(s) >= 8; s = s[8:] {
		h = (h ^ (uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
			uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56)) * 0x9E3779B97F4A7C15
		h ^= h >> 29
	}
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 0x100000001B3
	}
	t.words(h)
}

// end marks the end of one traced event, and saves the current hash every CheckpointEvery
// events.
func (t *trace) end() {
	t.events++
	if t.events%CheckpointEvery == 0 {
		t.checkpoints = append(t.checkpoints, t.sum())
	}
}

func (t *trace) sum() uint64 { return random.Mix(t.hash) }
