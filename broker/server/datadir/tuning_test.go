package datadir

import "testing"

func TestASmallZeroBlockGrowsWithTheFile(t *testing.T) {
	for _, c := range []struct{ tuned, file, want int64 }{
		{0, 16 << 20, zeroBlock},
		{0, 4 << 10, 4 << 10},
		{4 << 10, 16 << 10, 4 << 10},
		{4 << 10, 1 << 20, 128 << 10},
		{4 << 10, 16 << 20, zeroBlock},
	} {
		if got := (Tuning{ZeroBlock: c.tuned}).withDefaults().zeroBlockFor(c.file); got != c.want {
			t.Errorf("ZeroBlock %d and a file of %d bytes: got blocks of %d bytes, want %d", c.tuned, c.file, got, c.want)
		}
	}
}
