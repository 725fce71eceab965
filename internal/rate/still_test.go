package rate

import "testing"

// The rarer a bug was, the more clean runs it takes to believe that it is gone.
func TestStill(t *testing.T) {
	for _, c := range []struct{ k, n, five, one int64 }{
		{1, 10, 36, 94}, {3, 10, 11, 21}, {1, 20, 69, 184}, {10, 20, 5, 9},
	} {
		for _, want := range []struct{ ppm, runs int64 }{{50_000, c.five}, {10_000, c.one}} {
			if got := Clean(c.k, c.n, want.ppm); got != want.runs {
				t.Errorf("%d of %d: gone to %d ppm after %d clean runs, want %d", c.k, c.n, want.ppm, got, want.runs)
			}
			if Still(c.k, c.n, want.runs) > want.ppm || Still(c.k, c.n, want.runs-1) <= want.ppm {
				t.Errorf("%d of %d: %d clean runs are not the fewest for %d ppm", c.k, c.n, want.runs, want.ppm)
			}
		}
	}
	if got := Still(1, 10, 0); got != Million {
		t.Errorf("seen in the last run: %d ppm, want all", got)
	}
}
