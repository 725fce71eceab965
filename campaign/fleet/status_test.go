package fleet

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestALongPullSaysThatItGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		status, stop := repeatStatus(func(line string) { lines = append(lines, line) }, repeatStatusEvery)
		status("pulling redis:8")
		time.Sleep(time.Minute)
		stop()
		time.Sleep(time.Minute)
		if want := []string{"pulling redis:8", "still pulling redis:8, after 25 s", "still pulling redis:8, after 50 s"}; !slices.Equal(lines, want) {
			t.Errorf("got %q, want %q", lines, want)
		}
	})
}
