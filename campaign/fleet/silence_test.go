package fleet

import (
	"testing"
	"time"
)

func TestOnlyAStarvedWorkerGetsMoreTime(t *testing.T) {
	for name, c := range map[string]struct {
		cpuPerMinute time.Duration
		minutes      int
	}{
		"blocked":  {0, 4},
		"spinning": {time.Minute, 4},
		"starved":  {time.Second, 44},
	} {
		s, minutes := silence{}, 1
		for !s.tooLong(time.Minute, time.Hour+time.Duration(minutes)*c.cpuPerMinute) {
			minutes++
		}
		if minutes != c.minutes {
			t.Errorf("a %s worker timed out after %d minutes, want %d", name, minutes, c.minutes)
		}
	}
}
